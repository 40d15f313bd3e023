// Handles the calls of HTTP workers at the leader (QU15). Such a worker has neither a member id nor a session.
#include "protocol/job_calls.hpp"

#include <algorithm>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/share/idle_wait.hpp"
#include "api/kafka/share/job_packing.hpp"
#include "api/kafka/share/redrive_claims.hpp"
#include "api/kafka/share/share_apis.hpp"
#include "api/kafka/share/share_call.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

// A waiting `take` looks this often whether its worker is still there.
constexpr std::chrono::seconds worker_checked_every{1};
// A read may find only markers, or records that were settled meanwhile, although more jobs wait.
constexpr std::uint32_t extra_reads_of_take = 8;

const char* words_of(ReceiptRefusal refusal) {
  switch (refusal) {
    case ReceiptRefusal::locked_by_another:
      return "the job's lock has ended, and another worker has the job now";
    case ReceiptRefusal::finished:
      return "the job is done or has failed";
    case ReceiptRefusal::renewal_is_off:
      return "the group has share.renew.acknowledge.enable=false";
    case ReceiptRefusal::not_delivered:
      break;
  }
  return "the group has not delivered this job; it may have been reset or removed";
}

AcknowledgeType acknowledge_type_of(JobsRequest::Action action) {
  if (action == JobsRequest::Action::accept) return AcknowledgeType::accept;
  if (action == JobsRequest::Action::reject) return AcknowledgeType::reject;
  return action == JobsRequest::Action::renew ? AcknowledgeType::renew : AcknowledgeType::release;
}

// A call may first have to wait for the log's level, for its group, and for the starts. It then starts again.
class JobCall final : public ShareCall {
 public:
  JobCall(const ShareCallShared& shared, service::Service& service, JobsRequest request, LockOwner owner,
          std::function<bool()> is_gone, service::OnReply<JobsAnswer> done)
      : ShareCall(shared, *service.logs(), std::string(request.group.text()),
                  std::chrono::milliseconds(request.wait_ms)),
        service_(service),
        request_(std::move(request)),
        is_gone_(std::move(is_gone)),
        done_(std::move(done)) {
    // The name may be a small part of a connection's buffer.
    request_.group = {};
    names_.push_back(request_.topic);
    if (takes()) names_.append_range(request_.later_topics);
    owner_ = owner;
    extra_reads_ = extra_reads_of_take;
    shared_.runtime->http_callers().begin(group_id_, takes());
  }

  void start() { shared_.runtime->run(kept(std::bind_front(&JobCall::at_coordinator, this))); }

  // The coordinator notices a reset only when it looks the group up, and then ends the waits of the former one.
  void wake() override {
    ShareCall::wake();
    if (!done_ || is_due_) return;
    shared_.runtime->run(kept([this](Coordinator* coordinator, const state::ConsumerGroups& group_store) {
      if (coordinator != nullptr) coordinator->find_with_members(group_store, group_id_);
    }));
  }

 private:
  using Topics = std::vector<const state::Topic*>;

  bool takes() const { return request_.action == JobsRequest::Action::take; }

  // Returns the call's topics in the order of their priority, or none if one of them is missing.
  Topics find_topics() const {
    Topics found;
    for (const std::string& name : names_) found.push_back(topics_.logs().find(name));
    return std::ranges::contains(found, nullptr) ? Topics() : found;
  }

  // ---- finding the group

  void at_coordinator(Coordinator* coordinator, const state::ConsumerGroups& group_store) {
    const Topics topics = find_topics();
    if (coordinator == nullptr) return fail(Code::not_leader_or_follower);
    if (topics.empty()) return refuse_confirmed(refusal(ErrorCode::no_log, "there is no such topic"));
    if (coordinator->kind_of(group_store, group_id_) == GroupKind::consumer) {
      return refuse_confirmed(refusal(ErrorCode::id_in_use,
                                      "the group " + printable(group_id_) + " is a consumer group",
                                      "use another group for the workers, or remove that one"));
    }
    receipt_scopes_.clear();
    for (const state::Topic* topic : topics) {
      const Uuid id = uuid_of(*topic);
      receipt_scopes_.push_back(std::string(reinterpret_cast<const char*>(id.data()), id.size()) + group_id_);
    }
    takes() ? begin_take(*coordinator, group_store, topics) : begin_settling(*coordinator, group_store);
  }

  // Returns false, and starts the call again later, unless the group is open.
  bool is_open(ShareGroup& group) {
    group.keep_for_http_workers();
    if (!group.is_open()) group.when_open(kept([this](bool is_stored) { start_again_if(is_stored); }));
    return group.is_open();
  }

  void start_again_if(bool is_stored) {
    if (is_stored) return start();
    refuse(refusal(ErrorCode::retry, "the group could not be stored",
                   "try again soon; the leader's log has the reason"));
  }

