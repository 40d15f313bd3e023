#include "backup/contents.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "state/state_encoding.hpp"
#include "state/tables.hpp"
#include "storage/directory/sealed_json.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t contents_version = 1;
constexpr std::uint64_t contents_version_with_topics = 2;
constexpr std::uint64_t contents_version_with_configs = 3;
constexpr std::uint64_t contents_version_with_archives = 4;
constexpr std::uint64_t contents_version_with_transaction_details = 5;
constexpr std::uint64_t contents_version_with_deletion_map = 6;
constexpr std::uint64_t contents_version_with_login_revocations = 7;
constexpr std::uint64_t contents_version_with_offset_skips = 8;
constexpr std::uint64_t contents_version_with_sparse_windows = 9;
constexpr std::uint64_t contents_version_with_key_digests = 10;

nlohmann::json archives_json(const std::vector<ArchiveFile>& files) {
  nlohmann::json array = nlohmann::json::array();
  for (const ArchiveFile& file : files) {
    array.push_back({{"from", file.from},
                     {"to", file.to},
                     {"round", file.ballot.round},
                     {"priority", file.ballot.priority},
                     {"node", number(file.ballot.id)},
                     {"usable_at", file.usable_at},
                     {"bytes", file.bytes},
                     {"chain", file.chain},
                     {"messages", file.messages},
                     {"snapshot_bytes", file.snapshot_bytes}});
  }
  return array;
}

Result<void> decode_archives(const nlohmann::json& array, std::vector<ArchiveFile>& files) {
  for (const nlohmann::json& object : array) {
    storage::JsonFields fields(object);
    files.push_back({.from = fields.count("from"),
                     .to = fields.count("to"),
                     .ballot = {fields.count("round"), static_cast<std::uint32_t>(fields.count("priority")),
                                NodeId{fields.count("node")}},
                     .usable_at = fields.count("usable_at"),
                     .bytes = fields.count("bytes"),
                     .chain = fields.count("chain"),
                     .messages = fields.count("messages"),
                     .snapshot_bytes = fields.count("snapshot_bytes")});
    if (auto whole = fields.check(); !whole) return whole;
  }
  return {};
}

// If the gap lacks messages of `messages`, the cluster has deleted all earlier ones, too.
void close_gap(Contents& contents, const replication::Snapshot& snapshot) {
  contents.archives.back().snapshot_bytes = snapshot.state_bytes();
  std::uint64_t messages = 0;
  for (const ArchiveFile& file : contents.archives) {
    if (file.from >= contents.last) messages += file.messages;
  }
  const state::OffsetGaps skipped = state::messages_gaps_in(snapshot.state.span());
  const Offset first = skipped.go_back(snapshot.next_offset(), messages);
  if (skipped.count(contents.next_offset, first) > 0) contents.first_offset = first;
}

}  // namespace

void count_entry(Contents& contents, const Entry& entry) {
  contents.bytes += entry.encoded_bytes;
  contents.next_offset += entry.offset_count();
  contents.version = std::max(contents.version, version_for_level(level_raised_by(entry.content)));
  contents.chain = add_to_chain(contents.chain, entry.sum);
  contents.last += 1;
  contents.last_ballot = entry.ballot;
}

void count_snapshot(Contents& contents, const replication::Snapshot& snapshot) {
  if (contents.has_open_gap()) {
    close_gap(contents, snapshot);
  } else {
    contents.base = snapshot.index;
    contents.first_offset = snapshot.next_offset();
  }
  contents.last = snapshot.index;
  contents.last_ballot = snapshot.ballot;
  contents.next_offset = snapshot.next_offset();
  contents.version = std::max(contents.version, version_for_level(state::level_in(snapshot.state.span())));
}

std::vector<Stretch> stretches_of(const Contents& contents) {
  std::vector<Stretch> stretches{{.base = contents.base, .last = contents.last}};
  Index usable_at = 0;
  for (const ArchiveFile& file : contents.archives) {
    stretches.back().last = std::min(stretches.back().last, file.from);
    usable_at = std::max(usable_at, file.usable_at);
    if (file.snapshot_bytes > 0) stretches.push_back({file.to, contents.last, usable_at});
  }
  return stretches;
}

