#include "agent/service_files.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <span>
#include <string_view>
#include <utility>
#include <variant>

#include "api/consul/json_fields.hpp"
#include "api/consul/registration.hpp"
#include "base/json_bounds.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::agent {
namespace {

// A registration ignores unknown fields. In a file they are typing mistakes, which Consul refuses, too.
constexpr auto service_fields =
    std::to_array<std::string_view>({"id", "name", "tags", "address", "port", "meta", "taggedaddresses",
                                     "weights", "enabletagoverride", "check", "checks", "kind", "proxy",
                                     "connect", "token", "namespace", "partition", "locality", "socketpath"});
constexpr auto check_fields = std::to_array<std::string_view>({"id",
                                                               "checkid",
                                                               "name",
                                                               "notes",
                                                               "serviceid",
                                                               "status",
                                                               "token",
                                                               "ttl",
                                                               "interval",
                                                               "timeout",
                                                               "http",
                                                               "method",
                                                               "header",
                                                               "body",
                                                               "disableredirects",
                                                               "tcp",
                                                               "tcpusetls",
                                                               "grpc",
                                                               "grpcusetls",
                                                               "tlsskipverify",
                                                               "tlsservername",
                                                               "successbeforepassing",
                                                               "failuresbeforewarning",
                                                               "failuresbeforecritical",
                                                               "deregistercriticalserviceafter",
                                                               "outputmaxsize",
                                                               "args",
                                                               "script",
                                                               "scriptargs",
                                                               "shell",
                                                               "dockercontainerid",
                                                               "aliasnode",
                                                               "aliasservice",
                                                               "udp",
                                                               "h2ping",
                                                               "h2pingusetls",
                                                               "osservice"});

std::unexpected<Error> invalid_file(const std::string& where, const std::string& why) {
  return failure(std::errc::invalid_argument, where + ": " + why);
}

std::string field_key(std::string name) {
  std::erase(name, '_');
  return settings::lower_case(name);
}

// Returns an empty string if the object has only known fields.
std::string unknown_field_in(const nlohmann::json& object, std::span<const std::string_view> known) {
  for (const auto& field : object.items()) {
    if (std::ranges::count(known, field_key(field.key())) == 0) return settings::in_quotes(field.key());
  }
  return {};
}

// A file may have one check or a list under either key. Returns the service with all of them in one list.
nlohmann::json with_list_of_checks(const nlohmann::json& service) {
  nlohmann::json result = {{"checks", nlohmann::json::array()}};
  for (const auto& [key, value] : service.items()) {
    if (field_key(key) != "check" && field_key(key) != "checks") {
      result[key] = value;
    } else if (value.is_array()) {
      result["checks"].insert(result["checks"].end(), value.begin(), value.end());
    } else if (!value.empty()) {
      result["checks"].push_back(value);
    }
  }
  return result;
}

// Returns an empty string if the service and its list of checks have only known fields.
std::string why_unknown(const nlohmann::json& service) {
  std::string unknown = unknown_field_in(service, service_fields);
  for (const nlohmann::json& check : service.at("checks")) {
    if (!check.is_object()) return "a check is not a JSON object";
    if (unknown.empty()) unknown = unknown_field_in(check, check_fields);
  }
  return unknown.empty() ? unknown : "there is no field " + unknown;
}

Result<nlohmann::json> parse_service_file(const std::string& path, const std::string& text) try {
  if (text.find('\0') != std::string::npos)
    return invalid_file(path, "the file contains zero bytes: save it as UTF-8");
  if (excess_of(text, {.depth_max = consul::body_depth_max, .values_max = JsonBounds::any}) !=
      JsonExcess::none)
    return invalid_file(path, "the JSON is nested too deeply");
  nlohmann::json object = nlohmann::json::parse(text);
  if (!object.is_object()) return invalid_file(path, "the file is not a JSON object");
  return object;
} catch (const nlohmann::json::exception& error) {
  const std::string_view what = error.what();
  return invalid_file(path, "the file is not JSON in UTF-8: " + printable(what.substr(what.find(' ') + 1)));
}

std::string reason_in(const http::Response& refusal) {
  return printable(refusal.body.substr(0, refusal.body.find_last_not_of('\n') + 1));
}

// Consul takes one object or a list under each key.
nlohmann::json list_of(const nlohmann::json& value) {
  if (value.is_array()) return value;
  return value.is_null() ? nlohmann::json::array() : nlohmann::json::array({value});
}

// The checks of a file may reach what those of a program on this host may.
constexpr const char* client_of_files = "127.0.0.1";

// Returns a critical check that takes the place of one that cannot run. Nothing changes the status of an
// external check.
catalog::Registry::NewCheck stand_in_for(const std::string& id, const std::string& why) {
  constexpr std::size_t id_bytes_max = 256;
  catalog::Check check;
  check.id = id.empty() || id.size() > id_bytes_max ? "unnamed" : printable(id);
  check.name = check.id;
  check.kind = catalog::Check::Kind::external;
  return {std::move(check),
          catalog::Finding{catalog::Health::critical, why.substr(0, catalog::Finding::output_bytes_max),
                           wall_clock_ms()}};
}

class FileReader {
 public:
  explicit FileReader(TopLevelChecks top_level) : top_level_(top_level) {}