  // ---- take

  void begin_take(Coordinator& coordinator, const state::ConsumerGroups& group_store, const Topics& topics) {
    if (coordinator.kind_of(group_store, group_id_) == GroupKind::none && !has_tried_defaults_) {
      const std::string edits = edits_for_http_group(group_store.configs_of(group_id_));
      if (!edits.empty()) return store_defaults(edits);
    }
    for (const state::Topic* topic : topics) {
      if (auto lookups = missing_starts(group_store, *topic); !lookups.empty())
        return search(std::move(lookups));
    }
    const auto take = [&](ShareGroup& group) {
      if (!is_open(group)) return;
      ShareQueue& queue = group.queue();
      for (const state::Topic* topic : topics) {
        if (std::ranges::all_of(topic->partitions, std::bind_front(&ShareQueue::has_start, &queue))) continue;
        return group.add_topic(topic->name, starts_by_time_,
                               kept([this](const ConsumerHeartbeatResponse& stored) {
                                 start_again_if(stored.error_code == Code::none);
                               }));
      }
      enter(group, owner_);
      for (const state::Topic* topic : topics) {
        wanted_.append_range(topic->partitions);
        if (topics.size() > 1) ranks_.push_back({topic->partitions});
      }
      std::ranges::sort(wanted_);
      confirm(queue, queue.changes(), false);
    };
    if (!coordinator.with_share_group(group_store, group_id_, Coordinator::IfAbsent::create, take))
      refuse(refusal(ErrorCode::busy, "too many groups are active", "try again soon"));
  }

  // The configs are stored before the group, so no job is ever delivered without them. While a member lacks their level,
  // the group gets Kafka's defaults, because workers must go on during an upgrade (QU23).
  void store_defaults(const std::string& edits) {
    has_tried_defaults_ = true;
    service_.store()->run(
        command::ConfigureGroup{group_id_, edits}, service::own_work,
        kept([this](const std::expected<Outcome, ErrorAnswer>& outcome) {
          start_again_if(outcome ? outcome->failures.empty() : outcome.error().code == ErrorCode::version);
        }));
  }

  // Returns the searches that `by_duration` still needs. Like HTTP's `since`, they go by the time of the append.
  std::vector<service::TimeLookup> missing_starts(const state::ConsumerGroups& group_store,
                                                  const state::Topic& topic) const {
    const state::ConsumerGroup* stored = group_store.find(group_id_);
    if (stored != nullptr && stored->find(topic.partitions.front()) != nullptr) return {};
    const ShareSettings settings(group_store.configs_of(group_id_));
    if (settings.start != ShareSettings::Start::by_duration) return {};
    const std::uint64_t now_ms = topics_.now_ms();
    const std::uint64_t since_ms =
        now_ms - std::min(now_ms, static_cast<std::uint64_t>(settings.start_ago_ms));
    std::vector<service::TimeLookup> lookups;
    for (const PartitionId id : topic.partitions) {
      if (!starts_by_time_.contains(id)) lookups.push_back({id, since_ms});
    }
    return lookups;
  }

  void search(std::vector<service::TimeLookup> lookups) {
    auto on_found = [this, lookups](const service::Reply<std::vector<service::OffsetAndTime>>& found) {
      if (!found) return refuse(found.error());
      for (std::size_t at = 0; at < found->size(); ++at) {
        if ((*found)[at].error != service::ReadError::none)
          return refuse(
              refusal(ErrorCode::retry, "the topic cannot be read at the moment", "try again soon"));
        starts_by_time_[lookups[at].partition] = (*found)[at].offset;
      }
      start();
    };
    topics_.find_times(std::move(lookups), service::own_work, kept(std::move(on_found)));
  }

  bool is_abandoned() const override { return !done_ || is_gone_(); }
  std::uint32_t records_max() const override { return static_cast<std::uint32_t>(request_.limit); }

  // A `take` does not wait for partitions that are added meanwhile, but the worker's next one gets their jobs.
  FetchClock::time_point next_wake() const override {
    std::size_t partitions = 0;
    for (const state::Topic* topic : find_topics()) partitions += topic->partitions.size();
    const bool is_over = is_abandoned() || partitions != wanted_.size();
    return is_over ? FetchClock::time_point::min() : FetchClock::now() + worker_checked_every;
  }

  void read(const Claim& claim, service::TopicService::OnRead done) override {
    topics_.read(claim,
                 {.bytes_max = limits::share_fetch_bytes_max,
                  .wait_until = FetchClock::now() + limits::fetch_memory_timeout},
                 service::own_work, std::move(done));
  }

  service::WorkService& workers() override { return service_.workers(); }

  void on_locked(ShareGroup& group, const Claim& /*claim*/, const service::ReadResult& /*result*/) override {
    group.keep_for_http_workers();
    answer_.lock_ms = static_cast<std::uint64_t>(group.settings().lock_ms);
  }

