#include "backup/contents.hpp"

#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "state/tables.hpp"
#include "storage/sealed_json.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t contents_version = 1;
constexpr std::uint64_t contents_version_with_logs = 2;
constexpr std::uint64_t contents_version_with_configs = 3;

}  // namespace

std::uint64_t version_for_level(std::uint32_t level) {
  if (level >= state::configs_level) return contents_version_with_configs;
  return level == state::logs_level ? contents_version_with_logs : contents_version;
}

std::string encode_contents(const Contents& contents) {
  return storage::seal_json({{"cluster", contents.cluster},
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
                             {"complete_to_ms", contents.complete_to_ms}},
                            contents.version);
}

Result<Contents> decode_contents(std::string_view text) {
  std::uint64_t version = contents_version;
  auto object = storage::open_sealed_json(text, version);
  while (!object && object.error().code == std::errc::not_supported &&
         version < version_for_level(state::newest_level))
    object = storage::open_sealed_json(text, ++version);
  if (!object) return tl::unexpected(object.error());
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
  if (auto whole = fields.check(); !whole) return tl::unexpected(std::move(whole.error()));
  return contents;
}

std::uint64_t add_to_chain(std::uint64_t chain, std::uint64_t entry_sum) {
  std::array<std::byte, sizeof entry_sum> bytes{};
  store_little_endian(bytes.data(), entry_sum);
  return Checksum::of(bytes, chain);
}

}  // namespace bellwether::backup
