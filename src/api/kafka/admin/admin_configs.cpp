// Handles DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.
#include <algorithm>

#include "api/kafka/admin/admin_group_configs.hpp"
#include "api/kafka/admin/config_entries.hpp"
#include "api/kafka/handlers.hpp"
#include "protocol/timer_topics.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

ApiError unknown_resource() {
  return {Code::invalid_request, "only topics, groups and brokers have settings here"};
}

struct Resource {
  std::int8_t resource_type = 0;
  std::string_view resource_name;
};

struct ResourceResult {
  ApiError error;
  Resource resource;
  void fields(Wire& io) {
    io.field(error.error_code);
    io.field(error.error_message);
    io.field(resource.resource_type);
    io.field(resource.resource_name);
  }
};

// ---- DescribeConfigs

// Brokers have no defaults for topics that could be changed, so a config is its own only synonym.
struct DescribeConfigsSynonym {
  ConfigEntry* config = nullptr;
  void fields(Wire& io) {
    io.field(config->name);
    io.field(config->value);
    io.constant(config->config_source());
  }
};

struct DescribeConfigsResourceResult {
  ConfigEntry config;
  bool read_only = false;
  bool has_synonym = false;
  void fields(Wire& io) {
    io.field(config.name);
    io.field(config.value);
    io.field(read_only);
    if (io.upto(0)) io.field(config.is_default);
    if (io.from(1)) io.constant(config.config_source());
    io.constant(false);  // is_sensitive
    if (io.from(1)) io.constant(std::vector<DescribeConfigsSynonym>(has_synonym ? 1 : 0, {&config}));
    if (io.upto(2)) return;
    io.constant(static_cast<std::int8_t>(config.config_type));
    io.field(config.documentation);
  }
};

struct DescribeConfigsResult {
  ResourceResult head;
  std::vector<DescribeConfigsResourceResult> configs = {};
  void fields(Wire& io) {
    head.fields(io);
    io.field(configs);
  }
};

struct DescribeConfigsResource {
  Resource resource;
  // An empty list requests all configs.
  std::vector<std::string_view> configuration_keys;
  bool include_synonyms = false;
  bool include_documentation = false;
  std::vector<ConfigEntry> found;

  void fields(Wire& io) {
    io.field(resource.resource_type);
    io.field(resource.resource_name);
    io.field(configuration_keys);
    std::ranges::sort(configuration_keys);
  }

  Plan plan(const RequestContext& context) {
    if (resource.resource_type == group_resource)
      return plan_group_description(resource.resource_name, found);
    if (resource.resource_type == broker_resource) {
      // An empty name requests the dynamic cluster-wide defaults, of which there are none.
      if (!resource.resource_name.empty())
        found = broker_configs(size_of_cluster(context.service()),
                               context.service().logs()->default_partitions());
      return ApiError();
    }
    if (resource.resource_type != topic_resource) return unknown_resource();
    if (!is_log_name(resource.resource_name)) return invalid_topic_name();
    if (!service::may_use_log(context.grant(), resource.resource_name))
      return api_error_of(*service::refuse(context.grant(),
                                           service::OfTopic{access::Right::monitor, resource.resource_name}));
    const service::TopicService& topics = *context.service().logs();
    const state::Topic* topic = topics.logs().find(resource.resource_name);
    if (topic == nullptr) return api_error_of(topics.no_such_topic(resource.resource_name, context.grant()));
    found = topic_configs(topic->retain_ms, topic->configs, size_of_cluster(context.service()),
                          topics.node_retention());
    return ApiError();
  }

  DescribeConfigsResult result(const RequestContext&, ApiError error) {
    DescribeConfigsResult described{{std::move(error), resource}};
    for (ConfigEntry& config : std::exchange(found, {})) {
      if (!include_documentation) config.documentation.reset();
      // MirrorMaker copies no read-only config. Its copy of a timer would otherwise fire again (TM8).
      const bool is_read_only = resource.resource_type == broker_resource || config.name == timers_config;
      if (configuration_keys.empty() || std::ranges::binary_search(configuration_keys, config.name))
        described.configs.push_back({std::move(config), is_read_only, include_synonyms});
    }
    return described;
  }
};

