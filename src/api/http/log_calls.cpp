#include "api/http/log_calls.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/http/calls.hpp"
#include "api/http/log_bodies.hpp"
#include "api/http/log_call.hpp"
#include "api/http/query_names.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::http {
namespace {

struct TopicFacts {
  std::string name;
  TopicId id = no_log_id;
  std::uint64_t retain_ms = 0;
  TopicPolicy policy;
  service::TopicUsage usage;
  std::vector<service::PartitionBounds> spans = {};
  std::uint64_t messages = 0;
  // The count is that of offsets, some of which may be compacted, aborted or markers.
  bool is_upper_bound = false;
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> oldest_ms = {};
};
using AllFacts = std::shared_ptr<std::vector<TopicFacts>>;

struct OldestSearch {
  struct Partition {
    PartitionId id{};
    // The place of its log among the facts.
    std::size_t log = 0;
  };
  AllFacts facts = std::make_shared<std::vector<TopicFacts>>();
  // The parts that have messages, and are still to be searched.
  std::vector<Partition> parts;
  std::function<void(const AllFacts&)> done;
};

// To search 10,000 parts in one step would take too long (CA1). The way to a worker and back gives others their turn.
void find_oldest(const TopicCall::Ptr& call, const std::shared_ptr<OldestSearch>& search) {
  constexpr std::size_t parts_at_once_max = 256;
  const std::size_t first = search->parts.size() - std::min(search->parts.size(), parts_at_once_max);
  std::vector<service::TimeLookup> asked;
  for (std::size_t at = first; at < search->parts.size(); ++at) asked.push_back({search->parts[at].id, 0});
  auto found = [call, search, first](const auto& times) {
    call->resume();
    if (!times) return call->refuse(times.error());
    for (std::size_t at = 0; at < times->size(); ++at) {
      std::optional<std::uint64_t>& oldest_ms = (*search->facts)[search->parts[first + at].log].oldest_ms;
      if (const auto time_ms = (*times)[at].time_ms)
        oldest_ms = std::min(oldest_ms.value_or(*time_ms), *time_ms);
    }
    search->parts.resize(first);
    if (first == 0) return search->done(search->facts);
    call->service().workers().put_aside([] { return true; },
                                        [call, search](bool) { find_oldest(call, search); });
  };
  call->service().logs()->find_times(std::move(asked), service::own_work, std::move(found));
}

// The caller has chosen the logs by the token's rights. A token that only appends to a log is told these facts, too.
void gather_facts(const TopicCall::Ptr& call, const std::vector<const state::Topic*>& logs,
                  std::function<void(const AllFacts&)> done) {
  const auto search = std::make_shared<OldestSearch>();
  search->done = std::move(done);
  for (const state::Topic* log : logs) {
    TopicFacts facts{log->name, log->id, log->retain_ms, log->policy, call->service().logs()->usage_of(*log)};
    for (const PartitionId part : log->parts) {
      const auto span = call->service().logs()->span(part, service::own_work).value_or(service::PartitionBounds{});
      const state::Partition& stored = *call->logs().find(part);
      facts.spans.push_back({std::max(span.first, stored.first), span.next});
      if (span.first >= span.next) continue;
      facts.messages += stored.gaps.count(span.first, span.next);
      facts.is_upper_bound = facts.is_upper_bound || stored.uncommitted_tail > 0 ||
                             span.first < std::max(stored.copied_end(), stored.aborts_end);
      facts.bytes += stored.estimate_bytes_from(span.first);
      search->parts.push_back({part, search->facts->size()});
    }
    search->facts->push_back(std::move(facts));
  }
  const auto brief = query_value(target_of(call->request()).query, "brief");
  brief&& flag_of(*brief).value_or(false) ? search->done(search->facts) : find_oldest(call, search);
}

void write_facts(JsonWriter& out, const TopicFacts& log, const FieldNames& words) {
  std::uint64_t next = 0;
  for (const service::PartitionBounds& span : log.spans) next += span.next;
  out.word("name", log.name).number("id", number(log.id)).number(words.partitions, log.spans.size());
  out.number("messages", log.messages).number("next", next).number("bytes", log.bytes);
  out.raw("oldest", log.oldest_ms ? '"' + rfc3339(*log.oldest_ms) + '"' : "null");
  out.raw(words.retention_ms, log.retain_ms > 0 ? std::to_string(log.retain_ms) : "null");
  const TopicPolicy& policy = log.policy;
  out.raw("retention_bytes", policy.retain_bytes ? std::to_string(*policy.retain_bytes) : "null");
  const char* compacting = policy.deletes ? "compact,delete" : "compact";
  out.word("cleanup", policy.compacts ? compacting : "delete");
  for (const PolicyDuration& duration : policy_durations)
    out.number(std::string(duration.field) + "_ms", policy.*duration.value_ms);
  out.number("live_bytes", log.usage.live_bytes).number("disk_bytes", log.usage.disk_bytes);
  if (log.is_upper_bound) out.flag("messages_is_upper_bound", true);
}

std::string json_of_logs(const std::vector<TopicFacts>& logs, const FieldNames& words) {
  JsonWriter out;
  out.open_object().open_list(words.topics);
  for (const TopicFacts& log : logs) {
    write_facts(out.open_object(), log, words);
    out.close_object();
  }
  return out.close_list().close_object().take_line();
}

std::string json_of_log(const TopicFacts& log, std::string_view configs, const Request& request) {
  const FieldNames& words = vocabulary_of(request);
  JsonWriter out;
  write_facts(out.open_object(), log, words);
  out.open_object("configs");
  for (const auto& [name, value] : list_configs(configs)) {
    if (name == replication_factor_config || find_definition(name) != nullptr) out.text(name, value);
  }
  if (flag_of(query_value(target_of(request).query, "defaults").value_or("false")).value_or(false)) {
    out.close_object().open_object("defaults");
    for (const ConfigDefinition& config : config_definitions()) {
      if (config.default_value)
        out.open_object(config.name)
            .text("value", *config.default_value)
            .text("effect", config.documentation)
            .close_object();
    }
  }
  out.close_object().open_list("offsets");
  for (std::size_t part = 0; part < log.spans.size(); ++part) {
    out.open_object().number(words.partition, part).number("first", log.spans[part].first);
    out.number("next", log.spans[part].next).close_object();
  }
  return out.close_list().close_object().take_line();
}

void answer_with_logs(const TopicCall::Ptr& call) {
  std::vector<const state::Topic*> usable;
  for (const auto& [name, log] : call->logs().all()) {
    if (service::may_use_log(call->grant(), name)) usable.push_back(&log);
  }
  gather_facts(call, usable, [call](const AllFacts& gathered) {
    constexpr std::uint64_t bytes_of_a_log = 512;
    call->answer(
        {.records = gathered->size(), .bytes = gathered->size() * bytes_of_a_log},
        [gathered, words = &vocabulary_of(call->request())] { return json_of_logs(*gathered, *words); });
  });
}

void answer_with_log(const TopicCall::Ptr& call, const std::string& name) {
  const state::Topic* log = call->find_or_refuse(name);
  if (log == nullptr) return;
  gather_facts(call, {log},
               [call, configs = configs_as_set(log->configs, log->retain_ms)](const AllFacts& gathered) {
                 call->answer(json_of_log(gathered->front(), configs, call->request()));
               });
}

// Returns the name in the path, or answers why the token hears nothing of that log, not even whether it is there.
std::optional<std::string> usable_log(const TopicCall::Ptr& call) {
  const auto name = log_in_path(call->request());
  if (!name) return call->refuse(name.error()), std::nullopt;
  if (service::may_use_log(call->grant(), *name)) return *name;
  call->refuse(*service::refuse(call->grant(), service::OfTopic{access::Right::read, *name}));
  return std::nullopt;
}

// A field that names its default changes nothing, whereas a config has to read back as it was set.
bool is_as_wanted(const state::Topic& log, const TopicChange& change) {
  const std::string edited = edit_configs(log.configs, change.config_edits);
  return change.parts.value_or(log.parts.size()) == log.parts.size() &&
         change.retain_ms.value_or(log.retain_ms) == log.retain_ms &&
         (edited == log.configs || (!change.names_configs && policy_of(edited) == log.policy));
}

// To make a log takes fewer rights than to change one (LG8), and a request that changes nothing may be repeated with these.
void apply_settings(const TopicCall::Ptr& call, TopicChange change) {
  const state::Topic* log = call->logs().find(change.log);
  if (log != nullptr && is_as_wanted(*log, change)) return answer_with_log(call, change.log);
  change.action = log == nullptr ? ChangeTopicRequest::Action::make : ChangeTopicRequest::Action::set;
  change.id = log == nullptr ? no_log_id : log->id;
  const auto show =
      call->then([name = change.log](const TopicCall::Ptr& same) { answer_with_log(same, name); });
  call->change(change, [call, change, show](const auto& answer) {
    if (answer || answer.error().code != ErrorCode::log_exists) return show(answer);
    // Somebody else has made the log meanwhile.
    call->confirm([change](const TopicCall::Ptr& same) { apply_settings(same, change); });
  });
}

void begin_to_list_logs(const TopicCall::Ptr& call) { call->confirm(answer_with_logs); }

void begin_to_show_log(const TopicCall::Ptr& call) {
  const auto name = usable_log(call);
  if (name) call->confirm([name = *name](const TopicCall::Ptr& same) { answer_with_log(same, name); });
}

void begin_to_put_log(const TopicCall::Ptr& call) {
  const auto name = usable_log(call);
  if (!name) return;
  auto change = read_log_settings(call->request().body());
  if (!change) return call->refuse(change.error());
  change->log = *name;
  call->confirm([change = *change](const TopicCall::Ptr& same) { apply_settings(same, change); });
}

// The action is `remove` for the topic, or `trim` for all of its messages.
void begin_to_delete(ChangeTopicRequest::Action action, const TopicCall::Ptr& call) {
  const auto name = log_in_path(call->request());
  if (!name) return call->refuse(name.error());
  if (const auto why = service::refuse(call->grant(), service::OfTopic{access::Right::manage, *name}))
    return call->refuse(*why);
  call->confirm([action, name = *name](const TopicCall::Ptr& same) {
    const state::Topic* log = same->find_or_refuse(name);
    if (log == nullptr) return;
    ChangeTopicRequest change{action, name, log->id};
    if (action == ChangeTopicRequest::Action::trim) {
      // As with Kafka's DeleteRecords, the only value of a key is protected.
      if (!log->policy.deletes)
        return same->refuse(refuse(409, ErrorCode::refused,
                                   "the topic " + name + " keeps the last message of each key",
                                   "set its cleanup to compact,delete first"));
      for (const PartitionId partition : log->parts) change.firsts.push_back(same->logs().find(partition)->next);
    }
    same->change(change, same->then([](const TopicCall::Ptr& done) { done->answer("{}\n"); }));
  });
}

}  // namespace

asio::awaitable<Response> list_logs(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_list_logs);
}

asio::awaitable<Response> show_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_show_log);
}

asio::awaitable<Response> put_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_put_log);
}

asio::awaitable<Response> remove_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange,
                        std::bind_front(begin_to_delete, ChangeTopicRequest::Action::remove));
}

asio::awaitable<Response> empty_topic(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange,
                        std::bind_front(begin_to_delete, ChangeTopicRequest::Action::trim));
}

}  // namespace bellwether::http