Result<std::vector<Stretch>> usable_stretches(const Contents& contents) {
  std::vector<Stretch> stretches = stretches_of(contents);
  std::erase_if(stretches,
                [](const Stretch& stretch) { return stretch.last == 0 || stretch.last < stretch.usable_at; });
  if (!stretches.empty()) return stretches;
  return failure(std::errc::invalid_argument,
                 "the backup cannot be restored yet, because its first run was interrupted: run "
                 "bellwetherctl backup again");
}

std::uint64_t version_for_level(std::uint32_t level) {
  if (level >= state::key_digests_level) return contents_version_with_key_digests;
  if (level >= state::sparse_windows_level) return contents_version_with_sparse_windows;
  if (level >= state::offset_skips_level) return contents_version_with_offset_skips;
  if (level >= state::login_revocations_level) return contents_version_with_login_revocations;
  if (level >= state::deletion_map_level) return contents_version_with_deletion_map;
  if (level >= state::transaction_details_level) return contents_version_with_transaction_details;
  if (level >= state::retention_level) return contents_version_with_archives;
  if (level >= state::configs_level) return contents_version_with_configs;
  return level == state::logs_level ? contents_version_with_topics : contents_version;
}

std::string encode_contents(const Contents& contents) {
  nlohmann::json fields = {{"cluster", contents.cluster},
                           {"closed", std::uint64_t{contents.is_closed}},
                           {"base", contents.base},
                           {"first_offset", contents.first_offset},
                           {"last", contents.last},
                           {"last_round", contents.last_ballot.round},
                           {"last_priority", contents.last_ballot.priority},
                           {"last_node", number(contents.last_ballot.id)},
                           {"next_offset", contents.next_offset},
                           {"bytes", contents.bytes},
                           {"chain", contents.chain},
                           {"newest_file", contents.newest_file},
                           {"newest_end", contents.newest_end},
                           {"complete_to_ms", contents.complete_to_ms}};
  if (!contents.archives.empty()) fields["archives"] = archives_json(contents.archives);
  return storage::seal_json(std::move(fields), contents.version);
}

Result<Contents> decode_contents(std::string_view text) {
  std::uint64_t version = contents_version;
  auto object = storage::open_sealed_json(text, version);
  while (!object && object.error().code == std::errc::not_supported &&
         version < version_for_level(state::newest_level))
    object = storage::open_sealed_json(text, ++version);
  if (!object) return std::unexpected(object.error());
  storage::JsonFields fields(*object);
  Contents contents;
  contents.cluster = fields.text("cluster");
  contents.is_closed = fields.count("closed") != 0;
  contents.version = version;
  contents.base = fields.count("base");
  contents.first_offset = fields.count("first_offset");
  contents.last = fields.count("last");
  contents.last_ballot.round = fields.count("last_round");
  contents.last_ballot.priority = static_cast<std::uint32_t>(fields.count("last_priority"));
  contents.last_ballot.id = NodeId{fields.count("last_node")};
  contents.next_offset = fields.count("next_offset");
  contents.bytes = fields.count("bytes");
  contents.chain = fields.count("chain");
  contents.newest_file = fields.count("newest_file");
  contents.newest_end = fields.count("newest_end");
  contents.complete_to_ms = fields.count("complete_to_ms");
  if (auto whole = fields.check(); !whole) return std::unexpected(std::move(whole.error()));
  return decode_archives((*object)["archives"], contents.archives).transform([&] {
    return std::move(contents);
  });
}

std::uint64_t add_to_chain(std::uint64_t chain, std::uint64_t entry_sum) {
  std::array<std::byte, sizeof entry_sum> bytes{};
  store_little_endian(bytes.data(), entry_sum);
  return Checksum::of(bytes, chain);
}

}  // namespace bellwether::backup
