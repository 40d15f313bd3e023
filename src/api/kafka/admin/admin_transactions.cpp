// Handles DescribeProducers, DescribeTransactions and ListTransactions (KIP-664). Each response is made from a copy
// of the table, so that a worker can make it (TX17). Flink finds the transactions that it has to abort by these APIs.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "api/kafka/groups/group_apis.hpp"
#include "api/kafka/handlers.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::kafka {
namespace {

struct TransactionsView {
  state::Transactions table;
  state::BatchNumbers batches;
  service::GrantPtr grant;
  // A majority has confirmed that the table is up to date (KA11).
  bool is_confirmed = false;
  bool is_of_leader = false;
};

// An end of version 2 raises the epoch, so its outcome is that of the previous producer.
std::string_view transaction_state_of(const state::TransactionalId& id) {
  using LastEnd = state::TransactionalId::LastEnd;
  if (id.is_open) return "Ongoing";
  if (id.last_end == LastEnd::none && (id.previous.id == 0 || id.ends == 0)) return "Empty";
  const bool has_committed =
      id.last_end == LastEnd::none ? id.previous_has_committed : id.last_end == LastEnd::commit;
  return has_committed ? "CompleteCommit" : "CompleteAbort";
}

// ---- DescribeProducers

struct DescribeProducersRequest {
  std::vector<TopicPartitions<std::int32_t>> topics;

  void fields(Wire& io) {
    io.field(topics);
    io.limit_topics(topics.size());
  }
  std::size_t records_in(const TransactionsView& view) const {
    return topics.size() + count_partitions(topics) + view.table.open_partition_count() + view.batches.size();
  }
};

struct PartitionProducers {
  struct Producer {
    std::int64_t producer_id = -1;
    std::int32_t producer_epoch = -1;
    std::int32_t last_sequence = -1;
    std::int64_t last_timestamp = -1;
    std::int64_t current_txn_start_offset = -1;

    void fields(Wire& io) {
      io.field(producer_id);
      io.field(producer_epoch);
      io.field(last_sequence);
      io.field(last_timestamp);
      io.constant(std::int32_t{-1});  // coordinator_epoch
      io.field(current_txn_start_offset);
    }
  };
  std::int32_t partition_index = 0;
  Code error_code = Code::none;
  std::vector<Producer> active_producers = {};

  void fields(Wire& io) {
    io.field(partition_index);
    io.field(error_code);
    io.constant(std::optional<std::string_view>());  // error_message
    io.field(active_producers);
  }
};

using ProducersById = std::map<std::uint64_t, PartitionProducers::Producer>;

// The table knows an idempotent producer by its id plus one, or in a secured cluster by an odd hash (KA6).
// It knows a transactional one by 2^63 plus twice its id (state/batch_numbers.cpp).
std::map<PartitionId, ProducersById> producers_by_partition(const TransactionsView& view) {
  std::map<PartitionId, ProducersById> all;
  view.batches.visit([&](std::uint64_t producer, PartitionId partition, std::uint16_t epoch,
                         const state::PlacedBatch& last) {
    const bool is_transactional = producer > std::uint64_t{1} << 63U && producer % 2 == 0;
    const std::uint64_t id = is_transactional ? (producer & INT64_MAX) / 2 : (producer - 1) & INT64_MAX;
    all[partition][id] = {
        static_cast<std::int64_t>(id), epoch,
        static_cast<std::int32_t>((last.first + last.count - 1) % state::batch_numbers_end)};
  });
  return all;
}

PartitionProducers with_open_transactions(std::int32_t index, PartitionId partition, ProducersById producers,
                                          const state::Transactions& table) {
  table.visit_holders(partition, [&](std::uint64_t id, Offset first) {
    const state::OpenTransaction& open = *table.find_open(id);
    producers[id] = {static_cast<std::int64_t>(id), open.producer.epoch, producers[id].last_sequence,
                     static_cast<std::int64_t>(open.opened_wall_ms), static_cast<std::int64_t>(first)};
    return true;
  });
  PartitionProducers described{index};
  for (const auto& [id, producer] : producers) described.active_producers.push_back(producer);
  return described;
}

// A repeated partition is returned once, or a short request could ask for gigabytes.
auto response_to(const DescribeProducersRequest& request, const TransactionsView& view,
                 const state::Topics& topics) {
  ResultsResponse<TopicPartitions<PartitionProducers>> response;
  std::set<PartitionId> seen;
  auto producers = producers_by_partition(view);
  for (const auto& [name, indexes] : request.topics) {
    const Code code = !service::may_use_log(view.grant, name) ? Code::topic_authorization_failed
                      : view.is_confirmed                     ? Code::none
                                                              : Code::not_leader_or_follower;
    const state::Topic* topic = code == Code::none ? topics.find(name) : nullptr;
    response.results.push_back({name});
    auto& partitions = response.results.back().partitions;
    for (const std::int32_t index : indexes) {
      const auto id = find_partition(topic, index);
      if (!id) partitions.push_back({index, code == Code::none ? Code::unknown_topic_or_partition : code});
      if (!id || !seen.insert(*id).second) continue;
      partitions.push_back(with_open_transactions(index, *id, std::move(producers[*id]), view.table));
    }
  }
  return response;
}

// ---- DescribeTransactions

struct DescribeTransactionsRequest {
  std::vector<std::string_view> transactional_ids;

