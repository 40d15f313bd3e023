#include "api/kafka/admin/admin_group_configs.hpp"

#include <algorithm>
#include <set>

#include "api/kafka/groups/group_apis.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"
#include "service/audit.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

using LatestGroups = std::expected<state::ConsumerGroups, ErrorAnswer>;

ApiError group_error_of(const ErrorAnswer& error) {
  ApiError translated = api_error_of(error);
  if (error.code == ErrorCode::refused) translated.error_code = Code::group_authorization_failed;
  return translated;
}

void read_latest_groups(const ContextPtr& context, const service::Need& need,
                        std::function<void(const LatestGroups&)> done) {
  context->service().store()->ask(
      service::StoreService::Freshness::latest, context->grant(), need, &service::StoreService::glance,
      [](const state::Store& store) { return store.readers(); }, std::move(done), context->requester());
}

// Returns a plan that calls `use` with the group's configs. `right` is `monitor` to show them, or `view` to change them.
Plan with_group_configs(std::string_view group_id, access::Right right,
                        std::function<void(const AdminStep&, std::string_view)> use) {
  if (!command::is_group_name(group_id))
    return ApiError{Code::invalid_request, "the name of a group has 1 to 255 bytes"};
  const bool is_change = right == access::Right::view;
  const service::Need need = is_change ? service::Need(service::OfGroup{group_id}) : right;
  return [group_id, need, may = is_change ? may_use_group : may_see_group,
          use = std::move(use)](const AdminStep& step) {
    read_latest_groups(step.context, need, [group_id, may, use, step](const LatestGroups& groups) {
      if (!groups) return step.finish(group_error_of(groups.error()));
      if (!may(step.context->grant(), groups->find(group_id), step.context->service().logs()->logs()))
        return step.finish(
            {Code::group_authorization_failed, "the group reads a topic that the token may not read"});
      use(step, groups->configs_of(group_id));
    });
  };
}

// Returns the configs after the request's edits.
std::expected<std::string, ApiError> edit_group_configs(std::string configs,
                                                        std::span<const AlterableConfig> edits) {
  const auto refuse = [](Code code, std::string why) {
    return std::unexpected(ApiError{code, std::move(why)});
  };
  std::set<std::string_view> named;
  for (const auto& [name, operation, operand] : edits) {
    if (!named.insert(name).second) return refuse(Code::invalid_request, "the request names a config twice");
    const ConfigDefinition* definition = find_group_definition(name);
    if (operation == AlterableConfig::reset) {
      if (definition != nullptr) configs = edit_configs(configs, config_edit(name, std::nullopt));
      continue;
    }
    if (!operand || operation < AlterableConfig::set || operation > AlterableConfig::subtract)
      return refuse(Code::invalid_request, "a config has no value, or an unknown operation");
    const auto value =
        definition == nullptr ? std::string() : value_after({name, operation, operand}, *definition, configs);
    if (!value) return std::unexpected(value.error());
    const auto line = group_config_edit(name, *value);
    if (!line) return refuse(Code::invalid_config, line.error());
    configs = edit_configs(configs, *line);
  }
  return configs;
}

void change_group_configs(const AdminStep& step, std::string_view group_id, std::string_view before,
                          std::string_view after) {
  std::string edits;
  for (const ConfigDefinition& definition : group_config_definitions()) {
    const auto value = find_config(after, definition.name);
    if (value != find_config(before, definition.name)) edits += config_edit(definition.name, value);
  }
  const RequestContext& context = *step.context;
  if (const auto refusal = service::refuse_group_configs(context.grant(), before, edits))
    return step.finish(group_error_of(*refusal));
  if (step.validate_only || edits.empty()) return step.finish({});
  const command::ConfigureGroup change{group_id, edits};
  context.service().store()->run(
      change, context.grant(), [step, what = service::describe(change)](const auto& outcome) {
        step.context->audit(service::audit_of(what, outcome));
        if (!outcome) return step.finish(group_error_of(outcome.error()));
        step.finish(
            outcome->failures.empty()
                ? ApiError()
                : ApiError{Code::policy_violation, "groups with members have reached the limit for groups"});
      });
}

