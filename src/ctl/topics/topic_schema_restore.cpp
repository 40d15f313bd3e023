#include "ctl/topics/topic_schema_restore.hpp"

#include <string>
#include <vector>

#include "ctl/commands.hpp"
#include "ctl/schemas/connections.hpp"
#include "ctl/schemas/copy_progress.hpp"
#include "ctl/schemas/schema_restore.hpp"
#include "records/builder.hpp"

namespace bellwether::ctl {
namespace {

Result<void> note_schema_ids(const backup::TopicReader& source, BackupSchemas& schemas) {
  ProgressLine progress("looking for schema ids in " + source.topic().name);
  const state::Topics& topics = source.state().logs();
  const std::uint64_t expected = backup::count_kept(topics, source.topic(), source.restored().cut);
  std::uint64_t seen = 0;
  for (const PartitionId id : source.topic().partitions) {
    const state::Partition& partition = *topics.find(id);
    auto read =
        source.read(partition, [&](const std::vector<StoredBatch>& batches, Offset first) -> Result<void> {
          progress.show_messages(seen, expected);
          for (const StoredBatch& stored : batches) {
            const auto batch = unpack_for_restore(partition.number, stored);
            if (!batch) return std::unexpected(batch.error());
            for (std::uint32_t position = 0; position < batch->count(); ++position) {
              if (stored.offset + batch->offset_delta(position) < first) continue;
              schemas.note_message(batch->key(position), batch->value(position));
              ++seen;
            }
          }
          return {};
        });
    if (!read) return read;
  }
  return {};
}

Error with_way_out(Error error) {
  const char* const remedy = error.code == std::errc::operation_not_permitted
                                 ? "Use a token with the permission operate"
                             : error.code == std::errc::file_exists
                                 ? "Delete the cluster's version permanently, or restore into another cluster"
                                 : "Try again when that is resolved";
  error.what = "the schemas of the topic are not restored: " + error.what + ". No message was appended. " +
               remedy + ", or add --no-schemas to restore messages that consumers may be unable to decode";
  return error;
}

}  // namespace

Result<records::Unpacked> unpack_for_restore(std::uint32_t partition, const StoredBatch& stored) {
  records::Unpacked batch(
      stored.is_record_batch
          ? stored.bytes
          : records::batch_of_plain({.group = stored.bytes.span(), .time_ms = stored.time_ms}).bytes,
      stored.count);
  if (batch.is_readable()) return batch;
  return failure(std::errc::bad_message, "the batch at offset " + std::to_string(stored.offset) +
                                             " of partition " + std::to_string(partition) +
                                             " cannot be read: " + batch.reason());
}

Result<std::size_t> restore_schemas_of_topic(const Options& options, const backup::TopicReader& source) {
  BackupSchemas schemas(source.state().store());
  if (options.no_schemas || schemas.is_empty()) return 0;
  if (auto noted = note_schema_ids(source, schemas); !noted) return std::unexpected(noted.error());
  TopicSchemas needed = schemas.needed_by(source.topic().name);
  needed.is_for_copy = options.restore_as && options.restore_as != source.topic().name;
  if (needed.versions.empty()) return 0;
  const RegistryApi cluster("the cluster", connect_to_cluster(options.members, options.timeout));
  CopyRemarks remarks;
  auto restored = [&] {
    // A signal must not end the program before a subject has its former mode back.
    const InterruptsCaught caught;
    return restore_schemas(needed, cluster, progress_on_terminal("restoring schemas"), remarks);
  }();
  for (const std::string& warning : remarks.warnings) warn("warning: " + warning);
  for (const std::string& problem : remarks.problems) warn(problem);
  if (is_interrupted())
    return failure(std::errc::interrupted,
                   "interrupted. No message was appended; the same command may be run again");
  return restored.transform_error(with_way_out);
}

}  // namespace bellwether::ctl