  void respond(service::ReadResult result) override {
    stop_waiting();
    if (result.batches.empty()) return finish(answer_);
    // All jobs of a delivery belong to one topic.
    std::size_t rank = 0;
    while (!ranks_.empty() &&
           !std::ranges::binary_search(ranks_[rank].partitions, result.batches.front().part))
      ++rank;
    const std::vector<PartitionId>& partitions = ranks_.empty() ? wanted_ : ranks_[rank].partitions;
    if (!ranks_.empty()) served_topic_ = names_[rank];
    LockedJobs locked{
        std::move(result.batches), std::exchange(acquired_, {}), {}, owner_, receipt_scopes_[rank]};
    for (const auto& [id, ranges] : locked.acquired)
      locked.numbers[id] =
          static_cast<std::uint32_t>(std::ranges::lower_bound(partitions, id) - partitions.begin());
    const Cost cost = locked.cost();
    service_.workers().run(
        cost, [locked = std::move(locked), lease = std::move(result.lease)] { return pack_jobs(locked); },
        kept(std::bind_front(&JobCall::on_packed, this)));
  }

  void on_packed(PackedJobs packed) {
    packed.answer.lock_ms = answer_.lock_ms;
    packed.answer.topic = served_topic_;
    // The jobs of a worker that has gone during the packing would stay locked (QU21).
    if (is_abandoned()) {
      packed.left_over.insert(packed.left_over.end(), packed.sent.begin(), packed.sent.end());
      packed.answer = answer_;
    }
    if (packed.holes.empty() && packed.left_over.empty() && packed.undeliverable.empty())
      return finish(std::move(packed.answer));
    const auto kept_jobs = std::make_shared<PackedJobs>(std::move(packed));
    const auto correct = [this, kept_jobs](ShareGroup& group) {
      for (const JobReceipt& hole : kept_jobs->holes)
        group.queue().settle(hole.partition, hole.offset, AcknowledgeType::gap, group.lock_for(owner_));
      for (const auto& [job, reason] : kept_jobs->undeliverable)
        group.queue().settle(job.partition, job.offset, AcknowledgeType::reject, group.lock_for(owner_),
                             {reason, {}});
      for (const JobReceipt& job : kept_jobs->left_over)
        group.queue().unlock(job.partition, job.offset, owner_);
    };
    // The next step keeps a long series of holes from growing the stack.
    in_group(correct, [this, kept_jobs] {
      if (!kept_jobs->answer.jobs.empty()) return finish(std::move(kept_jobs->answer));
      shared_.runtime->post(kept([this](Coordinator*, const state::ConsumerGroups&) { fetch(); }));
    });
  }

  // ---- accept, release, reject and renew

  void begin_settling(Coordinator& coordinator, const state::ConsumerGroups& group_store) {
    std::vector<JobReceipt> receipts;
    for (const std::string& text : request_.receipts) {
      const auto receipt = JobReceipt::read(text, receipt_scopes_.front());
      if (!receipt) {
        return refuse(refusal(ErrorCode::bad_packet,
                              printable(text) + " is no receipt of this group and topic",
                              "send the receipt as take has returned it; nothing was changed"));
      }
      receipts.push_back(*receipt);
    }
    const auto settle_all = [&](ShareGroup& group) {
      if (!is_open(group)) return;
      enter(group, owner_);
      answer_.lock_ms = static_cast<std::uint64_t>(group.settings().lock_ms);
      const std::uint64_t changes_before = group.queue().changes();
      for (std::size_t at = 0; at < receipts.size(); ++at) {
        if (const auto refused = settle(group, receipts[at])) note_refusal(request_.receipts[at], *refused);
      }
      confirm(group.queue(), changes_before, true);
    };
    if (coordinator.with_share_group(group_store, group_id_, Coordinator::IfAbsent::load, settle_all)) return;
    if (group_store.find(group_id_) != nullptr)
      return refuse(refusal(ErrorCode::busy, "too many groups are active", "try again soon"));
    refuse_confirmed(refusal(ErrorCode::lock_lost, words_of(ReceiptRefusal::not_delivered)));
  }