struct DescribeConfigsRequest {
  static constexpr bool validate_only = true;
  std::vector<DescribeConfigsResource> resources;
  void fields(Wire& io) {
    io.field(resources);
    io.limit_topics(resources.size());
    bool include_synonyms = false;
    bool include_documentation = false;
    if (io.from(1)) io.field(include_synonyms);
    if (io.from(3)) io.field(include_documentation);
    for (DescribeConfigsResource& resource : resources) {
      resource.include_synonyms = include_synonyms;
      resource.include_documentation = include_documentation;
    }
  }
};
using DescribeConfigsResponse = ResultsResponse<DescribeConfigsResult>;

// ---- AlterConfigs and IncrementalAlterConfigs

struct IncrementalAlterableConfig : AlterableConfig {
  void fields(Wire& io) {
    io.field(name);
    io.field(config_operation);
    io.field(value);
  }
};

template <typename Config>
struct AlterConfigsResource {
  Resource resource;
  std::vector<Config> configs;

  void fields(Wire& io) {
    io.field(resource.resource_type);
    io.field(resource.resource_name);
    io.field(configs);
  }

  Plan plan(const RequestContext& context) const {
    if (resource.resource_type == group_resource)
      return plan_group_change(resource.resource_name,
                               std::vector<AlterableConfig>(configs.begin(), configs.end()),
                               std::is_same_v<Config, AlterableConfig>);
    if (resource.resource_type == broker_resource)
      return ApiError{Code::invalid_config, "a member takes its settings from its flags, when it starts"};
    if (resource.resource_type != topic_resource) return unknown_resource();
    const auto found = topic_to_change(context, resource.resource_name);
    if (!found) return found.error();
    const state::Topic& topic = **found;
    // AlterConfigs resets every config that the request does not name.
    ConfigChange after;
    if (std::is_same_v<Config, IncrementalAlterableConfig>) after = {topic.retain_ms, topic.configs};
    if (auto refusal = after.apply_all(configs)) return *std::move(refusal);
    ChangeTopicRequest change{.action = ChangeTopicRequest::Action::set,
                              .log = topic.name,
                              .id = topic.id,
                              .config_edits = after.edits_since(topic.configs)};
    if (after.retain_ms != topic.retain_ms) change.retain_ms = after.retain_ms;
    if (topic.id == messages_log && policy_of(after.configs).compacts) return default_topic_is_fixed();
    return change.retain_ms || !change.config_edits.empty() ? Plan(std::move(change)) : ApiError();
  }

  ResourceResult result(const RequestContext&, ApiError error) const { return {std::move(error), resource}; }
};

template <typename Config>
struct AlterRequest {
  std::vector<AlterConfigsResource<Config>> resources;
  bool validate_only = false;
  void fields(Wire& io) {
    io.field(resources);
    io.limit_topics(resources.size());
    io.field(validate_only);
  }
};
using AlterConfigsRequest = AlterRequest<AlterableConfig>;
using IncrementalAlterConfigsRequest = AlterRequest<IncrementalAlterableConfig>;
// IncrementalAlterConfigsResponse has the same fields.
using AlterConfigsResponse = ResultsResponse<ResourceResult>;

}  // namespace

void add_config_apis(ApiTable& apis) {
  add_list_config_resources(apis);
  add_admin_api<AlterConfigsResponse>(
      apis, &AlterConfigsRequest::resources,
      {.api_key = 33, .name = "AlterConfigs", .max_version = 2, .flexible_from = 2});
  add_admin_api<AlterConfigsResponse>(
      apis, &IncrementalAlterConfigsRequest::resources,
      {.api_key = 44, .name = "IncrementalAlterConfigs", .max_version = 1, .flexible_from = 1});
  add_admin_api<DescribeConfigsResponse>(
      apis, &DescribeConfigsRequest::resources,
      {.api_key = 32, .name = "DescribeConfigs", .max_version = 4, .flexible_from = 4});
}

}  // namespace bellwether::kafka
