// Handles InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn and EndTxn. None of them is pipelined, so each starts
// only when the earlier Produce requests of its connection have their results.
#include "api/kafka/transaction_apis.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "api/kafka/awaited_offsets.hpp"
#include "api/kafka/groups/group_apis.hpp"
#include "api/kafka/handlers.hpp"
#include "base/random_name.hpp"

namespace bellwether::kafka {
namespace {

using TxnAction = txn::Request::Action;

// The responses of InitProducerId, AddOffsetsToTxn and EndTxn differ only in the versions that name the producer.
template <int first_version_with_producer>
struct ProducerResponse {
  Code error_code = Code::none;
  txn::Producer producer = {};

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    if (!io.from(first_version_with_producer)) return;
    const bool is_ok = error_code == Code::none;
    io.constant(is_ok ? static_cast<std::int64_t>(producer.id) : -1);     // producer_id
    io.constant(static_cast<std::int16_t>(is_ok ? producer.epoch : -1));  // producer_epoch
  }
};

// ---- InitProducerId

struct InitProducerIdRequest {
  TransactionalProducer producer;
  std::int32_t transaction_timeout_ms = 0;

  void fields(Wire& io) {
    io.field(producer.transactional_id);
    io.field(transaction_timeout_ms);
    if (io.from(3)) io.field(producer.producer_id);
    if (io.from(3)) io.field(producer.producer_epoch);
  }
};
using InitProducerIdResponse = ProducerResponse<0>;

// Without transactions the producer id is random, so any node can issue one and nothing is stored (KA6). As in
// Kafka, a producer that sends its former id and epoch gets a new id.
InitProducerIdResponse new_idempotent_producer(const RequestContext& context) {
  if (context.refuses(access::Right::append)) return {Code::cluster_authorization_failed};
  return {.producer = {random_number() >> 1, 0}};
}

void init_producer_id(const ContextPtr& context, InitProducerIdRequest request) {
  if (request.producer.transactional_id.empty()) return context->respond(new_idempotent_producer(*context));
  if (why_id_is_refused(context->grant(), request.producer.transactional_id))
    return context->respond(InitProducerIdResponse{Code::transactional_id_authorization_failed});
  if (request.transaction_timeout_ms <= 0 ||
      std::cmp_greater(request.transaction_timeout_ms, txn::timeout_ms_max))
    return context->respond(InitProducerIdResponse{Code::invalid_transaction_timeout});
  txn::Request init = request.producer.request_to(TxnAction::init, *context);
  init.timeout_ms = static_cast<std::uint32_t>(request.transaction_timeout_ms);
  context->service().logs()->transact(init, context->grant(), [context](const Transacted& result) {
    if (!result && result.error().code == ErrorCode::version)
      context->warn("cannot use transactions yet: " + result.error().message);
    const Code code = transaction_code_of(result, context->version().number >= 4);
    context->respond(InitProducerIdResponse{code, result ? result->producer : txn::Producer()});
  });
}

// ---- AddPartitionsToTxn

struct AddPartitionsToTxnRequest {
  TransactionalProducer producer;
  // The topics are decoded into the shape of the response.
  TopicErrors topics;

  void fields(Wire& io) {
    producer.inline_fields(io);
    std::vector<TopicPartitions<std::int32_t>> named;
    io.field(named);
    io.limit_topics(named.size());
    for (const auto& [name, indexes] : named) {
      topics.push_back({name});
      for (const std::int32_t index : indexes) topics.back().partitions.push_back({index});
    }
  }
};

void respond_to_add(const ContextPtr& context, AddPartitionsToTxnRequest& request, Code code) {
  fill_in(request.topics, code);
  const Cost cost{.records = request.topics.size() + count_partitions(request.topics),
                  .bytes = context->request_bytes()};
  context->respond(ResultsResponse<TopicErrors::value_type>{std::move(request.topics)}, cost);
}

// Returns the partitions that may be added, and gives the others their errors.
std::vector<PartitionId> addable_partitions(const RequestContext& context, TopicErrors& topics) {
  std::vector<PartitionId> addable;
  for (auto& [name, partitions] : topics) {
    const bool may_append = !context.grant() || context.grant()->covers(access::Right::append, name);
    const state::Topic* topic = context.service().logs()->logs().find(name);
    for (PartitionError& partition : partitions) {
      const auto id = find_partition(topic, partition.partition_index);
      if (!may_append) {
        partition.error_code = Code::topic_authorization_failed;
      } else if (!id) {
        partition.error_code = Code::unknown_topic_or_partition;
      } else if (*id == messages_part) {
        partition.error_code = Code::policy_violation;
      } else {
        addable.push_back(*id);
      }
    }
  }
  return addable;
}

// All partitions are added, or none (TX4).
void add_partitions_to_txn(const ContextPtr& context, AddPartitionsToTxnRequest decoded) {
  const auto request = std::make_shared<AddPartitionsToTxnRequest>(std::move(decoded));
  if (why_id_is_refused(context->grant(), request->producer.transactional_id))
    return respond_to_add(context, *request, Code::transactional_id_authorization_failed);
  if (count_partitions(request->topics) > txn::partitions_max)
    return respond_to_add(context, *request, Code::policy_violation);
  confirm_partitions(context, request->topics, [context, request](Code known) {
    if (known != Code::none) return respond_to_add(context, *request, known);
    txn::Request add = request->producer.request_to(TxnAction::add, *context);
    add.partitions = addable_partitions(*context, request->topics);
    if (add.partitions.size() < count_partitions(request->topics))
      return respond_to_add(context, *request, Code::operation_not_attempted);
    context->service().logs()->transact(add, context->grant(), [context, request](const Transacted& result) {
      respond_to_add(context, *request, transaction_code_of(result, context->version().number >= 2));
    });
  });
}

// ---- AddOffsetsToTxn

struct AddOffsetsToTxnRequest {
  TransactionalProducer producer;
  // All groups are in one log, so only the permission check needs the group in advance.
  std::string_view group_id;