  void fields(Wire& io) { io.field(transactional_ids); }
  std::size_t records_in(const TransactionsView& view) const {
    return transactional_ids.size() + view.table.open_partition_count();
  }
};

struct DescribedTransaction {
  Code error_code = Code::none;
  std::string_view transactional_id;
  std::string_view transaction_state = {};
  std::int32_t transaction_timeout_ms = 0;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int64_t transaction_start_time_ms = -1;
  std::vector<TopicPartitions<std::int32_t>> topics = {};

  void fields(Wire& io) {
    io.field(error_code);
    io.field(transactional_id);
    io.field(transaction_state);
    io.field(transaction_timeout_ms);
    io.field(transaction_start_time_ms);
    io.field(producer_id);
    io.field(producer_epoch);
    io.field(topics);
  }
};

DescribedTransaction describe_transaction(std::string_view name, const TransactionsView& view,
                                          const state::Topics& topics) {
  if (service::refuse_transactional_id(view.grant, name))
    return {Code::transactional_id_authorization_failed, name};
  if (!view.is_confirmed) return {Code::not_coordinator, name};
  const state::TransactionalId* id = view.table.find(name);
  if (id == nullptr) return {Code::transactional_id_not_found, name};
  DescribedTransaction described{Code::none,
                                 name,
                                 transaction_state_of(*id),
                                 static_cast<std::int32_t>(id->timeout_ms),
                                 static_cast<std::int64_t>(id->current.id),
                                 static_cast<std::int16_t>(id->current.epoch)};
  if (const state::OpenTransaction* open = view.table.find_open(id->current.id))
    described.transaction_start_time_ms = static_cast<std::int64_t>(open->opened_wall_ms);
  std::map<std::string_view, std::vector<std::int32_t>> by_topic;
  for (const state::AddedPartition& added : view.table.partitions_of(id->current.id)) {
    if (const state::Partition* partition = topics.find(added.partition))
      by_topic[topics.find(partition->topic_id)->name].push_back(
          static_cast<std::int32_t>(partition->number));
  }
  for (auto& [topic, partitions] : by_topic) {
    if (service::may_use_log(view.grant, topic)) described.topics.push_back({topic, std::move(partitions)});
  }
  return described;
}

auto response_to(const DescribeTransactionsRequest& request, const TransactionsView& view,
                 const state::Topics& topics) {
  ResultsResponse<DescribedTransaction> response;
  std::set<std::string_view> seen;
  for (const std::string_view name : request.transactional_ids) {
    if (seen.insert(name).second) response.results.push_back(describe_transaction(name, view, topics));
  }
  return response;
}

// ---- ListTransactions

struct ListTransactionsRequest {
  std::vector<std::string_view> state_filters;
  std::vector<std::int64_t> producer_id_filters;
  std::int64_t duration_filter = -1;

