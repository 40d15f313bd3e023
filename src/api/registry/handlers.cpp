#include "api/registry/handlers.hpp"

#include <utility>
#include <variant>

#include "api/registry/deletion_rules.hpp"
#include "api/registry/permissions.hpp"
#include "api/registry/responses.hpp"
#include "api/registry/setting_rules.hpp"

namespace bellwether::registry {
namespace {

Task task_of(Call call, Checked<Step> (*decide)(const View&, const Call&)) {
  return [asked = std::move(call), decide](const Job& job) { return decide(job.view, asked); };
}

// kafkajs sets a new subject's level after registering, so a producer may ask for the level that applies (SR14).
Checked<Step> change_config(const View& view, const Call& call) {
  const auto change = read_config_request(call.body.text());
  if (!change) return std::unexpected(change.error());
  const auto allowed = check_permission(call.grant, Action::manage, call.subject);
  if (allowed) return set_config(view, call.subject, *change, call.store_bytes_max);
  if (!applies_already(view, call.subject, *change)) {
    Rejection refused = allowed.error();
    refused.message += ". A producer needs no further permission if it asks for the present config, " +
                       json_of_config(view.config(call.subject), "compatibility");
    return std::unexpected(std::move(refused));
  }
  return Step{.response = json_of_config(*change, "compatibility")};
}

Checked<Step> change_mode(const View& view, const Call& call) {
  const auto mode = read_mode_request(call.body.text());
  if (!mode) return std::unexpected(mode.error());
  return set_mode(view, call.subject, *mode, call.parameters.force, call.store_bytes_max);
}

}  // namespace

// Only the latest copy of the store can say that a GUID is unknown (SR5).
Task guid_task(Call call) {
  return [asked = std::move(call)](const Job& job) mutable -> Checked<Step> {
    const auto id = job.guids.find(job.view, asked.guid);
    if (!id)
      return job.is_latest ? no_such_guid(text_of(asked.guid)) : Checked<Step>(Step{.needs_latest = true});
    asked.id = *id;
    return show_id({asked, job.view, &job.schemas}).transform([](std::string body) {
      return Step{.response = std::move(body)};
    });
  };
}

// The id is the one that Kafka's clients see.
std::string describe_cluster(service::Service& service) {
  return R"({"scope":{"path":[],"clusters":{"kafka-cluster":)" +
         json_of_string(std::get<StatusAnswer>(service.status()).cluster) +
         R"(,"schema-registry-cluster":"schema-registry"}}})";
}

std::string describe_release(service::Service& /*service*/) {
  return R"({"version":")" BELLWETHER_VERSION R"(","commitId":"unknown"})";
}

Task version_deletion_task(Call call) {
  return task_of(std::move(call), [](const View& view, const Call& asked) {
    return delete_version(view, asked.subject, asked.version, asked.parameters.permanent);
  });
}

Task subject_deletion_task(Call call) {
  if (call.parameters.permanent) return subject_removal(std::move(call.subject));
  return task_of(std::move(call), [](const View& view, const Call& asked) {
    return soft_delete_subject(view, asked.subject);
  });
}

Task unused_ids_task(Call call) {
  if (call.parameters.unused) return removal_of_unused_ids();
  return [](const Job&) -> Checked<Step> {
    return reject(Code::bad_request, "this call needs unused=true, and frees the ids that no version has");
  };
}

Checked<std::string> query_config(const Query& query) {
  return show_config(query.view, query.call.subject, query.call.parameters.default_to_global);
}

Task config_change_task(Call call) { return task_of(std::move(call), change_config); }

Task config_deletion_task(Call call) {
  return task_of(std::move(call),
                 [](const View& view, const Call& asked) { return delete_config(view, asked.subject); });
}

Checked<std::string> query_mode(const Query& query) {
  return show_mode(query.view, query.call.subject, query.call.parameters.default_to_global);
}

Task mode_change_task(Call call) { return task_of(std::move(call), change_mode); }

Task mode_deletion_task(Call call) {
  return task_of(std::move(call),
                 [](const View& view, const Call& asked) { return delete_mode(view, asked.subject); });
}

}  // namespace bellwether::registry
