#include "api/native/topics/topic_routes.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/native/topics/topic_bodies.hpp"
#include "api/native/topics/topic_call.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/timer_topics.hpp"

namespace bellwether::http {
namespace {

struct TopicFacts {
  std::string name;
  TopicId id = no_log_id;
  std::uint64_t retain_ms = 0;
  TopicPolicy policy;
  service::TopicUsage usage;
  std::vector<service::PartitionBounds> spans = {};
  // These two leave out the offsets that restores have skipped. The second also counts deleted messages.
  std::vector<std::uint64_t> messages_by_partition = {};
  std::uint64_t appended = 0;
  std::uint64_t messages = 0;
  // The count is that of offsets, some of which may be compacted, aborted or markers.
  bool is_upper_bound = false;
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> oldest_ms = {};
  bool has_timers = false;
  // Only the leader has this.
  std::optional<service::TimerStatus> timers = {};
};
using AllFacts = std::shared_ptr<std::vector<TopicFacts>>;

struct FactSearch {
  struct Partition {
    PartitionId id{};
    // This is the index of the partition's topic among the facts.
    std::size_t topic = 0;
  };
  // The facts of these topics are still to be gathered.
  std::deque<std::string> names;
  AllFacts facts = std::make_shared<std::vector<TopicFacts>>();
  // These partitions have messages, and are still to be searched.
  std::vector<Partition> partitions;
  std::function<void(const AllFacts&)> done;
};

// One step for 10,000 partitions would take too long (CA1). The round trip to a worker lets other requests run.
void continue_later(const TopicCall::Ptr& call, std::function<void()> step) {
  auto resume = [call, step = std::move(step)](bool) {
    call->resume();
    step();
  };
  call->service().workers().put_aside([] { return true; }, std::move(resume));
}

void find_oldest(const TopicCall::Ptr& call, const std::shared_ptr<FactSearch>& search) {
  constexpr std::size_t partitions_at_once_max = 256;
  const std::size_t first =
      search->partitions.size() - std::min(search->partitions.size(), partitions_at_once_max);
  std::vector<service::TimeLookup> asked;
  for (std::size_t at = first; at < search->partitions.size(); ++at)
    asked.push_back({search->partitions[at].id, 0});
  auto found = [call, search, first](const auto& times) {
    call->resume();
    if (!times) return call->refuse(times.error());
    for (std::size_t at = 0; at < times->size(); ++at) {
      auto& oldest_ms = (*search->facts)[search->partitions[first + at].topic].oldest_ms;
      if (const auto time_ms = (*times)[at].time_ms)
        oldest_ms = std::min(oldest_ms.value_or(*time_ms), *time_ms);
    }
    search->partitions.resize(first);
    if (first == 0) return search->done(search->facts);
    continue_later(call, [call, search] { find_oldest(call, search); });
  };
  call->service().logs()->find_times(std::move(asked), service::own_work, std::move(found));
}

// A topic that is deleted between two steps is left out.
void gather_next_facts(const TopicCall::Ptr& call, const std::shared_ptr<FactSearch>& search) {
  constexpr std::size_t partitions_per_step = 1'024;
  auto& topic_service = *call->service().logs();
  const std::vector<service::TimerStatus> timers = topic_service.timers();
  for (std::size_t partitions = 0; !search->names.empty(); search->names.pop_front()) {
    if (partitions >= partitions_per_step)
      return continue_later(call, [call, search] { gather_next_facts(call, search); });
    const state::Topic* topic = call->topics().find(search->names.front());
    if (topic == nullptr) continue;
    partitions += topic->partitions.size();
    TopicFacts facts{topic->name, topic->id, topic->retain_ms, topic->policy, topic_service.usage_of(*topic)};
    facts.has_timers = is_timer_topic(topic->name, topic->configs);
    const auto status = std::ranges::lower_bound(timers, topic->name, {}, &service::TimerStatus::topic);
    if (status != timers.end() && status->topic == topic->name) facts.timers = *status;
    for (const PartitionId id : topic->partitions) {
      const auto bounds = topic_service.span(id, service::own_work).value_or(service::PartitionBounds{});
      const state::Partition& stored = *call->topics().find(id);
      facts.spans.push_back({std::max(bounds.first, stored.first), bounds.end_offset});
      facts.messages_by_partition.push_back(stored.gaps.count(facts.spans.back().first, bounds.end_offset));
      facts.appended += stored.gaps.count(0, bounds.end_offset);
      if (bounds.first >= bounds.end_offset) continue;
      facts.messages += stored.gaps.count(bounds.first, bounds.end_offset);
      facts.is_upper_bound = facts.is_upper_bound || stored.uncommitted_tail > 0 ||
                             bounds.first < std::max(stored.copied_end(), stored.aborts_end);
      facts.bytes += stored.estimate_bytes_from(bounds.first);
      search->partitions.push_back({id, search->facts->size()});
    }
    search->facts->push_back(std::move(facts));
  }
  if (call->asks_for("brief")) return search->done(search->facts);
  find_oldest(call, search);
}

// The caller has chosen the topics by the token's permissions. A token that may only append to a topic sees these facts, too.
void gather_facts(const TopicCall::Ptr& call, std::deque<std::string> names,
                  std::function<void(const AllFacts&)> done) {
  const auto search = std::make_shared<FactSearch>();
  search->names = std::move(names);
  search->done = std::move(done);
  gather_next_facts(call, search);
}

void write_facts(JsonWriter& out, const TopicFacts& topic) {
  std::uint64_t next = 0;
  for (const service::PartitionBounds& bounds : topic.spans) next += bounds.end_offset;
  out.word("name", topic.name).number("id", number(topic.id)).number("partitions", topic.spans.size());
  out.number("messages", topic.messages).number("next", next).number("bytes", topic.bytes);
  out.raw("oldest", topic.oldest_ms ? '"' + rfc3339(*topic.oldest_ms) + '"' : "null");
  out.raw("retention_ms", topic.retain_ms > 0 ? std::to_string(topic.retain_ms) : "null");
  const TopicPolicy& policy = topic.policy;
  out.raw("retention_bytes", policy.retain_bytes ? std::to_string(*policy.retain_bytes) : "null");
  const char* compacting = policy.deletes ? "compact,delete" : "compact";
  out.word("cleanup", policy.compacts ? compacting : "delete");
  for (const PolicyDuration& duration : policy_durations)
    out.number(std::string(duration.field) + "_ms", policy.*duration.value_ms);
  out.number("live_bytes", topic.usage.live_bytes).number("disk_bytes", topic.usage.disk_bytes);
  if (topic.appended != next) out.number("appended", topic.appended);
  if (topic.is_upper_bound) out.flag("messages_is_upper_bound", true);
  if (topic.timers) {
    out.open_object("timers").number("pending", topic.timers->pending);
    out.number("overdue_ms", topic.timers->overdue_ms).close_object();
  } else if (topic.has_timers) {
    out.raw("timers", "null");
  }
}

std::string json_of_topics(const std::vector<TopicFacts>& topics) {
  JsonWriter out;
  out.open_object().open_list("topics");
  for (const TopicFacts& topic : topics) {
    write_facts(out.open_object(), topic);
    out.close_object();
  }
  return out.close_list().close_object().take_line();
}

std::string json_of_topic(const TopicFacts& topic, std::string_view configs, bool shows_defaults) {
  JsonWriter out;
  write_facts(out.open_object(), topic);
  out.open_object("configs");
  for (const auto& [name, value] : list_configs(configs)) {
    if (name == replication_factor_config || find_definition(name) != nullptr) out.text(name, value);
  }
  if (shows_defaults) {
    out.close_object().open_object("defaults");
    for (const ConfigDefinition& config : config_definitions()) {
      if (!config.default_value) continue;
      out.open_object(config.name).text("value", *config.default_value);
      out.text("effect", config.documentation).close_object();
    }
  }
  out.close_object().open_list("offsets");
  for (std::size_t partition = 0; partition < topic.spans.size(); ++partition) {
    const service::PartitionBounds& span = topic.spans[partition];
    const std::uint64_t messages = topic.messages_by_partition[partition];
    out.open_object().number("partition", partition).number("first", span.first);
    out.number("next", span.end_offset);
    if (span.first + messages < span.end_offset) out.number("messages", messages);
    out.close_object();
  }
  return out.close_list().close_object().take_line();
}

void answer_with_topics(const TopicCall::Ptr& call) {
  std::deque<std::string> usable;
  for (const auto& [name, topic] : call->topics().all()) {
    if (service::may_use_log(call->grant(), name)) usable.emplace_back(name);
  }
  gather_facts(call, std::move(usable), [call](const AllFacts& gathered) {
    constexpr std::uint64_t bytes_of_a_topic = 512;
    call->answer({.records = gathered->size(), .bytes = gathered->size() * bytes_of_a_topic},
                 [gathered] { return json_of_topics(*gathered); });
  });
}

void answer_with_topic(const TopicCall::Ptr& call, const std::string& name) {
  const state::Topic* topic = call->find_or_refuse(name);
  if (topic == nullptr) return;
  gather_facts(call, {topic->name},
               [call, configs = configs_as_set(topic->configs, topic->retain_ms)](const AllFacts& gathered) {
                 call->answer(json_of_topic(gathered->front(), configs, call->asks_for("defaults")));
               });
}

// Returns the name in the path. If the token may not use that topic, refuses the call without revealing whether the topic exists.
std::optional<std::string> usable_topic(const TopicCall::Ptr& call) {
  const auto name = log_in_path(call->request());
  if (!name) return call->refuse(name.error()), std::nullopt;
  if (service::may_use_log(call->grant(), *name)) return *name;
  call->refuse(*service::refuse(call->grant(), service::OfTopic{access::Right::monitor, *name}));
  return std::nullopt;
}

// A field that names its default changes nothing, whereas a config has to read back as it was set.
bool is_as_wanted(const state::Topic& topic, const TopicChange& change) {
  return change.parts.value_or(topic.partitions.size()) == topic.partitions.size() &&
         change.retain_ms.value_or(topic.retain_ms) == topic.retain_ms &&
         edit_configs(topic.configs, change.edits_by_name) == topic.configs &&
         policy_of(edit_configs(topic.configs, change.config_edits)) == topic.policy;
}

// Creating a topic needs fewer permissions than changing one (LG8), and they also suffice for a retry that changes nothing.
void apply_settings(const TopicCall::Ptr& call, TopicChange change) {
  const state::Topic* topic = call->topics().find(change.log);
  if (topic != nullptr && is_as_wanted(*topic, change)) return answer_with_topic(call, change.log);
  change.action = topic == nullptr ? ChangeTopicRequest::Action::make : ChangeTopicRequest::Action::set;
  change.id = topic == nullptr ? no_log_id : topic->id;
  const auto show =
      call->then([name = change.log](const TopicCall::Ptr& same) { answer_with_topic(same, name); });
  call->change(change, [call, change, show](const auto& answer) {
    if (answer || answer.error().code != ErrorCode::log_exists) return show(answer);
    // Another client has created the topic in the meantime.
    call->confirm([change](const TopicCall::Ptr& same) { apply_settings(same, change); });
  });
}

void begin_to_list_topics(const TopicCall::Ptr& call) { call->confirm(answer_with_topics); }

void begin_to_show_topic(const TopicCall::Ptr& call) {
  const auto name = usable_topic(call);
  if (name) call->confirm([name = *name](const TopicCall::Ptr& same) { answer_with_topic(same, name); });
}

void begin_to_put_topic(const TopicCall::Ptr& call) {
  const auto name = usable_topic(call);
  if (!name) return;
  auto change = read_topic_settings(call->request().body(), *name);
  if (!change) return call->refuse(change.error());
  call->confirm([change = *change](const TopicCall::Ptr& same) { apply_settings(same, change); });
}

// The action is `remove` for the topic, or `trim` for all of its messages.
void begin_to_delete(ChangeTopicRequest::Action action, const TopicCall::Ptr& call) {
  const auto name = log_in_path(call->request());
  if (!name) return call->refuse(name.error());
  if (const auto why = service::refuse(call->grant(), service::OfTopic{access::Right::manage, *name}))
    return call->refuse(*why);
  call->confirm([action, name = *name](const TopicCall::Ptr& same) {
    const state::Topic* topic = same->find_or_refuse(name);
    if (topic == nullptr) return;
    ChangeTopicRequest change{action, name, topic->id};
    if (action == ChangeTopicRequest::Action::trim) {
      // As with Kafka's DeleteRecords, the only value of a key is protected.
      if (!topic->policy.deletes)
        return same->refuse(refuse(409, ErrorCode::refused,
                                   "the topic " + name + " keeps the last message of each key",
                                   "set its cleanup to compact,delete first"));
      for (const PartitionId id : topic->partitions) change.firsts.push_back(same->topics().find(id)->next);
    }
    same->change(change, same->then([](const TopicCall::Ptr& done) { done->answer("{}\n"); }));
  });
}

}  // namespace

asio::awaitable<Response> list_logs(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_list_topics);
}

asio::awaitable<Response> show_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_show_topic);
}

asio::awaitable<Response> put_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_put_topic);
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
