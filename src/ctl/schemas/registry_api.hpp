// ctl/schemas/registry_api.hpp: the calls of Confluent's API that a copy of schemas needs, with their JSON as structs.
// Errors:  name the registry. The code `item_refused` concerns only the subject or the version of that call.
// Threads: one.
#pragma once

#include <compare>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ctl/schemas/registry_call.hpp"

namespace bellwether::ctl {

constexpr std::errc item_refused = std::errc::bad_message;

struct VersionKey {
  std::string subject;
  std::int32_t version = 0;

  friend auto operator<=>(const VersionKey&, const VersionKey&) = default;
};
// Returns a text that is safe for a terminal, such as "orders-value version 2".
std::string describe_version(const VersionKey& key);
// The prefix `:.:` names the default context, so the subject is the same without it.
std::string without_default_context(const std::string& subject);

struct SchemaReference {
  std::string name;
  VersionKey target;

  friend auto operator<=>(const SchemaReference&, const SchemaReference&) = default;
};

struct RegisteredSchema {
  std::string type = "AVRO";
  std::string text;
  std::vector<SchemaReference> references = {};

  friend bool operator==(const RegisteredSchema&, const RegisteredSchema&) = default;
};

struct SubjectVersion {
  VersionKey key;
  std::int32_t id = 0;
  RegisteredSchema schema = {};
  bool is_deleted = false;
  bool has_metadata = false;
  bool has_rule_set = false;
  // The text has an escape such as \ud800 where the registry has sent a lone surrogate.
  bool has_lone_surrogate = false;
};

struct RegistryConfig {
  // The level is empty if the subject has none of its own.
  std::string level;
  std::optional<bool> normalize;
  bool has_rule_set = false;
  // These are the names of the other settings that are in effect.
  std::vector<std::string> others;
};

class RegistryApi {
 public:
  enum class Deleted { hidden, included };

  // Errors begin with `name`, such as "the cluster".
  RegistryApi(std::string name, RegistryCall call) : name_(std::move(name)), call_(std::move(call)) {}

  // The list includes the soft-deleted subjects.
  Result<std::set<std::string>> subjects() const;
  // Returns an empty list if the registry knows no contexts.
  Result<std::set<std::string>> contexts() const;
  Result<std::set<std::int32_t>> version_numbers(const std::string& subject, Deleted deleted) const;

  // These three return nullopt if there is no such version. They do not fill in `is_deleted`.
  Result<std::optional<SubjectVersion>> version(const VersionKey& key, Deleted deleted) const;
  Result<std::optional<SubjectVersion>> any_version_with(std::int32_t id) const;
  Result<std::optional<SubjectVersion>> look_up(const std::string& subject,
                                                const RegisteredSchema& schema) const;

  // Returns nullopt if no version has the id. Unlike a list, this call hides nothing from a token with few topics.
  Result<std::optional<RegisteredSchema>> schema_with(std::int32_t id) const;

  // The subject has to be in the mode IMPORT, unless it has the version already. Returns why the registry cannot parse
  // the text that it has accepted, or an empty string.
  Result<std::string> import_version(const SubjectVersion& added) const;
  Result<void> soft_delete(const VersionKey& key) const;

  // An empty subject stands for the global config.
  Result<RegistryConfig> config(const std::string& subject) const;
  Result<void> set_config(const std::string& subject, const RegistryConfig& wanted) const;

  // An empty subject stands for the global mode. An empty mode means that the subject has none of its own.
  Result<std::string> mode(const std::string& subject) const;
  Result<void> set_mode(const std::string& subject, const std::string& wanted) const;

 private:
  enum class IfMissing { null, error };

  Result<nlohmann::json> ask(const client::HttpCall& request, IfMissing if_missing,
                             bool* has_lone_surrogate = nullptr) const;
  Result<std::optional<SubjectVersion>> ask_for_version(const client::HttpCall& request) const;
  template <typename Item>
  Result<std::set<Item>> list(const std::string& target, IfMissing if_missing) const;
  std::unexpected<Error> unexpected_response(const client::HttpCall& request) const;

  std::string name_;
  RegistryCall call_;
};

}  // namespace bellwether::ctl
