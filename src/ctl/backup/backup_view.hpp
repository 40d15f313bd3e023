// ctl/backup/backup_view.hpp: what a backup holds, in words and as JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/contents.hpp"
#include "backup/restore.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

// The user knows the backup in the directory `path` by `name`.
std::string show_backup(const std::string& name, const std::string& path, const backup::Contents& contents,
                        std::uint64_t now_ms);
std::string backup_json(const std::string& path, const backup::Contents& contents,
                        std::uint64_t fetched_bytes, std::optional<std::uint64_t> restore_bytes = {});

std::string extent_in_words(std::uint64_t complete_to_ms, std::uint64_t now_ms);
// Returns the age of the continuous backup, or nothing for a member without --bucket.
std::string bucket_lines(const StatusAnswer& status);

Result<backup::Survey> check_with_progress(backup::Reader& reader, const std::string& path);
std::string table_of_backed_up_topics(const state::Topics& topics, const storage::Cut& cut);
// Verifies the backup, and returns a table of its topics.
Result<std::string> check_and_list_topics(backup::Reader& reader, const std::string& path);

void warn_of_unreached_limit(const backup::LogLimit& limit, const backup::Restored& restored);

// "messages 0 to 41", or "no message"
std::string messages_in_words(Offset first, Offset next);

}  // namespace bellwether::ctl
