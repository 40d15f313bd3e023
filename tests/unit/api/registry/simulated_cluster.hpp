// Three front ends on one store, whose reads, jobs and writes complete in a seeded order. Responses get lost, writes
// arrive late, the members' own copies lag, and the store is restored from backups.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <random>
#include <vector>

#include "fixture.hpp"

namespace bellwether::registry {

class SimulatedCluster {
 public:
  using OnChange = std::function<void(const state::Store& before, const state::Store& after)>;

  SimulatedCluster(unsigned seed, OnChange on_change) : random_(seed), on_change_(std::move(on_change)) {
    restart();
  }

  std::size_t below(std::size_t bound) { return random_() % bound; }
  const state::Store& store() const { return leader_.store; }

  Pending begin(std::size_t member, HttpMethod method, std::string target, const json& body = nullptr) {
    return begin_call(members_.at(member)->front_end, io_, method, std::move(target), body.dump());
  }

  // Runs one event or job, and returns false if there is none.
  bool advance() {
    io_.restart();
    io_.poll();
    std::vector<Member*> working;
    for (const auto& member : members_) {
      EXPECT_LE(member->jobs.waiting(), 1U);
      if (member->jobs.waiting() > 0) working.push_back(member.get());
    }
    if (events_.empty() && working.empty()) return false;
    const std::size_t chosen = below(events_.size() + working.size());
    if (chosen >= events_.size()) return working[chosen - events_.size()]->jobs.run_one();
    std::swap(events_[chosen], events_.back());
    const auto event = std::move(events_.back());
    events_.pop_back();
    event();
    return true;
  }

  // The caller has dropped its calls, because all members restart.
  void restore(const state::Store& backup) {
    events_.clear();
    leader_.store = backup;
    leader_.store.pass_over_lost_revisions();
    restart();
  }

  bool has_faults = true;
  int conflicts = 0;
  int lost_responses = 0;

 private:
  class MemberKeys final : public service::FakeStore {
   public:
    explicit MemberKeys(SimulatedCluster& cluster) : cluster_(cluster), copy_(cluster.store()) {}

    void read(Freshness freshness, OnStore done) override {
      if (freshness != Freshness::latest) return done(copy_);
      cluster_.events_.emplace_back([this, done] {
        if (cluster_.fails()) return done(std::unexpected(refusal(ErrorCode::no_leader, "nobody leads")));
        copy_ = cluster_.store();
        cluster_.events_.emplace_back([done, seen = copy_] { done(seen); });
      });
    }

    void run(const command::Command& command, OnOutcome done, const TraceParent& /*trace*/) override {
      EXPECT_FALSE(std::exchange(is_writing_, true)) << "two writes in flight";
      std::string bytes;
      command::write(bytes, command);
      const auto respond = [this, done](const std::expected<Outcome, ErrorAnswer>& outcome) {
        cluster_.events_.emplace_back([this, done, outcome] {
          is_writing_ = false;
          done(outcome);
        });
      };
      if (!cluster_.fails()) {
        cluster_.events_.emplace_back([this, bytes, respond] { respond(cluster_.apply(bytes)); });
        return;
      }
      // The write is applied before the client hears of the doubt, or after that, or never.
      ++cluster_.lost_responses;
      respond(std::unexpected(refusal(ErrorCode::unknown, "the leader is gone")));
      if (cluster_.below(3) > 0) cluster_.events_.emplace_back([this, bytes] { cluster_.apply(bytes); });
    }

   private:
    SimulatedCluster& cluster_;
    state::Store copy_;
    bool is_writing_ = false;
  };

  struct Member final : service::IdleService {
    explicit Member(SimulatedCluster& cluster)
        : keys(cluster), front_end(*this, cluster.io_.get_executor(), {.store_bytes_max = 1 << 26}) {}

    service::StoreService* store() override { return &keys; }
    service::WorkService& workers() override { return jobs; }

    MemberKeys keys;
    service::HeldBackWork jobs;
    FrontEnd front_end;
  };

  bool fails() { return has_faults && below(12) == 0; }

  void restart() {
    for (auto& member : members_) member = std::make_unique<Member>(*this);
  }

  Outcome apply(const std::string& bytes) {
    const state::Store before = store();
    Outcome outcome;
    leader_.run(command::read(std::as_bytes(std::span(bytes)), 1).value().front(),
                [&outcome](const auto& given) { outcome = given.value(); });
    if (outcome.verdict == Outcome::Verdict::done) {
      on_change_(before, store());
    } else {
      ++conflicts;
    }
    return outcome;
  }

  asio::io_context io_{1};
  std::mt19937 random_;
  const OnChange on_change_;
  service::FakeStore leader_;
  std::array<std::unique_ptr<Member>, 3> members_;
  std::vector<std::function<void()>> events_;
};

}  // namespace bellwether::registry
