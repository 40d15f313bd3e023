#include "ctl/schemas/version_import.hpp"

namespace bellwether::ctl {

Result<bool> has_schema(const RegistryApi& registry, const SubjectVersion& present,
                        const RegisteredSchema& schema) {
  if (present.schema == schema) return true;
  const auto found = registry.look_up(present.key.subject, schema);
  if (!found && found.error().code != item_refused) return std::unexpected(found.error());
  // A subject may have one schema under several ids, and the look-up returns only one of them.
  return found && *found && ((*found)->id == present.id || (*found)->schema == present.schema);
}

// A registry that knows the schema may respond with an earlier version, instead of adding this one.
Result<std::string> import_and_verify(const RegistryApi& registry, const SubjectVersion& version) {
  auto parse_error = registry.import_version(version);
  if (!parse_error) return parse_error;
  const auto stored = registry.version(version.key, RegistryApi::Deleted::included);
  if (!stored) return std::unexpected(stored.error());
  if (*stored && (*stored)->id == version.id) return parse_error;
  return failure(item_refused, "the destination has accepted it, but not as this version with the id " +
                                   std::to_string(version.id));
}

std::string describe_unparsed(const VersionKey& key, const std::string& reason) {
  return describe_version(key) + " is stored with its id, but Bellwether cannot parse it: " + reason +
         ". Producers find it only by its exact text, and tail --decode and the dashboard do not decode its "
         "messages. Test its producers before you move them";
}

}  // namespace bellwether::ctl
