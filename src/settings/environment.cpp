#include "settings/environment.hpp"

#include <unistd.h>

#include <algorithm>

#include "settings/plain_text.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::settings {
namespace {

constexpr std::string_view variable_prefix = "BELLWETHER_";
constexpr std::size_t name_letters_min = 4;  // a shorter name is close to many

}  // namespace

// https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
// Two of these names are also those of flags, BELLWETHER_DNS_PORT and BELLWETHER_NAME, so the value decides.
bool is_service_link(std::string_view name, std::string_view value) {
  const auto has = [name](std::string_view part) { return name.find(part) != std::string_view::npos; };
  if (name.ends_with("_SERVICE_HOST") || has("_SERVICE_PORT") || has("_ENV_")) return true;
  if (has("_PORT_") && (has("_TCP") || has("_UDP") || has("_SCTP"))) return true;
  // Docker names a link /CONTAINER/ALIAS.
  if (name.ends_with("_NAME")) return value.starts_with('/');
  return name.ends_with("_PORT") &&
         (value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://"));
}

Environment environment_of_process() {
  Environment variables;
  for (char** at = ::environ; at != nullptr && *at != nullptr; ++at) {
    const std::string_view line = *at;
    const auto equals = line.find('=');
    if (equals != line.npos) variables.emplace(line.substr(0, equals), line.substr(equals + 1));
  }
  return variables;
}

std::string variable_of(std::string_view flag) {
  std::string name(variable_prefix);
  for (const char c : flag.substr(std::min(flag.find_first_not_of('-'), flag.size())))
    name += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return name;
}

std::vector<std::string> misnamed_variables(const Environment& environment,
                                            const std::vector<std::string>& known) {
  std::vector<std::string> warnings;
  std::vector<std::string> names;  // without the prefix that all of them share
  for (const std::string& name : known) names.push_back(name.substr(variable_prefix.size()));
  for (const auto& [variable, value] : environment) {
    if (!variable.starts_with(variable_prefix) || value.empty() || std::ranges::count(known, variable) > 0)
      continue;
    if (is_service_link(variable, value)) continue;
    const std::string own = variable.substr(variable_prefix.size());
    // `bellwetherctl work` sets this variable for its command, which may run our programs.
    if (own == "JOB_KEY") continue;
    const std::string meant = own.size() < name_letters_min ? "" : nearest(own, names);
    if (meant.empty()) continue;
    warnings.push_back("the variable " + variable + " is not known and has no effect (did you mean " +
                       std::string(variable_prefix) + meant + "?)");
  }
  return warnings;
}

}  // namespace bellwether::settings
