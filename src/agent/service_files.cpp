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

tl::unexpected<Error> invalid_file(const std::string& where, const std::string& why) {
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

class FileReader {
 public:
  Result<void> read(const std::string& path) {
    const auto text = settings::read_small_file(path, service_file_bytes_max);
    if (!text) return tl::unexpected(text.error());
    files_.bytes += text->size();
    // Template tools leave empty files.
    if (text->find_first_not_of(" \t\r\n") == std::string::npos) return {};
    const auto object = parse_service_file(path, *text);
    if (!object) return tl::unexpected(object.error());
    for (const auto& [key, value] : object->items()) {
      if (field_key(key) != "service" && field_key(key) != "services") {
        warn(path + ": " + settings::in_quotes(key) +
             " is ignored, because the agent reads only service and services");
      } else if (auto added = add_all(path, value); !added) {
        return added;
      }
    }
    return {};
  }

  void warn(std::string text) { files_.warnings.push_back(std::move(text)); }

  Result<ServiceFiles> finish() {
    std::map<std::string, std::string> file_of_check;
    for (auto& [id, defined] : by_id_) {
      auto& [path, definition] = defined;
      for (const auto& check : definition.checks) {
        const auto [first, is_new] = file_of_check.emplace(check.check.id, path);
        if (check.check.id == catalog::host_check_id)
          return invalid_file(path, "the check id serfHealth is reserved");
        if (is_new) continue;
        return invalid_file(path, "the check id " + printable(first->first) + " is used twice" +
                                      (first->second == path ? "" : ", also in " + first->second));
      }
      files_.services.push_back(std::move(definition));
    }
    return std::move(files_);
  }

 private:
  // Consul takes one object or a list under either key.
  Result<void> add_all(const std::string& path, const nlohmann::json& services) {
    if (!services.is_array()) return services.is_null() ? Result<void>() : add(path, services);
    for (const nlohmann::json& service : services) {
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
      return invalid_file(where,
                          printable(refusal->body.substr(0, refusal->body.find_last_not_of('\n') + 1)));
    auto& definition = std::get<consul::ServiceRegistration>(read);
    if (definition.checks.size() > catalog::Registry::checks_max)
      return invalid_file(
          where, "a service has at most " + std::to_string(catalog::Registry::checks_max) + " checks");
    if (definition.service.has_tag_override)
      warn(where +
           ": enable_tag_override has no effect, because the agent restores the tags of its services");
    // The checks of a file may reach what those of a program on this host may.
    for (auto& check : definition.checks) check.check.client = "127.0.0.1";
    auto& defined = by_id_[definition.service.id];
    if (!defined.first.empty()) warn(where + " replaces the service with the same id in " + defined.first);
    defined = {path, std::move(definition)};
    return {};
  }

  ServiceFiles files_;
  std::map<std::string, std::pair<std::string, catalog::Registry::Definition>> by_id_;
};

}  // namespace

catalog::Registry::CheckIds ServiceFiles::check_ids() const {
  catalog::Registry::CheckIds ids;
  for (const auto& [service, checks] : services) {
    std::vector<std::string>& of_service = ids[service.id];
    for (const auto& check : checks) of_service.push_back(check.check.id);
  }
  return ids;
}

Result<ServiceFiles> read_service_files(const std::filesystem::path& directory) {
  std::error_code error;
  std::vector<std::filesystem::path> paths;
  for (std::filesystem::directory_iterator entry(directory, error); !error && entry != decltype(entry)();
       entry.increment(error))
    paths.push_back(entry->path());
  if (error)
    return failure(error, "--config-dir " + directory.string() + " cannot be read: " + error.message());
  std::ranges::sort(paths);
  FileReader reader;
  for (const std::filesystem::path& path : paths) {
    // Editors and macOS leave hidden files beside the real ones.
    if (path.filename().string().starts_with('.') || std::filesystem::is_directory(path, error)) continue;
    if (path.extension() == ".hcl")
      reader.warn(path.string() + " is ignored, because the agent reads no HCL; convert it to JSON");
    if (path.extension() != ".json") continue;
    if (std::filesystem::is_other(path, error))
      return invalid_file(path.string(), "this is not a regular file");
    if (auto read = reader.read(path.string()); !read) return tl::unexpected(std::move(read.error()));
  }
  return reader.finish();
}

}  // namespace bellwether::agent
