// backup/archive_file.hpp: the files that fill a gap in a backup's entries. They hold the chunks of a member's
// archive as they were received, one after the other (docs/internals/backups.md).
// Errors:  a file that is not as it was written; of the file system.
// Threads: any.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "backup/contents.hpp"
#include "storage/archive/chunk.hpp"
#include "storage/files/folder.hpp"

namespace bellwether::backup {

constexpr std::string_view archive_suffix = ".archive";
std::string archive_file_name(const ArchiveFile& file);

// Extends the file's description by a chunk. Only the second function also counts its bytes, which are `encoded`.
void count_chunk(ArchiveFile& file, const storage::ArchiveChunk& chunk);
void count_chunk(ArchiveFile& file, const storage::ArchiveChunk& chunk, const Bytes& encoded);

using VisitChunk = std::function<Result<void>(const storage::ArchiveChunk&)>;
Result<void> read_archive_file(storage::Folder& folder, const ArchiveFile& file, const VisitChunk& visit);

}  // namespace bellwether::backup