  Result<void> read(const std::string& path, const std::string& text) {
    files_.bytes += text.size();
    // Template tools leave empty files.
    if (text.find_first_not_of(" \t\r\n") == std::string::npos) return {};
    const auto object = parse_service_file(path, text);
    if (!object) return std::unexpected(object.error());
    for (const auto& [key, value] : object->items()) {
      const std::string kind = field_key(key);
      if (kind == "check" || kind == "checks") {
        for (const nlohmann::json& check : list_of(value)) add_top_level_check(path, check);
      } else if (kind != "service" && kind != "services") {
        warn(path + ": " + settings::in_quotes(key) +
             " is ignored, because the agent reads only services and checks");
      } else if (auto added = add_all(path, value); !added) {
        return added;
      }
    }
    return {};
  }

  void warn(std::string text) { files_.warnings.push_back(std::move(text)); }

  Result<ServiceFiles> finish() {
    for (const auto& [id, defined] : by_id_) {
      const auto& [path, definition] = defined;
      for (const auto& check : definition.checks) {
        const auto [first, is_new] = file_of_check_.emplace(check.check.id, path);
        if (check.check.id == catalog::host_check_id)
          return invalid_file(path, "the check id serfHealth is reserved");
        if (is_new) continue;
        return invalid_file(path, "the check id " + printable(first->first) + " is used twice" +
                                      (first->second == path ? "" : ", also in " + first->second));
      }
    }
    for (auto& [where, registration] : top_level_checks_) attach(where, std::move(registration));
    for (auto& [id, defined] : by_id_) {
      catalog::Registry::Definition& definition = defined.second;
      if (!definition.service.name.empty() || !definition.checks.empty())
        files_.services.push_back(std::move(definition));
    }
    return std::move(files_);
  }

 private:
  void note_flaw(const std::string& where, const std::string& why) {
    files_.flaws.push_back(where + ": " + why);
  }