  void fields(Wire& io) {
    io.field(state_filters);
    io.field(producer_id_filters);
    if (io.from(1)) io.field(duration_filter);
  }
  std::size_t records_in(const TransactionsView& view) const {
    return state_filters.size() + producer_id_filters.size() + view.table.id_count();
  }
};

struct ListTransactionsResponse {
  struct Listed {
    const state::TransactionalId* id = nullptr;

    void fields(Wire& io) const {
      io.constant(std::string_view(id->name));                 // transactional_id
      io.constant(static_cast<std::int64_t>(id->current.id));  // producer_id
      io.constant(transaction_state_of(*id));                  // transaction_state
    }
  };
  Code error_code = Code::none;
  std::vector<std::string_view> unknown_state_filters = {};
  std::vector<Listed> transaction_states = {};

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(unknown_state_filters);
    io.field(transaction_states);
  }
};

// Java asks every member, joins the lists, and fails on any other error than COORDINATOR_LOAD_IN_PROGRESS.
ListTransactionsResponse response_to(const ListTransactionsRequest& request, const TransactionsView& view,
                                     const state::Topics&) {
  constexpr std::array<std::string_view, 8> known_states = {
      "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
      "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};
  if (!view.is_confirmed) return {Code::coordinator_load_in_progress};
  ListTransactionsResponse response;
  const std::set states(request.state_filters.begin(), request.state_filters.end());
  for (const std::string_view name : states) {
    if (std::ranges::count(known_states, name) == 0) response.unknown_state_filters.push_back(name);
  }
  if (!view.is_of_leader) return response;
  const std::set producers(request.producer_id_filters.begin(), request.producer_id_filters.end());
  const auto is_old_enough = [&, now_ms = wall_clock_ms()](const state::OpenTransaction* open) {
    return open != nullptr &&
           now_ms >= open->opened_wall_ms + static_cast<std::uint64_t>(request.duration_filter);
  };
  view.table.visit_ids([&](const state::TransactionalId& id) {
    if ((states.empty() || states.contains(transaction_state_of(id))) &&
        (producers.empty() || producers.contains(static_cast<std::int64_t>(id.current.id))) &&
        (request.duration_filter < 0 || is_old_enough(view.table.find_open(id.current.id))) &&
        !service::refuse_transactional_id(view.grant, id.name))
      response.transaction_states.push_back({&id});
    return true;
  });
  return response;
}

template <typename Request>
void respond_from_transactions(const ContextPtr& context, Request decoded) {
  const auto request = std::make_shared<const Request>(std::move(decoded));
  with_leader(context, [context, request, step = StepName::current()](bool is_confirmed) {
    step.begin();
    const service::TopicService& service = *context->service().logs();
    const TransactionsView view{service.transactions(), service.batch_numbers(), context->grant(),
                                is_confirmed, service.leadership().is_here()};
    const Cost cost{.records = request->records_in(view), .bytes = context->request_bytes()};
    respond_from_topics(context, service.logs(), cost,
                        [request, view, version = context->version()](const state::Topics& topics) {
                          auto response = response_to(*request, view, topics);
                          return encode(response, version);
                        });
  });
}

}  // namespace

void add_transaction_admin_apis(ApiTable& apis) {
  apis.add<DescribeProducersRequest>({.api_key = 61, .name = "DescribeProducers", .flexible_from = 0},
                                     respond_from_transactions<DescribeProducersRequest>);
  apis.add<DescribeTransactionsRequest>({.api_key = 65, .name = "DescribeTransactions", .flexible_from = 0},
                                        respond_from_transactions<DescribeTransactionsRequest>);
  apis.add<ListTransactionsRequest>(
      {.api_key = 66, .name = "ListTransactions", .max_version = 1, .flexible_from = 0},
      respond_from_transactions<ListTransactionsRequest>);
}

}  // namespace bellwether::kafka
