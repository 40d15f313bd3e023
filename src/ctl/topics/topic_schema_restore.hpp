// ctl/topics/topic_schema_restore.hpp: the first step of `restore --topic`, which restores the topic's schemas (SR15).
// Threads: one.
#pragma once

#include <cstddef>

#include "backup/topic_reader.hpp"
#include "ctl/options.hpp"
#include "records/unpacked.hpp"

namespace bellwether::ctl {

// The error names the batch's position.
Result<records::Unpacked> unpack_for_restore(std::uint32_t partition, const StoredBatch& stored);

// Reads the topic once, unless the backup has no schemas. Returns how many versions the cluster has lacked.
Result<std::size_t> restore_schemas_of_topic(const Options& options, const backup::TopicReader& source);

}  // namespace bellwether::ctl
