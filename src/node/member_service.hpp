// node/member_service.hpp: the Service of a node that is a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/exposition.hpp"
#include "node/bucket_backup.hpp"
#include "node/compaction_runner.hpp"
#include "node/engine/engine.hpp"
#include "node/job_relay.hpp"
#include "node/member_topics.hpp"
#include "node/reading/retention_runner.hpp"
#include "node/reading/tails.hpp"
#include "node/report/commit_stall.hpp"
#include "node/report/disk_watch.hpp"
#include "node/report/election_history.hpp"
#include "node/report/limit_watch.hpp"
#include "node/report/retention_watch.hpp"
#include "node/report/status.hpp"
#include "node/store/member_store.hpp"
#include "node/store/revocations.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class MemberService : public service::Service {
 public:
  // For `keyring` and `on_revoked` see Revocations.
  MemberService(asio::io_context& io, StatusSource status, Engine& engine, const MemberStates& members,
                std::shared_ptr<access::Keyring> keyring, std::function<void()> on_revoked,
                OtherLimits other_limits = {})
      : io_(io),
        status_(status),
        engine_(engine),
        members_(members),
        tails_(io, engine, *this),
        logs_(io, status.self, engine, members, tails_),
        retention_(io, logs_, engine, RetentionRunner::holds_in(store_)),
        retention_watch_(io, logs_),
        disk_watch_(io, engine.replica(), engine.store(),
                    [&engine] { return engine.disk_report().dead_bytes; }),
        limit_watch_(io, engine.replica(), std::move(other_limits)),
        compaction_(io, logs_, engine, [this] { return is_a_disk_filling(); }),
        store_(io, status.self, engine),
        revocations_(std::move(keyring), store_, std::move(on_revoked)),
        jobs_(io, status.self, engine, *this) {}

  Tails& tails() { return tails_; }
  void start_backup(asio::io_context& io, const Options& options, const std::string& cluster) {
    backup_ = std::make_unique<BucketBackup>(io, options, cluster, engine_, tails_, logs_, members_);
  }
  // Calls `done` when the continuous backup, if there is one, has made its last run.
  void finish_backup(const std::function<void()>& done) { backup_ ? backup_->finish(done) : done(); }
  void leave() { is_leaving_ = true; }
  void end() {
    backup_.reset();
    store_.end();
    logs_.end();
  }
  void on_appended(const Entry& entry) { logs_.on_appended(entry); }
  void on_decided(const Entry& entry) {
    logs_.on_decided(entry);
    compaction_.on_decided(entry);
  }
  void on_installed() {
    logs_.on_installed();
    compaction_.on_installed();
  }
  void on_step() {
    store_.on_step();
    logs_.on_step();
    jobs_.on_step();
    revocations_.on_step(engine_.replica().store(), engine_.replica().leader().has_value());
    elections_.on_step(engine_.replica());
    watch_commits();
    if (waits().observe(members_.contact(), engine_.step_began())) notify_waits();
  }

  StatusAnswer standing() const {
    const service::LogService& logs = logs_;
    StatusAnswer answer = status_of(status_, logs.span(messages_part, service::own_work).value().first);
    retention_watch_.add_to(answer);
    answer.warnings = limit_watch_.warnings();
    disk_watch_.add_to(answer);
    if (backup_) answer.bucket = backup_->status();
    add_reports(answer.members);
    return answer;
  }
  Packet status() override { return standing(); }
  Packet members() override {
    MembersAnswer answer = members_of(status_);
    add_reports(answer.members);
    return answer;
  }
  MemberReport own_report() const;
  service::Vitals vitals() override;
  void complete_vitals_by(std::function<void(service::Vitals&)> complete) {
    complete_vitals_ = std::move(complete);
  }
  void measure_disk(const std::filesystem::path& directory) { disk_watch_.measure_disk(directory); }
  Packet leader() override { return leader_of(status_); }
  std::vector<Sighting> elections() override { return elections_.all(); }
  std::vector<TokenInUse> tokens() override {
    return status_.door == nullptr ? std::vector<TokenInUse>() : status_.door->tokens();
  }
  std::vector<Check> readiness() override;
  service::SyncState sync_state() const override {
    return store_.is_loaded() ? members_.own_state() : service::SyncState::behind;
  }
  bool is_known_as(std::string_view host) override;
  LogMetrics log_metrics(const service::GrantPtr& grant) override;
  void learn_revoked(OnAnswered done) override { revocations_.learn(std::move(done)); }
  void revoke(const RevokeRequest& request, OnAnswered done) {
    revocations_.revoke(request, std::move(done));
  }
  void move_leader(NodeId member, OnAnswered done) override;
  service::WorkService& workers() override { return engine_.workers(); }
  service::StoreService* store() override { return &store_; }
  service::LogService* logs() override { return &logs_; }
  void end_takes() { jobs_.end_takes(); }
  Packet purge_topics(Index index);
  Packet verify_bucket(const VerifyBucketRequest& request);
  void tell_capacity(metrics::Exposition& exposition) const;
  std::size_t store_watches() const { return store_.watches(); }

 private:
  Subscription call_jobs(JobsRequest request, service::OnReply<JobsAnswer> done) override {
    return jobs_.call(std::move(request), std::move(done));
  }
  MemberReport report_of(NodeId id) const {
    return id == status_.self ? own_report() : members_.report_of(id);
  }
  void add_reports(std::vector<MemberStatus>& members) const;
  bool is_a_disk_filling();
  Packet refer_to_leader() const;
  void watch_commits();
  void notify_waits();
  // Returns an empty text unless this node leads and cannot commit.
  std::string commit_stall() const;
  Check check_commits() const;
  Check check_leader() const;
  Check check_catch_up() const;
  Check check_disk() const;
  Check check_staying() const;

  asio::io_context& io_;
  StatusSource status_;
  Engine& engine_;
  const MemberStates& members_;
  Tails tails_;
  MemberLogs logs_;
  LogRetention retention_;
  RetentionWatch retention_watch_;
  DiskWatch disk_watch_;
  LimitWatch limit_watch_;
  CompactionRunner compaction_;
  MemberStore store_;
  Revocations revocations_;
  JobRelay jobs_;
  ElectionHistory elections_;
  CommitStall stall_{status_.heartbeat};
  std::unique_ptr<BucketBackup> backup_;
  std::function<void(service::Vitals&)> complete_vitals_;
  bool is_leaving_ = false;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