// ---- ListConfigResources

struct ListConfigResourcesRequest {
  // An empty list requests all types. Version 0 lists only subscriptions to client metrics, of which there are none.
  std::vector<std::int8_t> resource_types;

  void fields(Wire& io) {
    if (io.from(1)) io.field(resource_types);
  }
  bool wants(std::int8_t type) const {
    return resource_types.empty() || std::ranges::count(resource_types, type) > 0;
  }
};

struct ListConfigResourcesResponse {
  struct ConfigResource {
    std::string resource_name;
    std::int8_t resource_type = 0;

    void fields(Wire& io) {
      io.field(resource_name);
      io.field(resource_type);
    }
  };
  Code error_code = Code::none;
  std::vector<ConfigResource> config_resources = {};

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(config_resources);
  }
};

void list_config_resources(const ContextPtr& context, const ListConfigResourcesRequest& request) {
  if (context->version().number == 0) return context->respond(ListConfigResourcesResponse());
  read_latest_groups(context, access::Right::token, [context, request](const LatestGroups& groups) {
    if (!groups) return context->disconnect();
    auto list = [request, stored = *groups, brokers = view_of(*context).brokers, grant = context->grant(),
                 version = context->version()](const state::Topics& topics) {
      ListConfigResourcesResponse response;
      auto& listed = response.config_resources;
      if (request.wants(group_resource) && !service::refuse(grant, access::Right::monitor)) {
        stored.visit_rows([&](const state::ConsumerGroup& group) {
          if (!group.configs().empty() && may_see_group(grant, &group, topics))
            listed.push_back({group.name(), group_resource});
        });
      }
      for (const Broker& broker : brokers) {
        if (request.wants(broker_resource))
          listed.push_back({std::to_string(broker.node_id), broker_resource});
      }
      const bool wants_topics = request.wants(topic_resource);
      for (const auto& [name, topic] : topics.all()) {
        if (wants_topics && service::may_use_log(grant, name)) listed.push_back({name, topic_resource});
      }
      return encode(response, version);
    };
    const state::Topics& topics = context->service().logs()->logs();
    respond_from_topics(context, topics,
                        {.records = groups->size() + groups->offset_count() + topics.all().size()},
                        std::move(list));
  });
}

}  // namespace

Plan plan_group_description(std::string_view group_id, std::vector<ConfigEntry>& found) {
  return with_group_configs(
      group_id, access::Right::monitor, [&found](const AdminStep& step, std::string_view configs) {
        for (const ConfigDefinition& definition : group_config_definitions()) {
          const auto value = find_config(configs, definition.name);
          found.push_back({definition.name, definition.type,
                           std::string(value.value_or(definition.default_value.value_or(""))), !value,
                           definition.documentation, ConfigEntry::group_source});
        }
        step.finish({});
      });
}

Plan plan_group_change(std::string_view group_id, std::span<const AlterableConfig> configs,
                       bool replaces_all) {
  if (configs.size() > limits::topic_configs_max)
    return ApiError{Code::invalid_config, "the request has more configs for one group than Kafka knows"};
  return with_group_configs(
      group_id, access::Right::view,
      [group_id, edits = std::vector(configs.begin(), configs.end()), replaces_all](const AdminStep& step,
                                                                                    std::string_view before) {
        const auto after = edit_group_configs(std::string(replaces_all ? "" : before), edits);
        after ? change_group_configs(step, group_id, before, *after) : step.finish(after.error());
      });
}

void add_list_config_resources(ApiTable& apis) {
  apis.add<ListConfigResourcesRequest>(
      {.api_key = 74, .name = "ListConfigResources", .max_version = 1, .flexible_from = 0},
      list_config_resources);
}

}  // namespace bellwether::kafka
