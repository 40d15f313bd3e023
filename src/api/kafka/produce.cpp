// Handles Produce, which appends record batches in order of arrival (KA3, KA4, KA6).
#include <asio/post.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"
#include "api/kafka/produce_messages.hpp"
#include "api/kafka/transaction_apis.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

// One step appends at most this many batches or bytes of a request. The rest waits for the next step (CA2).
constexpr Cost appended_per_step{.records = 255, .bytes = 2 * 1024 * 1024};
// Workers check this many compressed requests of one connection at a time.
constexpr int checked_at_once_max = 4;
// From this version on, a transactional batch adds its partition by itself (KIP-890).
constexpr int adds_partitions_from = 12;

// Clients take errors 6, 19 and 56 to mean "not stored" and retry, so an unknown outcome becomes 7 (KA3).
Code code_of_append(ErrorCode code, Version version) {
  switch (code) {
    case ErrorCode::not_leader:
    case ErrorCode::no_leader:
    case ErrorCode::retry:
    case ErrorCode::leaving:
    case ErrorCode::removed:
    case ErrorCode::not_a_member:
      return Code::not_leader_or_follower;
    case ErrorCode::no_majority:
    case ErrorCode::busy:
    case ErrorCode::version:
      return Code::not_enough_replicas;
    case ErrorCode::disk_full:
      // Clients know error 56 from version 4 on.
      return version.number >= 4 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    case ErrorCode::no_log:
      return Code::unknown_topic_or_partition;
    case ErrorCode::sequence_gap:
      return Code::out_of_order_sequence_number;
    case ErrorCode::stale_epoch:
      return Code::invalid_producer_epoch;
    case ErrorCode::refused:
      return Code::topic_authorization_failed;
    case ErrorCode::too_large:
      return Code::message_too_large;
    default:
      return Code::request_timed_out;
  }
}

std::pair<Code, std::string_view> error_of_transaction(txn::Status status) {
  switch (status) {
    case txn::Status::unknown_id:
      return {Code::invalid_producer_id_mapping,
              "the transactional id is unknown: initialize the producer again"};
    case txn::Status::fenced:
      return {Code::invalid_producer_epoch,
              "the transaction has ended or timed out, or a newer producer has its id"};
    case txn::Status::not_allowed:
      return {Code::policy_violation,
              "a transaction may have 2,048 partitions, and not that of the topic messages"};
    case txn::Status::tables_full:
      return {Code::not_enough_replicas, "too many transactions are open in the cluster"};
    case txn::Status::reused_sequence:
      // This code makes a client abort and raise its epoch. After OUT_OF_ORDER_SEQUENCE_NUMBER librdkafka gives up.
      return {Code::unknown_producer_id,
              "another batch has used these sequence numbers: abort any transaction, and raise the epoch"};
    default:
      return {Code::invalid_txn_state, "the partition was not added to an open transaction"};
  }
}

}  // namespace

// A request appends when its own batches are checked and the request before it has appended all of its own.
class Produce : public std::enable_shared_from_this<Produce> {
 public:
  Produce(ContextPtr context, ProduceRequest request)
      : context_(std::move(context)), request_(std::move(request)), topics_(*context_->service().logs()) {}

  void start() {
    is_unchecked_ = request_.decompression_cost && !topics_.leadership().is_here();
    const bool needs_check = request_.decompression_cost && !is_unchecked_;
    if (const auto previous = std::exchange(context_->client().last_produce, weak_from_this()).lock()) {
      previous->next_ = shared_from_this();
      position_ = previous->position_ + 1;
      ++preconditions_;
    }
    // Converted message sets take more memory than their request counts for.
    if (position_ >= checked_at_once_max || request_.has_message_sets) pause_ = context_->pause_requests();
    if (!needs_check) return append_if_ready();
    const Cost cost = *request_.decompression_cost;
    auto decompress = [request = std::move(request_), grant = context_->grant(),
                       now_ms = topics_.now_ms()]() mutable {
      request.refuse_unauthorized(grant);
      request.check_compressed();
      request.convert(static_cast<std::int64_t>(now_ms));
      return std::move(request);
    };
    auto resume = [self = shared_from_this()](ProduceRequest checked) {
      self->request_ = std::move(checked);
      self->append_if_ready();
    };
    context_->service().workers().run(cost, std::move(decompress), std::move(resume), context_->requester());
  }

 private:
  struct Target {
    std::string_view topic;
    ProducePartition* partition = nullptr;
  };

  void append_if_ready() {
    if (--preconditions_ == 0) append_some();
  }

  void let_next_append() {
    pause_.reset();
    if (!next_) return context_->client().last_produce.reset();
    asio::post(context_->executor(), step_.bind([next = std::move(next_)] {
      if (!next->context_->is_gone()) next->append_if_ready();
    }));
  }

