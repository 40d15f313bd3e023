#include "api/native/transaction_calls.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/percent.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "protocol/json_writer.hpp"

namespace bellwether::http {
namespace {

// This is a copy of all that a worker needs to write the list.
struct OpenTransactions {
  service::GrantPtr grant;
  std::uint64_t limit = UINT64_MAX;
  std::optional<std::string> topic = {};
  state::Transactions table = state::Transactions();
  // These are the topics that the grant may use.
  std::vector<std::pair<std::string, std::vector<PartitionId>>> topics = {};
};

class TransactionsWriter {
 public:
  explicit TransactionsWriter(const OpenTransactions& source) : source_(source) {
    for (const auto& [topic, partitions] : source.topics) {
      for (std::size_t index = 0; index < partitions.size(); ++index)
        names_[partitions[index]] = {topic, index};
    }
  }

  std::string write() {
    std::vector<const state::OpenTransaction*> shown;
    source_.table.visit_open([&](const state::OpenTransaction& open) {
      if (is_shown(open)) shown.push_back(&open);
      return true;
    });
    std::ranges::stable_sort(shown, {}, &state::OpenTransaction::opened_at);
    out_.open_object().open_list("transactions");
    for (std::size_t at = 0; at < shown.size() && at < source_.limit; ++at) add(*shown[at]);
    return out_.close_list().flag("more", shown.size() > source_.limit).close_object().take_line();
  }

 private:
  using PartitionName = std::pair<std::string_view, std::size_t>;

  std::map<PartitionName, state::AddedPartition> partitions_of(const state::OpenTransaction& open) const {
    std::map<PartitionName, state::AddedPartition> visible;
    for (const state::AddedPartition& added : source_.table.partitions_of(open.producer.id)) {
      if (const auto name = names_.find(added.partition); name != names_.end())
        visible.emplace(name->second, added);
    }
    return visible;
  }

  // A token that may use a topic sees what holds it back, as in DescribeProducers, but not the transactional id.
  bool is_shown(const state::OpenTransaction& open) const {
    if (service::refuse_transactional_id(source_.grant, open.id) && partitions_of(open).empty()) return false;
    const auto is_of_topic = [this](const auto& named) { return named.first.first == source_.topic; };
    return !source_.topic || std::ranges::any_of(partitions_of(open), is_of_topic);
  }

  void add(const state::OpenTransaction& open) {
    const bool hides_id = service::refuse_transactional_id(source_.grant, open.id).has_value();
    out_.open_object().text("id", hides_id ? "" : open.id).number("producer_id", open.producer.id);
    out_.number("epoch", open.producer.epoch)
        .number("age_ms", now_ms_ - std::min(now_ms_, open.opened_wall_ms));
    out_.number("timeout_ms", source_.table.find(open.id)->timeout_ms).open_list("partitions");
    for (const auto& [name, added] : partitions_of(open)) {
      out_.open_object().word("topic", name.first).number("partition", name.second);
      out_.raw("first_offset", added.has_records() ? std::to_string(added.first) : "null").close_object();
    }
    out_.close_list().close_object();
  }

  const OpenTransactions& source_;
  const std::uint64_t now_ms_ = wall_clock_ms();
  std::map<PartitionId, PartitionName> names_;
  JsonWriter out_;
};

void respond_with_transactions(const TopicCall::Ptr& call, OpenTransactions source) {
  constexpr std::uint64_t line_bytes = 128;
  source.table = call->service().logs()->transactions();
  const std::uint64_t lines = source.table.open_count() + source.table.open_partition_count();
  Cost cost{.records = lines, .bytes = lines * line_bytes};
  for (const auto& [name, topic] : call->topics().all()) {
    if (lines == 0 || !service::may_use_log(source.grant, name)) continue;
    source.topics.emplace_back(name, topic.partitions);
    cost.records += topic.partitions.size();
  }
  call->answer(cost, [source = std::move(source)] { return TransactionsWriter(source).write(); });
}

void begin_to_list_transactions(const TopicCall::Ptr& call) {
  const std::string_view query = target_of(call->request()).query;
  OpenTransactions source{call->grant()};
  if (const auto topic = query_value(query, "topic")) source.topic = percent_decoded(*topic);
  if (const auto text = query_value(query, "limit")) {
    const auto limit = number_of(*text);
    if (!limit)
      return call->refuse(
          refuse(400, ErrorCode::bad_packet, "limit is not a whole number", "write limit=100, for example"));
    source.limit = *limit;
  }
  call->confirm([source](const TopicCall::Ptr& same) { respond_with_transactions(same, source); });
}

Refusal no_open_transaction(std::string_view id) {
  return refuse(404, ErrorCode::unknown_type,
                "the transaction of " + printable(id) + " has ended already, or there was none",
                "bellwetherctl transactions lists the open transactions");
}

void abort_open_transaction(const TopicCall::Ptr& call, const std::string& name) {
  service::TopicService& topics = *call->service().logs();
  const state::TransactionalId* id = topics.transactions().find(name);
  const state::OpenTransaction* open =
      id == nullptr ? nullptr : topics.transactions().find_open(id->current.id);
  if (open == nullptr) return call->refuse(no_open_transaction(name));
  topics.abort_transaction(*open, call->grant(), [call, name](const auto& response) {
    if (response || response.error().code == ErrorCode::unknown)
      call->audit((response ? "" : "may have ") + ("rolled back the transaction " + printable(name)));
    if (response) return call->answer("{}\n");
    if (response.error().code == ErrorCode::no_log) return call->refuse(no_open_transaction(name));
    if (response.error().code != ErrorCode::unknown) return call->refuse(response.error());
    call->refuse(refuse(status_of(response.error().code), response.error().code,
                        "the leader has not responded in time",
                        "check whether the transaction is still open"));
  });
}

void begin_to_abort_transaction(const TopicCall::Ptr& call) {
  const std::string_view path = target_of(call->request()).path;
  const std::string id = percent_decoded(path.substr(path.rfind('/') + 1));
  if (const auto refusal = service::refuse_transactional_id(call->grant(), id)) return call->refuse(*refusal);
  call->confirm([id](const TopicCall::Ptr& same) { abort_open_transaction(same, id); });
}

}  // namespace

asio::awaitable<Response> list_transactions(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_list_transactions);
}

asio::awaitable<Response> abort_transaction(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_abort_transaction);
}

}  // namespace bellwether::http
