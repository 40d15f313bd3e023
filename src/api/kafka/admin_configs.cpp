// DescribeConfigs, AlterConfigs and IncrementalAlterConfigs (api/kafka/admin_calls.hpp).
#include <algorithm>

#include "api/kafka/admin_calls.hpp"
#include "api/kafka/admin_settings.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {
namespace {

// These are Kafka's numbers for what has settings.
constexpr std::int8_t topic_resource = 2;
constexpr std::int8_t broker_resource = 4;

Verdict unknown_resource() { return {Code::invalid_request, "only topics and brokers have settings here"}; }

struct Resource {
  std::int8_t type = 0;
  std::string_view name;
};

struct ResourceResult {
  Verdict verdict;
  Resource resource;
  void fields(Wire& io) {
    io.field(verdict.code);
    io.field(verdict.why);
    io.field(resource.type);
    io.field(resource.name);
  }
};

template <typename Result>
struct ConfigsAnswer {
  std::vector<Result> results;
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle time
    io.field(results);
  }
};

// ---- DescribeConfigs

struct DescribedSetting {
  ShownSetting setting;
  bool is_read_only = false;
  void fields(Wire& io) {
    io.field(setting.name);
    io.field(setting.value);
    io.field(is_read_only);
    if (io.upto(0)) io.field(setting.is_default);
    if (io.from(1)) io.constant(setting.source());
    io.constant(false);                // is sensitive
    if (io.from(1)) io.empty_array();  // synonyms
    if (io.upto(2)) return;
    io.constant(static_cast<std::int8_t>(setting.type));
    io.constant(std::optional<std::string_view>());  // documentation
  }
};

struct DescribedResource {
  ResourceResult head;
  std::vector<DescribedSetting> settings = {};
  void fields(Wire& io) {
    head.fields(io);
    io.field(settings);
  }
};

struct ResourceToDescribe {
  Resource resource;
  // No names stand for all settings.
  std::vector<std::string_view> names;
  std::vector<ShownSetting> found;

  void fields(Wire& io) {
    io.field(resource.type);
    io.field(resource.name);
    io.field(names);
  }

  Plan plan(const Call& call) {
    if (resource.type == broker_resource) {
      // The empty name asks what was set for all brokers while they ran.
      if (!resource.name.empty())
        found = settings_of_member(size_of_cluster(call.service()), call.service().logs()->default_parts());
      return Verdict();
    }
    if (resource.type != topic_resource) return unknown_resource();
    if (!is_log_name(resource.name))
      return Verdict{Code::invalid_topic_exception, std::string(log_name_rule)};
    if (!service::may_use_log(call.grant(), resource.name))
      return verdict_of(*service::refuse(call.grant(), service::OfLog{access::Right::read, resource.name}));
    const service::LogService& logs = *call.service().logs();
    const state::NamedLog* log = logs.logs().find(resource.name);
    if (log == nullptr) return verdict_of(logs.no_such_log(resource.name, call.grant()));
    found = settings_of_log(log->retain_ms, size_of_cluster(call.service()));
    return Verdict();
  }

  DescribedResource result(const Call&, Verdict verdict) {
    DescribedResource described{{std::move(verdict), resource}};
    for (ShownSetting& setting : std::exchange(found, {})) {
      if (names.empty() || std::ranges::find(names, setting.name) != names.end())
        described.settings.push_back({std::move(setting), resource.type == broker_resource});
    }
    return described;
  }
};

struct DescribeConfigsRequest {
  static constexpr bool only_validates = true;
  std::vector<ResourceToDescribe> items;
  void fields(Wire& io) {
    io.field(items);
    io.limit_logs(items.size());
    if (io.from(1)) io.constant(false);  // with synonyms
    if (io.from(3)) io.constant(false);  // with documentation
  }
};

// ---- AlterConfigs and IncrementalAlterConfigs

struct SettingOperation : WantedSetting {
  void fields(Wire& io) {
    io.field(name);
    io.field(operation);
    io.field(value);
  }
};

template <typename Setting>
struct ResourceToAlter {
  Resource resource;
  std::vector<Setting> settings;

  void fields(Wire& io) {
    io.field(resource.type);
    io.field(resource.name);
    io.field(settings);
  }

  Plan plan(const Call& call) const {
    if (resource.type == broker_resource)
      return Verdict{Code::invalid_config, "a member takes its settings from its flags, when it starts"};
    if (resource.type != topic_resource) return unknown_resource();
    const auto found = log_to_change(call, resource.name);
    if (!found) return found.error();
    const state::NamedLog& log = **found;
    // AlterConfigs sets back whatever it does not name.
    const auto retain_ms =
        retention_after_all(settings, std::is_same_v<Setting, SettingOperation> ? log.retain_ms : 0);
    if (!retain_ms) return retain_ms.error();
    if (*retain_ms == log.retain_ms) return Verdict();
    if (log.id == messages_log) return messages_is_fixed();
    return ChangeLogRequest{
        .action = ChangeLogRequest::Action::set, .log = log.name, .id = log.id, .retain_ms = *retain_ms};
  }

  ResourceResult result(const Call&, Verdict verdict) const { return {std::move(verdict), resource}; }
};

template <typename Setting>
struct AlterRequest {
  std::vector<ResourceToAlter<Setting>> items;
  bool only_validates = false;
  void fields(Wire& io) {
    io.field(items);
    io.limit_logs(items.size());
    io.field(only_validates);
  }
};

}  // namespace

void add_config_calls(Calls& calls, const asio::any_io_executor& executor) {
  add_series<DescribeConfigsRequest, ConfigsAnswer<DescribedResource>>(
      calls, executor, {.key = 32, .name = "DescribeConfigs", .last = 4, .flexible_from = 4});
  add_series<AlterRequest<WantedSetting>, ConfigsAnswer<ResourceResult>>(
      calls, executor, {.key = 33, .name = "AlterConfigs", .last = 2, .flexible_from = 2});
  add_series<AlterRequest<SettingOperation>, ConfigsAnswer<ResourceResult>>(
      calls, executor, {.key = 44, .name = "IncrementalAlterConfigs", .last = 1, .flexible_from = 1});
}

}  // namespace bellwether::kafka
