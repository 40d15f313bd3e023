#include "agent/state_file.hpp"

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "settings/credentials.hpp"
#include "storage/directory/sealed_json.hpp"

namespace bellwether::agent {
namespace {

constexpr std::uint64_t state_format = 1;

nlohmann::json saved_instance(const catalog::Instance& instance) {
  std::vector<std::string> findings;
  findings.reserve(instance.states.size());
  for (const catalog::CheckState& state : instance.states)
    findings.push_back(to_base64(encoded(state.finding)));
  return {{"service", to_base64(encoded(instance.service))}, {"findings", findings}};
}

Result<catalog::Instance> restored_instance(const nlohmann::json& saved) {
  auto service = catalog::read_service(from_base64(saved.at("service").get<std::string>()).value_or(""));
  if (!service || service->checks.size() != saved.at("findings").size())
    return storage::damaged_json("a service is unreadable");
  catalog::Instance instance;
  instance.member = catalog::own_host_id;
  instance.service = *std::move(service);
  for (const nlohmann::json& text : saved.at("findings")) {
    auto finding = catalog::read_finding(from_base64(text.get<std::string>()).value_or(""));
    if (!finding) return storage::damaged_json("a status is unreadable");
    instance.states.push_back({.finding = *std::move(finding)});
  }
  return instance;
}

}  // namespace

std::string encode_state(const SavedState& state) {
  const Notes& notes = state.notes;
  nlohmann::json instances = nlohmann::json::array();
  for (const catalog::Instance& instance : state.instances) instances.push_back(saved_instance(instance));
  return storage::seal_json({{"seeds", notes.seeds},
                             {"members", notes.members},
                             {"datacenter", notes.datacenter},
                             {"session_ttl_min_ms", notes.session_ttl_min_ms},
                             {"address", notes.address},
                             {"from_files", notes.from_files},
                             {"announced_name", notes.announced_name},
                             {"former_names", notes.former_names},
                             {"has_rebooted", notes.has_rebooted},
                             {"boot_id", state.boot_id},
                             {"deadlines_ms", state.deadlines_ms},
                             {"instances", std::move(instances)}},
                            state_format);
}

Result<SavedState> decode_state(std::string_view text) try {
  const Result<nlohmann::json> fields = storage::open_sealed_json(text, state_format);
  if (!fields) return std::unexpected(fields.error());
  SavedState state;
  fields->at("seeds").get_to(state.notes.seeds);
  fields->at("members").get_to(state.notes.members);
  fields->at("datacenter").get_to(state.notes.datacenter);
  fields->at("session_ttl_min_ms").get_to(state.notes.session_ttl_min_ms);
  fields->at("address").get_to(state.notes.address);
  fields->at("from_files").get_to(state.notes.from_files);
  // The first release of the agent wrote none of these four fields, and ignores them.
  state.notes.announced_name = fields->value("announced_name", "");
  state.notes.former_names = fields->value("former_names", std::vector<std::string>());
  state.notes.has_rebooted = fields->value("has_rebooted", false);
  fields->at("boot_id").get_to(state.boot_id);
  fields->at("deadlines_ms").get_to(state.deadlines_ms);
  for (const nlohmann::json& saved : fields->at("instances")) {
    auto instance = restored_instance(saved);
    if (!instance) return std::unexpected(std::move(instance.error()));
    state.instances.push_back(*std::move(instance));
  }
  return state;
} catch (const nlohmann::json::exception&) {
  return storage::damaged_json("a field is missing, or has another type");
}

void forget_statuses(SavedState& state) {
  state.deadlines_ms.clear();
  for (catalog::Instance& instance : state.instances) {
    for (std::size_t i = 0; i < instance.states.size(); ++i) {
      if (instance.service.checks[i].kind != catalog::Check::Kind::maintenance) instance.states[i] = {};
    }
  }
}

void enter_boot(SavedState& state, const std::string& boot_id) {
  const std::string former = std::exchange(state.boot_id, boot_id);
  if (former == boot_id && !boot_id.empty()) return;
  forget_statuses(state);
  if (!former.empty() && !boot_id.empty()) state.notes.has_rebooted = true;
}

std::string read_boot_id() {
  constexpr std::size_t boot_id_bytes_max = 64;
  const auto text = settings::read_small_file("/proc/sys/kernel/random/boot_id", boot_id_bytes_max);
  // The packaged unit hides /proc/sys, and passes the id in this variable, without dashes.
  const char* variable = std::getenv("BOOT_ID");
  std::string id = text.value_or(variable == nullptr ? "" : variable);
  std::erase_if(id, [](char c) { return !ascii::is_alphanumeric(c); });
  return id;
}

}  // namespace bellwether::agent
