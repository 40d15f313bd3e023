// CreateTopics, DeleteTopics, CreatePartitions and DeleteRecords (api/kafka/admin_calls.hpp). Every member has every part, so a replication
// factor and the members that a request chooses for a part are taken, and have no effect.
#include <algorithm>
#include <map>

#include "api/kafka/admin_calls.hpp"
#include "api/kafka/admin_settings.hpp"
#include "api/kafka/cluster_view.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {
namespace {

using LogAction = ChangeLogRequest::Action;

template <typename Result, int throttle_from>
struct TopicsAnswer {
  std::vector<Result> results;
  void fields(Wire& io) {
    if (io.from(throttle_from)) io.constant(std::int32_t{0});
    io.field(results);
  }
};

// The leader checks the limits again. They are checked here for Kafka's code, and for a request that only validates.
std::optional<Verdict> refuse_parts(const state::Logs& logs, std::size_t parts_before, std::int64_t parts) {
  namespace of_logs = bellwether::limits;
  if (parts < 1 || static_cast<std::size_t>(parts) > of_logs::log_parts_max)
    return Verdict{Code::invalid_partitions,
                   "a log has 1 to " + std::to_string(of_logs::log_parts_max) + " parts"};
  if (static_cast<std::size_t>(parts) <= parts_before) {
    return Verdict{Code::invalid_partitions,
                   "the log has " + std::to_string(parts_before) + " parts already, and can only get more"};
  }
  if (logs.has_room_for(parts_before == 0 ? 1 : 0, static_cast<std::size_t>(parts) - parts_before))
    return std::nullopt;
  return Verdict{Code::policy_violation, "a cluster has at most " + std::to_string(of_logs::logs_max) +
                                             " logs and " + std::to_string(of_logs::parts_max) +
                                             " parts; remove some logs"};
}

// Keeps only the first entry of each topic, and marks it if there were more. As with Kafka, such a topic gets one result and is not
// changed, because the entries may contradict each other.
template <typename Topic>
void merge_duplicates(std::vector<Topic>& topics) {
  std::map<decltype(topics.front().identity()), std::size_t> places;
  std::vector<Topic> distinct;
  for (Topic& topic : topics) {
    const auto [place, is_new] = places.try_emplace(topic.identity(), distinct.size());
    if (is_new) distinct.push_back(std::move(topic));
    distinct[place->second].is_duplicate = !is_new;
  }
  topics = std::move(distinct);
}

Verdict named_twice() { return {Code::invalid_request, "the request names this topic more than once"}; }

// ---- CreateTopics

struct CreatedSetting {
  ShownSetting setting;
  void fields(Wire& io) {
    io.field(setting.name);
    io.field(setting.value);
    io.constant(false);  // is read-only
    io.constant(setting.source());
    io.constant(false);  // is sensitive
  }
};

struct CreatedTopic {
  std::string_view name;
  Verdict verdict;
  Uuid id = {};
  std::int32_t parts = -1;
  std::int16_t copies = -1;
  std::vector<CreatedSetting> settings = {};

  void fields(Wire& io) {
    io.field(name);
    if (io.from(7)) io.field(id);
    io.field(verdict.code);
    if (io.from(1)) io.field(verdict.why);
    if (io.upto(4)) return;
    io.field(parts);
    io.field(copies);
    io.field(settings);
  }
};

struct TopicToCreate {
  struct Placement {
    std::vector<std::int32_t> members;
    void fields(Wire& io) {
      io.constant(std::int32_t{0});  // the part
      io.field(members);
    }
  };
  std::string_view name;
  // -1 leaves the number to the placements, or to the default.
  std::int32_t parts = -1;
  std::vector<Placement> placements;
  std::vector<WantedSetting> settings;
  std::uint64_t retain_ms = 0;
  bool is_duplicate = false;

  std::string_view identity() const { return name; }

  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
    io.constant(std::int16_t{0});  // replication factor
    io.field(placements);
    io.field(settings);
  }

  Plan plan(const Call& call) {
    if (is_duplicate) return named_twice();
    if (!is_log_name(name)) return Verdict{Code::invalid_topic_exception, std::string(log_name_rule)};
    ChangeLogRequest change{.action = LogAction::make, .log = std::string(name)};
    if (const auto refusal = service::refuse_change(call.grant(), change)) return verdict_of(*refusal);
    const state::Logs& logs = call.service().logs()->logs();
    if (logs.find(name) != nullptr)
      return Verdict{Code::topic_already_exists, "the log " + change.log + " exists already"};
    if (parts == -1)
      parts = static_cast<std::int32_t>(placements.empty() ? call.service().logs()->default_parts()
                                                           : placements.size());
    if (auto refusal = refuse_parts(logs, 0, parts)) return *std::move(refusal);
    const auto retention = retention_after_all(settings, 0);
    if (!retention) return retention.error();
    retain_ms = *retention;
    change.parts = static_cast<std::uint32_t>(parts);
    change.retain_ms = retain_ms;
    return change;
  }