  void append_some() {
    for (Cost done; next_topic_ < request_.topic_data.size(); ++next_topic_, next_partition_ = 0) {
      ProduceTopic& topic = request_.topic_data[next_topic_];
      const auto rules = rules_of(topic.name);
      for (; next_partition_ < topic.partitions.size(); ++next_partition_) {
        ProducePartition& partition = topic.partitions[next_partition_];
        if (!done.is_within(appended_per_step)) return append_rest_later();
        if (partition.timers.expects_timers || partition.timers.has_due_header)
          check_timers(topic.name, partition);
        if (rules && partition.error_code == Code::none && !partition.is_copy)
          partition.apply(*rules, static_cast<std::int64_t>(topics_.now_ms()));
        if (needs_copy(partition) && partition.records.size() > appended_per_step.bytes)
          return copy_on_worker(partition);
        if (!topics_.has_capacity_for(partition.records.size()))
          return wait_for_capacity(partition.records.size());
        done += {1, partition.records.size()};
        append({topic.name, &partition});
      }
    }
    let_next_append();
    if (missing_.empty()) return count_down();
    topics_.confirm([self = shared_from_this()](const auto& response) { self->on_confirmed(response); });
  }

  // Returns nullopt if there is nothing to apply. A follower's configs may be stale.
  std::optional<TopicRules> rules_of(std::string_view name) const {
    const state::Topic* topic = topics_.logs().find(name);
    if (topic == nullptr || topic->policy.rules == TopicRules() || is_unchecked_ ||
        !topics_.leadership().is_here())
      return std::nullopt;
    return topic->policy.rules;
  }

  // Only the leader refuses a batch for its topic's configs, since a follower's may be stale.
  void check_timers(std::string_view name, ProducePartition& partition) const {
    const state::Topic* topic = topics_.logs().find(name);
    if (topic != nullptr && partition.error_code == Code::none && topics_.leadership().is_here())
      partition.check_timers(name, topic->configs);
  }

  // Pauses the connection's later requests, and returns the function that resumes this one.
  std::function<void()> pause() {
    if (!pause_) pause_ = context_->pause_requests();
    return step_.bind([self = shared_from_this()] {
      if (!self->context_->is_gone()) self->append_some();
    });
  }

  void append_rest_later() { asio::post(context_->executor(), pause()); }

  void wait_for_capacity(std::size_t bytes) {
    topics_.wait_for_capacity(bytes, pause(), context_->requester().is_gone);
  }

  // A slice in the log would keep the whole request in memory, while only the slice would be counted.
  bool needs_copy(const ProducePartition& partition) const {
    return partition.error_code == Code::none && !partition.is_copy &&
           (partition.records.size() < context_->request_bytes() / 4 ||
            partition.log_append_time_ms != records::no_time);
  }

  void copy_on_worker(ProducePartition& partition) {
    auto on_copied = [&partition, resume = pause()](Bytes copy) {
      partition.records = std::move(copy);
      partition.is_copy = true;
      resume();
    };
    context_->service().workers().put_aside([partition] { return partition.copy_to_store(); },
                                            std::move(on_copied), context_->requester());
  }

  // Returns true if the batch is refused without being submitted to the leader's core.
  bool refuse_locally(const Target& target) {
    ProducePartition& partition = *target.partition;
    const Client& client = context_->client();
    const auto earlier = context_->client().refused_batches.earlier_error(batch_of(target));
    const auto leadership = topics_.leadership();
    // A batch from an earlier leader epoch may have been lost, and the client does not know that yet.
    const bool may_overtake = client.batches_in_flight > 0 && client.epoch_in_flight >= 0 &&
                              client.epoch_in_flight != leadership.epoch;
    if (partition.error_code == Code::corrupt_message) {
      // The Java client retries a corrupt batch.
      remember(target, Code::not_leader_or_follower);
    } else if (partition.error_code != Code::none) {
      // The client drops or splits such a batch, so the later batches follow a sequence gap.
      remember(target, Code::out_of_order_sequence_number);
    } else if (is_unchecked_ || !leadership.is_here() || may_overtake) {
      refuse(target, Code::not_leader_or_follower, "this member is not the leader");
    } else if (const bool exists = find_target(target).has_value(); !exists || earlier) {
      // The earlier refusal's cause is over, but only a new connection shows where the retries begin (KA14).
      if (exists && !batch_of(target).is_idempotent() && !lacks_space(target))
        context_->close_after_responses();
      if (exists && earlier != Code::unknown_topic_or_partition) {
        refuse(target, *earlier, "an earlier batch of this producer was refused");
      } else {
        missing_.push_back(target);
        remember(target, Code::unknown_topic_or_partition);
      }
    } else {
      context_->client().epoch_in_flight = leadership.epoch;
      return false;
    }
    return true;
  }

