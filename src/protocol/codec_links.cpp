// Links between members, and joining.
#include <array>
#include <limits>

#include "protocol/codec_fields.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

// Items that are no versions are passed over.
void versions(PacketReader& in, std::string_view name, Hello& hello) {
  std::vector<std::uint32_t> found;
  in.list(name, [&](const nlohmann::json& item) {
    if (item.is_number_unsigned() && item.get<std::uint64_t>() <= std::numeric_limits<std::uint32_t>::max())
      found.push_back(item.get<std::uint32_t>());
  });
  if (found.size() != 2 || found[0] > found[1]) return in.wrong_type(name, "a list [lowest, highest]");
  hello.version_min = found[0];
  hello.version_max = found[1];
}

void versions(PacketWriter& out, std::string_view name, const Hello& hello) {
  out.open_list(name).item(hello.version_min).item(hello.version_max).close_list();
}

}  // namespace

void fields(auto& io, Is<MemberLevel> auto& member) {
  io.field("id", member.id);
  io.field("level", member.level);
}

void fields(auto& io, Is<Hello> auto& hello) {
  versions(io, "version", hello);
  io.field("cluster", hello.cluster);
  io.field("epoch", hello.epoch);
  io.field("former", hello.former);
  io.field("from", hello.from);
  io.field("to", hello.to);
  io.field("incarnation", hello.incarnation);
  io.field("address", hello.address, rule::Address{});
  io.field("priority", hello.priority);
  io.field("key", hello.key);
  io.optional("clock_ms", hello.clock_ms);
  io.optional("name", hello.name);
  io.optional("outside", hello.outside_address);
  io.optional("rack", hello.rack);
  io.optional("release", hello.release);
  io.optional("bypass", hello.is_bypass);
  io.optional("flags", hello.shared_flags);
  io.optional("levels", hello.levels);
}

void fields(auto& io, Is<Join> auto& join) {
  io.field("token", join.token, rule::AtMost{limits::token_bytes_max});
  io.expect(!join.token.empty(), "token", "the joiner's own random name");
  io.field("address", join.address, rule::Address{});
  io.defaulted("priority", join.priority);
  io.optional("stays_learner", join.stays_learner);
  io.optional("replaces", join.replaces, rule::Positive{});
  io.optional("cluster", join.cluster);
  if (io.has("level", join.level > 1)) io.field("level", join.level);
}

// The new member's id is called "member": a packet's "id" always is that of the request.
void fields(auto& io, Is<Joined> auto& joined) {
  io.field("member", joined.id, rule::Positive{});
  io.field("cluster", joined.cluster);
  io.field("key", joined.key);
  io.field("members", joined.members);
  io.optional("epoch", joined.epoch);
}

void fields(auto& io, Is<Login> auto& login) {
  if (io.has("token", !login.token.empty())) {
    io.field("token", login.token, rule::AtMost{limits::login_line_bytes_max});
    io.expect(!login.token.empty(), "token", "what bellwetherctl token has printed");
    return;
  }
  io.field("cluster", login.cluster);
  io.field("from", login.from);
  io.field("to", login.to);
  io.field("proof", login.proof, rule::AtMost{limits::login_line_bytes_max});
}

std::span<const PacketRow> link_rows() {
  static constexpr std::array rows = {
      packet_row<Hello>("hello"),
      packet_row<Join>("join"),
      packet_row<Joined>("joined"),
      packet_row<Login>("login"),
  };
  return rows;
}

}  // namespace bellwether