  CreatedTopic result(const Call& call, Verdict verdict) const {
    CreatedTopic created{name, std::move(verdict)};
    if (created.verdict.code != Code::none) return created;
    if (const state::NamedLog* log = call.service().logs()->logs().find(name)) created.id = uuid_of(log->id);
    const ClusterSize size = size_of_cluster(call.service());
    created.parts = parts;
    created.copies = static_cast<std::int16_t>(size.members);
    for (ShownSetting& setting : settings_of_log(retain_ms, size))
      created.settings.push_back({std::move(setting)});
    return created;
  }
};

struct CreateTopicsRequest {
  std::vector<TopicToCreate> items;
  bool only_validates = false;
  void fields(Wire& io) {
    io.field(items);
    io.limit_logs(items.size());
    if (io.problem().empty()) merge_duplicates(items);
    io.constant(std::int32_t{0});  // timeout
    if (io.from(1)) io.field(only_validates);
  }
};

// ---- DeleteTopics

struct DeletedTopic {
  std::optional<std::string> name;
  Uuid id = {};
  Verdict verdict;
  void fields(Wire& io) {
    io.field(name);
    if (io.from(6)) io.field(id);
    io.field(verdict.code);
    if (io.from(5)) io.field(verdict.why);
  }
};

struct TopicToDelete {
  // A topic without a name is meant by its id.
  std::optional<std::string> name;
  Uuid id = {};
  bool is_duplicate = false;

  std::pair<std::optional<std::string>, Uuid> identity() const { return {name, name ? Uuid() : id}; }

  void fields(Wire& io) {
    io.field(name);
    io.field(id);
  }

  Plan plan(const Call& call) {
    if (is_duplicate) return named_twice();
    if (name && id != Uuid())
      return Verdict{Code::invalid_request, "name a topic either by its name or by its id"};
    if (const auto refusal = service::refuse(call.grant(), access::Right::operate))
      return verdict_of(*refusal);
    if (!name) {
      const state::NamedLog* log = call.service().logs()->logs().find(log_id_of(id));
      if (log == nullptr) return Verdict{Code::unknown_topic_id, "no log has this id"};
      name = log->name;
    }
    const auto log = log_to_change(call, *name);
    if (!log) return log.error();
    if ((*log)->id == messages_log) return messages_is_fixed();
    id = uuid_of((*log)->id);
    return ChangeLogRequest{.action = LogAction::remove, .log = *name, .id = (*log)->id};
  }

  DeletedTopic result(const Call&, Verdict verdict) { return {std::move(name), id, std::move(verdict)}; }
};

struct DeleteTopicsRequest {
  static constexpr bool only_validates = false;
  std::vector<TopicToDelete> items;
  void fields(Wire& io) {
    if (io.from(6)) {
      io.field(items);
    } else {
      std::vector<std::string> names;
      io.field(names);
      for (std::string& name : names) items.push_back({std::move(name)});
    }
    io.limit_logs(items.size());
    if (io.problem().empty()) merge_duplicates(items);
    io.constant(std::int32_t{0});  // timeout
  }
};

// ---- CreatePartitions

struct WidenedTopic {
  std::string_view name;
  Verdict verdict;
  void fields(Wire& io) {
    io.field(name);
    io.field(verdict.code);
    io.field(verdict.why);
  }
};

struct TopicToWiden {
  struct Placement {
    std::vector<std::int32_t> members;
    void fields(Wire& io) { io.field(members); }
  };
  std::string_view name;
  std::int32_t parts = 0;
  bool is_duplicate = false;

  std::string_view identity() const { return name; }

  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
    io.constant(std::vector<Placement>());
  }

  Plan plan(const Call& call) const {
    if (is_duplicate) return named_twice();
    const auto found = log_to_change(call, name);
    if (!found) return found.error();
    const state::NamedLog& log = **found;
    if (log.id == messages_log) return messages_is_fixed();
    if (auto refusal = refuse_parts(call.service().logs()->logs(), log.parts.size(), parts))
      return *std::move(refusal);
    return ChangeLogRequest{
        .action = LogAction::set, .log = log.name, .id = log.id, .parts = static_cast<std::uint32_t>(parts)};
  }

  WidenedTopic result(const Call&, Verdict verdict) const { return {name, std::move(verdict)}; }
};