  // A restore can lose a job that a worker still has, and no record may fail in its place.
  std::optional<ReceiptRefusal> settle(ShareGroup& group, const JobReceipt& receipt) const {
    const state::Topic& topic = *topics_.logs().find(request_.topic);
    const state::Partition* partition = topics_.logs().find(receipt.partition);
    if (partition == nullptr || partition->topic_id != topic.id || receipt.offset >= partition->next ||
        partition->gaps.count(receipt.offset, receipt.offset + 1) == 0 ||
        !group.queue().has_start(receipt.partition))
      return ReceiptRefusal::not_delivered;
    const LockOwner owner{receipt.owner};
    if (request_.is_unstarted && request_.action == JobsRequest::Action::release) {
      group.queue().unlock(receipt.partition, receipt.offset, owner,
                           static_cast<std::uint32_t>(request_.delay_ms.value_or(0)));
      return std::nullopt;
    }
    ShareQueue::Remarks remarks{request_.reason, {}};
    if (request_.delay_ms) remarks.delay_ms = static_cast<std::uint32_t>(*request_.delay_ms);
    return group.queue().settle(receipt.partition, receipt.offset, acknowledge_type_of(request_.action),
                                group.lock_for(owner), remarks);
  }

  void note_refusal(const std::string& receipt, ReceiptRefusal refusal) {
    if (answer_.refused.empty()) answer_.why_refused = words_of(refusal);
    answer_.refused.push_back(receipt);
  }

  // ---- responses

  void on_confirmed() override { takes() && request_.limit > 0 ? fetch() : finish(answer_); }

  void fail(Code code) override {
    if (code == Code::kafka_storage_error) {
      return refuse(refusal(ErrorCode::disk_full, "the cluster has no space to store the group's progress",
                            "try again; the job is not delivered meanwhile"));
    }
    refuse(refusal(ErrorCode::retry, "the leader or the group has just changed", "try again"));
  }

  // A deposed leader may not know of a new topic, or of a removed group.
  void refuse_confirmed(ErrorAnswer error) {
    if (std::exchange(is_confirmed_, true)) return refuse(std::move(error));
    topics_.confirm(
        kept([this](const service::Reply<Done>& reply) { reply ? start() : refuse(reply.error()); }));
  }

  void refuse(ErrorAnswer error) { finish(std::unexpected(std::move(error))); }

  void finish(const service::Reply<JobsAnswer>& reply) {
    stop_waiting();
    const auto done = std::exchange(done_, nullptr);
    if (!done) return;
    shared_.runtime->http_callers().end(group_id_, takes(), FetchClock::now());
    done(reply);
  }

  service::Service& service_;
  JobsRequest request_;
  const std::function<bool()> is_gone_;
  // This callback is null once the call has responded.
  service::OnReply<JobsAnswer> done_;
  // Each topic of the call has a name and a scope, in the order of their priority.
  std::vector<std::string> names_;
  std::vector<std::string> receipt_scopes_;
  std::string served_topic_;
  std::map<PartitionId, Offset> starts_by_time_;
  bool is_confirmed_ = false;
  bool has_tried_defaults_ = false;
  JobsAnswer answer_;
};

class NodeJobQueues final : public service::JobQueues {
 public:
  NodeJobQueues(service::Service& service, ShareCallShared shared)
      : service_(service), shared_(std::move(shared)) {}

  void serve(JobsRequest request, std::function<bool()> is_gone, service::OnReply<JobsAnswer> done) override {
    if (service_.logs() == nullptr) return done(std::unexpected(service::not_joined_yet()));
    if (request.action == JobsRequest::Action::await_idle)
      return await_idle_group(shared_, service_, std::string(request.group.text()), std::move(done));
    if (request.action == JobsRequest::Action::claim) return done(claim(request));
    const LockOwner owner{++last_owner_ | JobReceipt::owner_mark};
    std::make_shared<JobCall>(shared_, service_, std::move(request), owner, std::move(is_gone),
                              std::move(done))
        ->start();
  }

 private:
  service::Reply<JobsAnswer> claim(const JobsRequest& request) {
    if (!service_.logs()->leadership().is_here())
      return std::unexpected(refusal(ErrorCode::retry, "the leader has just changed", "try again"));
    const auto outcome =
        claims_.claim({std::string(request.group.text()), request.topic}, request.holder,
                      std::chrono::milliseconds(request.delay_ms.value_or(0)), FetchClock::now());
    if (outcome == RedriveClaims::Outcome::granted) return JobsAnswer();
    if (outcome == RedriveClaims::Outcome::too_many)
      return std::unexpected(refusal(ErrorCode::busy, "too many redrives are running", "try again soon"));
    return std::unexpected(
        refusal(ErrorCode::id_in_use, "another redrive of this group is running", "wait for its end"));
  }

  service::Service& service_;
  const ShareCallShared shared_;
  RedriveClaims claims_;
  // The random beginning keeps any other leader from reusing an owner, even after a restore.
  std::uint64_t last_owner_ = random_number();
};

}  // namespace

std::shared_ptr<service::JobQueues> make_job_queues(service::Service& service, const RuntimePtr& runtime,
                                                    const asio::any_io_executor& executor) {
  return std::make_shared<NodeJobQueues>(
      service, ShareCallShared{runtime, std::make_shared<DelayedFetches>(executor), executor});
}

}  // namespace bellwether::kafka