  void add_top_level_check(const std::string& path, nlohmann::json check) {
    if (check.empty()) return;
    if (!check.is_object()) return note_flaw(path, "a check does not run, because it is not a JSON object");
    std::string id = consul::text_of(check, "id");
    if (id.empty()) id = consul::text_of(check, "checkid");
    const std::string name = consul::text_of(check, "name");
    // In a file, Consul needs only one of the id and the name.
    if (name.empty() && !id.empty()) {
      std::erase_if(check.get_ref<nlohmann::json::object_t&>(),
                    [](const auto& field) { return field_key(field.first) == "name"; });
      check["name"] = id;
    }
    const std::string where = path + ", check " + settings::in_quotes(id.empty() ? name : id);
    if (const std::string unknown = unknown_field_in(check, check_fields); !unknown.empty())
      note_flaw(where, "there is no field " + unknown);
    auto read = consul::read_check(check.dump());
    if (auto* usable = std::get_if<consul::CheckRegistration>(&read)) {
      top_level_checks_.emplace_back(where, std::move(*usable));
      return;
    }
    const std::string why = reason_in(std::get<http::Response>(read));
    const std::string service_id = consul::text_of(check, "serviceid");
    // A critical check of the host would fail all of its services.
    if (service_id.empty())
      return note_flaw(where, "it does not run, so services are offered without it: " + why);
    note_flaw(where,
              "it cannot run, so the service " + settings::in_quotes(service_id) + " is critical: " + why);
    top_level_checks_.emplace_back(
        where,
        consul::CheckRegistration{
            service_id, stand_in_for(id.empty() ? name : id, "The agent cannot run this check: " + why)});
  }

  // As in Consul, a later check replaces one with the same id. But it takes none from another service, which
  // would then be offered unchecked.
  void attach(const std::string& where, consul::CheckRegistration registration) {
    auto& [service_id, added] = registration;
    if (service_id.empty() && top_level_ == TopLevelChecks::deferred) return;
    catalog::Registry::Definition& owner = by_id_[service_id].second;
    owner.service.id = service_id;
    if (owner.service.name.empty() && !service_id.empty())
      note_flaw(where, "no file defines the service " + settings::in_quotes(service_id) +
                           ", so the check runs only while a program registers it");
    added.check.client = client_of_files;
    const auto has_same_id = [&id = added.check.id](const auto& check) { return check.check.id == id; };
    if (std::erase_if(owner.checks, has_same_id) > 0) {
      warn(where + " replaces the check with the same id");
    } else if (is_taken(added.check.id)) {
      while (is_taken(added.check.id)) added.check.id += ":" + std::to_string(file_of_check_.size());
      note_flaw(where, "its id is taken, so it runs as " + settings::in_quotes(added.check.id));
    }
    // The host has the check serfHealth, too.
    const std::size_t checks_max = catalog::Registry::checks_max - (service_id.empty() ? 1 : 0);
    const bool is_full = owner.checks.size() >= checks_max;
    if (is_full)
      note_flaw(where, std::string(service_id.empty() ? "it does not run, because the host"
                                                      : "its service is not announced, because that") +
                           " has " + std::to_string(checks_max) + " checks already");
    if (is_full && service_id.empty()) return;
    file_of_check_.emplace(added.check.id, where);
    if (is_full || top_level_ == TopLevelChecks::deferred) {
      catalog::Registry::Definition& deferred = files_.deferred_checks.emplace_back();
      deferred.service.id = service_id;
      deferred.checks.push_back(std::move(added));
    } else {
      owner.checks.push_back(std::move(added));
    }
    files_.has_top_level_checks = true;
  }

  bool is_taken(const std::string& check_id) const {
    return check_id == catalog::host_check_id || file_of_check_.contains(check_id);
  }

  Result<void> add_all(const std::string& path, const nlohmann::json& services) {
    for (const nlohmann::json& service : list_of(services)) {
      if (auto added = add(path, service); !added) return added;
    }
    return {};
  }

