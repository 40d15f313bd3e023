// api/kafka/groups/group_metadata.hpp: the members of a consumer group and their assignments, as stored in
// state::GroupAssignment::terms. The names follow Kafka's GroupMetadataValue.
//
// The format uses the primitive types of Kafka's protocol and is not flexible: i16 version (0), string
// protocol_name, string leader, and an array of MemberMetadata. If any member is silent or removed, an array
// of i32 follows with each member's `silent_ms`. In a restored or recovered cluster that array is always there, and the
// cluster's id follows it as a string. Earlier releases stop reading before what they do not know.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

struct MemberMetadata {
  static constexpr std::int32_t removed = -1;

  std::string member_id;
  std::optional<std::string> group_instance_id;
  std::string client_id;
  std::string client_host;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = 0;
  Bytes subscription;
  Bytes assignment;
  // How long no coordinator has heard from the member. `removed` means that the member has left or expired,
  // so a rebalance is due.
  std::int32_t silent_ms = 0;

  void fields(Wire& io) {
    io.field(member_id);
    io.field(group_instance_id);
    io.field(client_id);
    io.field(client_host);
    io.field(session_timeout_ms);
    io.field(rebalance_timeout_ms);
    io.field(subscription);
    io.field(assignment);
  }
};

struct GroupMetadata {
  std::string protocol_name;
  std::string leader;
  // The members are sorted by member_id.
  std::vector<MemberMetadata> members;
  // This is GroupEnvironment::restored_as at the time of the write.
  std::string restored_as = {};

  // Returns false if there is no such member.
  bool mark_removed(std::string_view member_id);
};

std::string encode_group_metadata(GroupMetadata metadata);
// Returns nullopt for a format that this release does not write. The group's members then have to rejoin.
std::optional<GroupMetadata> decode_group_metadata(std::string_view bytes);

}  // namespace bellwether::kafka
