#include "api/kafka/groups/group_metadata.hpp"

#include <algorithm>

namespace bellwether::kafka {
namespace {

constexpr std::int16_t group_metadata_version = 0;

}  // namespace

bool GroupMetadata::mark_removed(std::string_view member_id) {
  const auto found = std::ranges::lower_bound(members, member_id, std::less<>(), &MemberMetadata::member_id);
  if (found == members.end() || found->member_id != member_id) return false;
  found->silent_ms = MemberMetadata::removed;
  return true;
}

// The metadata may reach 2 MiB. A single Wire for all members would copy it each time its buffer grows (CA1).
std::string encode_group_metadata(GroupMetadata metadata) {
  constexpr std::size_t member_names_bytes = 256;
  std::size_t expected_bytes = 0;
  std::vector<std::int32_t> silences;
  for (const MemberMetadata& member : metadata.members) {
    expected_bytes += member_names_bytes + member.subscription.size() + member.assignment.size();
    silences.push_back(member.silent_ms);
  }
  std::string bytes;
  bytes.reserve(expected_bytes);
  const auto append = [&bytes](auto&&... fields) {
    Wire io = Wire::writing({});
    (io.field(fields), ...);
    const Chunks chunks = io.take_output();
    for (const Bytes& chunk : chunks.all) bytes += chunk.text();
  };
  append(std::int16_t{group_metadata_version}, metadata.protocol_name, metadata.leader,
         static_cast<std::int32_t>(metadata.members.size()));
  for (MemberMetadata& member : metadata.members) append(member);
  if (!metadata.restored_as.empty())
    append(silences, metadata.restored_as);
  else if (std::ranges::any_of(silences, [](std::int32_t silent_ms) { return silent_ms != 0; }))
    append(silences);
  return bytes;
}

std::optional<GroupMetadata> decode_group_metadata(std::string_view bytes) {
  Wire io = Wire::reading(Bytes::copy_of(bytes), {});
  std::int16_t version = 0;
  GroupMetadata metadata;
  io.field(version);
  if (version != group_metadata_version) return std::nullopt;
  io.field(metadata.protocol_name);
  io.field(metadata.leader);
  io.field(metadata.members);
  if (!io.error().empty()) return std::nullopt;
  std::vector<std::int32_t> silences;
  if (!io.rest().empty()) io.field(silences);
  if (!io.rest().empty()) io.field(metadata.restored_as);
  silences.resize(metadata.members.size());
  for (std::size_t i = 0; i < silences.size(); ++i)
    metadata.members[i].silent_ms = std::max(silences[i], MemberMetadata::removed);
  return metadata;
}

}  // namespace bellwether::kafka