  void append(const Target& target) {
    ProducePartition& partition = *target.partition;
    if (const auto refusal =
            service::refuse(context_->grant(), service::OfTopic{access::Right::append, target.topic})) {
      context_->note_denial(refusal->message);
      return partition.refuse(Code::topic_authorization_failed, refusal->message);
    }
    if (partition.header.is_transactional) {
      if (const auto why = why_id_is_refused(context_->grant(), request_.transactional_id))
        return partition.refuse(Code::transactional_id_authorization_failed, *why);
    } else if (!request_.transactional_id.empty() && partition.error_code == Code::none) {
      // The sender expects that it can abort this batch.
      partition.refuse(Code::invalid_txn_state,
                       "the request has a transactional id, but the batch is not transactional");
    }
    if (refuse_locally(target)) return;
    if (needs_copy(partition)) partition.records = partition.copy_to_store();
    ++awaited_;
    ++context_->client().batches_in_flight;
    service::TopicService::RecordBatch batch{std::string(target.topic),
                                             static_cast<std::uint32_t>(partition.index),
                                             partition.header.count,
                                             std::move(partition.records),
                                             partition.batch_number(),
                                             request_.transactional_id,
                                             context_->version().number >= adds_partitions_from,
                                             partition.checksum};
    batch.only_cancels = partition.timers.only_cancels;
    topics_.append(
        std::move(batch), context_->grant(),
        [self = shared_from_this(), target](const service::Reply<Appended>& response, txn::Status status) {
          self->on_appended(target, response, status);
        });
  }

  void on_appended(const Target& target, const service::Reply<Appended>& response, txn::Status status) {
    ProducePartition& partition = *target.partition;
    --context_->client().batches_in_flight;
    if (status != txn::Status::ok) {
      const auto [code, message] = error_of_transaction(status);
      partition.refuse(code, message);
      // After the other errors the client aborts. Its next transaction may continue these sequence numbers, and has to
      // be judged anew.
      if (status == txn::Status::tables_full || status == txn::Status::reused_sequence)
        remember(target, code);
    } else if (!response) {
      if (response.error().code == ErrorCode::version)
        context_->warn("cannot write yet: " + response.error().message);
      refuse(target, code_of_append(response.error().code, context_->version()), response.error().message);
    } else if (const auto offset = response->offset) {
      partition.base_offset = static_cast<std::int64_t>(*offset);
      const auto id = find_target(target);
      const auto bounds = id ? topics_.span(*id, context_->grant()) : std::nullopt;
      if (bounds) partition.log_start_offset = static_cast<std::int64_t>(bounds->first);
    } else {
      partition.error_code = Code::duplicate_sequence_number;
    }
    count_down();
  }

  // A topic is reported as unknown only after a confirmation (KA11). If it has been created meanwhile, the
  // client is told to retry.
  void on_confirmed(const service::Reply<Done>& response) {
    step_.begin();
    const bool is_confirmed = response.has_value();
    for (const Target& target : missing_) {
      const bool is_missing = is_confirmed && !find_target(target);
      target.partition->error_code =
          is_missing ? Code::unknown_topic_or_partition : Code::not_leader_or_follower;
    }
    count_down();
  }

  std::optional<PartitionId> find_target(const Target& target) const {
    return find_partition(topics_.logs().find(target.topic), target.partition->index);
  }

  // The target's topic must exist.
  bool lacks_space(const Target& target) const {
    return topics_.is_out_of_space() || topics_.refuses_share_of(topics_.logs().find(target.topic)->id);
  }

  static RefusedBatches::Batch batch_of(const Target& target) {
    return {target.topic, target.partition->index, target.partition->batch_number(),
            target.partition->header.count};
  }

  void refuse(const Target& target, Code code, std::string_view message) {
    target.partition->refuse(code, message);
    remember(target, code);
  }

  void remember(const Target& target, Code error_for_later) {
    if (!context_->client().refused_batches.remember(batch_of(target), error_for_later))
      context_->close_after_responses();
  }

  void count_down() {
    if (--awaited_ > 0) return;
    Cost cost;
    Code failure = Code::none;
    for (const ProduceTopic& topic : request_.topic_data) {
      cost.records += 1 + topic.partitions.size();
      for (const ProducePartition& partition : topic.partitions) {
        if (failure == Code::none) failure = partition.error_code;
        if (partition.refused_by) cost += records::cost_to_unpack(partition.records.span());
      }
    }
    if (request_.acks != 0) return context_->respond(ProduceResponse{std::move(request_.topic_data)}, cost);
    // With acks=0, closing the connection is the only way to report an error (KA3).
    context_->skip_response(failure);
    if (failure != Code::none) context_->disconnect();
  }

  const ContextPtr context_;
  ProduceRequest request_;
  service::TopicService& topics_;
  const StepName step_ = StepName::current();
  PauseHandle pause_;
  // The connection's next request, if that has started before this one has appended all its batches.
  std::shared_ptr<Produce> next_;
  int position_ = 1;
  // Counts the check and the previous request.
  int preconditions_ = 1;
  // A follower decompresses nothing, so it must store nothing of the request even if it then becomes leader.
  bool is_unchecked_ = false;
  std::size_t next_topic_ = 0;
  std::size_t next_partition_ = 0;
  // The batches for partitions that this node does not know.
  std::vector<Target> missing_;
  // Counts the request itself and each batch in flight.
  std::size_t awaited_ = 1;
};

void add_produce(ApiTable& apis) {
  apis.add<ProduceRequest>({.api_key = produce_key,
                            .name = "Produce",
                            .max_version = 12,
                            .flexible_from = 9,
                            .is_pipelined = true},
                           [](const ContextPtr& context, ProduceRequest request) {
                             std::make_shared<Produce>(context, std::move(request))->start();
                           });
}

}  // namespace bellwether::kafka
