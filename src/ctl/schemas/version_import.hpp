// ctl/schemas/version_import.hpp: the steps for one version that a copy and a restore of schemas share.
// Threads: one.
#pragma once

#include <string>

#include "ctl/schemas/registry_api.hpp"

namespace bellwether::ctl {

// Returns true if the registry's version `present` has this schema. Registries print the same schema differently, so the
// registry judges texts that differ.
Result<bool> has_schema(const RegistryApi& registry, const SubjectVersion& present,
                        const RegisteredSchema& schema);

// The subject has to be in the mode IMPORT. Returns why the registry cannot parse the text, or an empty string.
Result<std::string> import_and_verify(const RegistryApi& registry, const SubjectVersion& version);

// Says what it means that the registry has stored a version that it cannot parse.
std::string describe_unparsed(const VersionKey& key, const std::string& reason);

}  // namespace bellwether::ctl