struct CreatePartitionsRequest {
  std::vector<TopicToWiden> items;
  bool only_validates = false;
  void fields(Wire& io) {
    io.field(items);
    io.limit_logs(items.size());
    if (io.problem().empty()) merge_duplicates(items);
    io.constant(std::int32_t{0});  // timeout
    io.field(only_validates);
  }
};

// ---- DeleteRecords

struct TrimmedPart {
  std::int32_t number = 0;
  std::int64_t first = -1;
  Code error = Code::none;
  void fields(Wire& io) {
    io.field(number);
    io.field(first);
    io.field(error);
  }
};

struct TrimmedTopic {
  std::string_view name;
  std::vector<TrimmedPart> parts = {};
  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
  }
};

struct TopicToTrim {
  struct Part {
    std::int32_t number = 0;
    // -1 stands for the end of the part.
    std::int64_t before = 0;
    Code error = Code::none;
    PartId id{};
    void fields(Wire& io) {
      io.field(number);
      io.field(before);
    }
  };
  std::string_view name;
  std::vector<Part> parts;

  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
  }

  Plan plan(const Call& call) {
    const auto found = log_to_change(call, name);
    if (!found) return found.error();
    const state::NamedLog& log = **found;
    if (log.id == messages_log) return messages_is_fixed();
    if (parts.size() > bellwether::limits::log_parts_max) return Verdict{Code::invalid_request};
    ChangeLogRequest change{.action = LogAction::trim, .log = log.name, .id = log.id};
    change.firsts.resize(log.parts.size());
    bool moves_any = false;
    for (Part& part : parts) {
      const auto number = static_cast<std::size_t>(part.number);
      if (number >= log.parts.size()) {
        part.error = Code::unknown_topic_or_partition;
        continue;
      }
      part.id = log.parts[number];
      const state::Part& stored = *call.service().logs()->logs().find(part.id);
      const Offset first = part.before == -1 ? stored.next : static_cast<Offset>(part.before);
      if (first > stored.next) {
        part.error = Code::offset_out_of_range;
      } else if (first > stored.first) {
        change.firsts[number] = std::max(change.firsts[number], first);
        moves_any = true;
      }
    }
    return moves_any ? Plan(std::move(change)) : Verdict();
  }

  TrimmedTopic result(const Call& call, const Verdict& verdict) const {
    // Clients send this call to the leader of a part, and not to the controller.
    const Code of_log = verdict.code == Code::not_controller ? Code::not_leader_or_follower : verdict.code;
    TrimmedTopic trimmed{name};
    trimmed.parts.reserve(parts.size());
    for (const Part& part : parts) {
      TrimmedPart& told = trimmed.parts.emplace_back();
      told.number = part.number;
      told.error = part.error == Code::none ? of_log : part.error;
      if (told.error != Code::none) continue;
      const auto span = call.service().parts()->span(part.id, call.grant());
      if (span) told.first = static_cast<std::int64_t>(span->first);
      if (!span) told.error = Code::unknown_topic_or_partition;
    }
    return trimmed;
  }
};

struct DeleteRecordsRequest {
  static constexpr bool only_validates = false;
  std::vector<TopicToTrim> items;
  void fields(Wire& io) {
    io.field(items);
    io.limit_logs(items.size());
    io.constant(std::int32_t{0});  // timeout
  }
};

}  // namespace

void add_topic_calls(Calls& calls, const asio::any_io_executor& executor) {
  add_series<CreateTopicsRequest, TopicsAnswer<CreatedTopic, 2>>(
      calls, executor, {.key = 19, .name = "CreateTopics", .last = 7, .flexible_from = 5});
  add_series<DeleteTopicsRequest, TopicsAnswer<DeletedTopic, 1>>(
      calls, executor, {.key = 20, .name = "DeleteTopics", .last = 6, .flexible_from = 4});
  add_series<CreatePartitionsRequest, TopicsAnswer<WidenedTopic, 0>>(
      calls, executor, {.key = 37, .name = "CreatePartitions", .last = 3, .flexible_from = 2});
  add_series<DeleteRecordsRequest, TopicsAnswer<TrimmedTopic, 0>>(
      calls, executor, {.key = 21, .name = "DeleteRecords", .last = 2, .flexible_from = 2});
}

}  // namespace bellwether::kafka