  void fields(Wire& io) {
    producer.inline_fields(io);
    io.field(group_id);
  }
};
using AddOffsetsToTxnResponse = ProducerResponse<Api::never>;

void add_offsets_to_txn(const std::shared_ptr<AwaitedOffsets>& awaited, const ContextPtr& context,
                        AddOffsetsToTxnRequest request) {
  if (why_id_is_refused(context->grant(), request.producer.transactional_id))
    return context->respond(AddOffsetsToTxnResponse{Code::transactional_id_authorization_failed});
  if (context->refuses(service::OfGroup{request.group_id}))
    return context->respond(AddOffsetsToTxnResponse{Code::group_authorization_failed});
  const txn::Request add = request.producer.request_to(TxnAction::add, *context);
  context->service().logs()->transact(
      add, context->grant(), [awaited, context, id = add.id](const Transacted& result) {
        const Code code = transaction_code_of(result, context->version().number >= 2);
        if (code == Code::none) awaited->expect(*context, id);
        context->respond(AddOffsetsToTxnResponse{code});
      });
}

// ---- EndTxn

struct EndTxnRequest {
  TransactionalProducer producer;
  bool committed = false;

  void fields(Wire& io) {
    producer.inline_fields(io);
    io.field(committed);
  }
};
using EndTxnResponse = ProducerResponse<5>;

void end_txn(const std::shared_ptr<AwaitedOffsets>& awaited, const ContextPtr& context,
             EndTxnRequest request) {
  if (why_id_is_refused(context->grant(), request.producer.transactional_id))
    return context->respond(EndTxnResponse{Code::transactional_id_authorization_failed});
  awaited->forget(request.producer.transactional_id);
  txn::Request end =
      request.producer.request_to(request.committed ? TxnAction::commit : TxnAction::abort, *context);
  end.is_version_2 = context->version().number >= 5;
  context->service().logs()->transact(end, context->grant(), [context](Transacted result) {
    // A restored Flink job repeats the commits of ids that may be forgotten, and goes on if they are fenced.
    if (result && result->status == txn::Status::unknown_id) result->status = txn::Status::fenced;
    const Code code = transaction_code_of(result, context->version().number >= 2);
    context->respond(EndTxnResponse{code, result ? result->producer : txn::Producer()});
  });
}

}  // namespace

txn::Request TransactionalProducer::request_to(txn::Request::Action action,
                                               const RequestContext& context) const {
  txn::Request request{
      .action = action, .id = std::string(transactional_id), .seen = context.client().note.seen()};
  if (producer_id > 0 && producer_epoch >= 0)
    request.producer = {static_cast<std::uint64_t>(producer_id), static_cast<std::uint16_t>(producer_epoch)};
  return request;
}

std::optional<std::string> why_id_is_refused(const service::GrantPtr& grant, std::string_view id) {
  if (id.empty() || id.size() > txn::id_bytes_max) return "a transactional id has 1 to 512 bytes";
  auto refusal = service::refuse_transactional_id(grant, id);
  return refusal ? std::optional(std::move(refusal->message)) : std::nullopt;
}

Code transaction_code_of(const Transacted& result, bool knows_fenced) {
  if (!result) {
    const ErrorCode code = result.error().code;
    if (code == ErrorCode::refused) return Code::transactional_id_authorization_failed;
    return code == ErrorCode::version || code == ErrorCode::disk_full ? Code::coordinator_not_available
                                                                      : Code::not_coordinator;
  }
  switch (result->status) {
    case txn::Status::ok:
      return Code::none;
    case txn::Status::unknown_id:
      return Code::invalid_producer_id_mapping;
    case txn::Status::fenced:
      return knows_fenced ? Code::producer_fenced : Code::invalid_producer_epoch;
    case txn::Status::invalid_state:
    case txn::Status::reused_sequence:
      return Code::invalid_txn_state;
    case txn::Status::nothing_to_abort:
      // librdkafka then raises its epoch and completes the abort. INVALID_TXN_STATE would be fatal for it.
      return Code::unknown_producer_id;
    case txn::Status::not_allowed:
      return Code::policy_violation;
    case txn::Status::tables_full:
      return Code::coordinator_not_available;
    case txn::Status::late:
      break;
  }
  return Code::not_coordinator;
}

void add_transaction_apis(ApiTable& apis, const std::shared_ptr<AwaitedOffsets>& awaited) {
  apis.add<InitProducerIdRequest>(
      {.api_key = 22, .name = "InitProducerId", .max_version = 5, .flexible_from = 2, .updates_seen = true},
      init_producer_id);
  apis.add<AddPartitionsToTxnRequest>({.api_key = 24,
                                       .name = "AddPartitionsToTxn",
                                       .max_version = 3,
                                       .flexible_from = 3,
                                       .updates_seen = true},
                                      add_partitions_to_txn);
  apis.add<AddOffsetsToTxnRequest>(
      {.api_key = 25, .name = "AddOffsetsToTxn", .max_version = 4, .flexible_from = 3, .updates_seen = true},
      std::bind_front(&add_offsets_to_txn, awaited));
  apis.add<EndTxnRequest>(
      {.api_key = 26, .name = "EndTxn", .max_version = 5, .flexible_from = 3, .updates_seen = true},
      std::bind_front(&end_txn, awaited));
}

}  // namespace bellwether::kafka
