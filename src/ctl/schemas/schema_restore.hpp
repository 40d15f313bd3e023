// ctl/schemas/schema_restore.hpp: adds a topic's schemas to a cluster that lacks them, with their ids (SR15). Unlike a
// copy, it changes nothing that the cluster has, and it finds conflicts before its first write.
// Errors:  what is written until then stays, and a second run adds the rest.
// Threads: one.
#pragma once

#include <cstddef>

#include "ctl/schemas/backup_schemas.hpp"
#include "ctl/schemas/registry_contents.hpp"

namespace bellwether::ctl {

// Returns how many versions it has added. If the cluster lacks none, it only reads, which any topic's token may do.
Result<std::size_t> restore_schemas(const TopicSchemas& needed, const RegistryApi& cluster,
                                    const CopyProgress& progress, CopyRemarks& remarks);

}  // namespace bellwether::ctl