  Result<void> add(const std::string& path, const nlohmann::json& written) {
    if (!written.is_object()) return invalid_file(path, "a service is not a JSON object");
    const nlohmann::json service = with_list_of_checks(written);
    const std::string name = consul::text_of(service, "name");
    const std::string where = name.empty() ? path : path + ", service " + settings::in_quotes(name);
    if (const std::string why = why_unknown(service); !why.empty()) return invalid_file(where, why);
    if (const auto* mesh = consul::field_of(service, "connect"); mesh != nullptr && !mesh->empty())
      warn(where + ": connect is ignored, because there is no service mesh");
    auto read = consul::read_service(service.dump());
    if (const auto* refusal = std::get_if<http::Response>(&read))
      return invalid_file(where, reason_in(*refusal));
    auto& definition = std::get<consul::ServiceRegistration>(read);
    if (definition.checks.size() > catalog::Registry::checks_max)
      return invalid_file(
          where, "a service has at most " + std::to_string(catalog::Registry::checks_max) + " checks");
    if (definition.service.has_tag_override)
      warn(where +
           ": enable_tag_override has no effect, because the agent restores the tags of its services");
    for (auto& check : definition.checks) check.check.client = client_of_files;
    auto& defined = by_id_[definition.service.id];
    if (!defined.first.empty()) warn(where + " replaces the service with the same id in " + defined.first);
    defined = {path, std::move(definition)};
    return {};
  }

  const TopLevelChecks top_level_;
  ServiceFiles files_;
  std::vector<std::pair<std::string, consul::CheckRegistration>> top_level_checks_;
  std::map<std::string, std::string> file_of_check_;
  std::map<std::string, std::pair<std::string, catalog::Registry::Definition>> by_id_;
};

}  // namespace

catalog::Registry::CheckIds ServiceFiles::check_ids() const {
  catalog::Registry::CheckIds ids;
  for (const auto& [service, checks] : services) {
    if (service.name.empty()) continue;
    std::vector<std::string>& of_service = ids[service.id];
    for (const auto& check : checks) of_service.push_back(check.check.id);
  }
  return ids;
}

std::vector<catalog::Instance> ServiceFiles::instances() const {
  std::vector<catalog::Instance> all;
  for (const auto& [service, checks] : services) {
    if (service.name.empty() && !service.id.empty()) continue;
    catalog::Instance& instance = all.emplace_back();
    instance.service = service;
    for (const auto& defined : checks) instance.put_check(defined.check, {});
  }
  return all;
}

Result<ServiceFiles> read_service_files(const std::filesystem::path& directory, TopLevelChecks top_level) {
  std::error_code error;
  std::vector<std::filesystem::path> paths;
  for (std::filesystem::directory_iterator entry(directory, error); !error && entry != decltype(entry)();
       entry.increment(error))
    paths.push_back(entry->path());
  if (error)
    return failure(error, "--config-dir " + directory.string() + " cannot be read: " + error.message());
  std::ranges::sort(paths);
  FileReader reader(top_level);
  for (const std::filesystem::path& path : paths) {
    // Editors and macOS leave hidden files beside the real ones.
    if (path.filename().string().starts_with('.') || std::filesystem::is_directory(path, error)) continue;
    const std::string extension = settings::lower_case(path.extension().string());
    if (extension == ".json" && path.extension() != ".json")
      reader.warn(path.string() +
                  " is ignored, as in Consul; rename it so that it ends with .json in small letters");
    if (extension == ".hcl")
      reader.warn(path.string() + " is ignored, because the agent reads no HCL; convert it to JSON");
    if (path.extension() != ".json") continue;
    if (std::filesystem::is_other(path, error))
      return invalid_file(path.string(), "this is not a regular file");
    auto read = settings::read_small_file(path.string(), service_file_bytes_max)
                    .and_then([&](const std::string& text) { return reader.read(path.string(), text); });
    if (!read) return std::unexpected(std::move(read.error()));
  }
  return reader.finish();
}

Result<ServiceFiles> read_service_texts(const std::vector<std::pair<std::string, std::string>>& files) {
  FileReader reader(TopLevelChecks::read);
  for (const auto& [name, text] : files) {
    if (auto read = reader.read(name, text); !read) return std::unexpected(std::move(read.error()));
  }
  return reader.finish();
}

}  // namespace bellwether::agent
