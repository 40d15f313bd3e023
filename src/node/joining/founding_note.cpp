#include "node/joining/founding_note.hpp"

#include <algorithm>
#include <fstream>

#include "node/joining/contact.hpp"
#include "storage/files/posix_folder.hpp"

namespace bellwether::node {

std::optional<FoundingNote> read_founding_note(const std::filesystem::path& directory,
                                               const std::string& cluster) {
  std::ifstream file(directory / FoundingNote::file_name);
  FoundingNote note;
  if (!(file >> note.cluster >> note.founded_ms) || note.cluster != cluster) return std::nullopt;
  std::uint64_t id = 0;
  if (!(file >> note.claimed_address >> note.claimant.cluster >> id >> note.claimant.member.address))
    return FoundingNote{cluster, note.founded_ms};
  note.claimant.member.id = NodeId{id};
  return note;
}

Result<void> write_founding_note(const std::filesystem::path& directory, const FoundingNote& note) {
  std::string text = note.cluster + " " + std::to_string(note.founded_ms) + "\n";
  if (!note.claimed_address.empty()) {
    const auto& [cluster, member] = note.claimant;
    text += note.claimed_address + " " + cluster + " " + std::to_string(number(member.id)) + " " +
            member.address + "\n";
  }
  storage::PosixFolder folder(directory);
  return storage::replace_text(folder, FoundingNote::file_name, text);
}

Result<void> store_claim(const std::filesystem::path& directory, const FoundingNote& note,
                         const std::string& address, const Successor& claimant) {
  return write_founding_note(directory, {note.cluster, note.founded_ms, address, claimant});
}

bool may_claim(const StatusAnswer& status) {
  const auto self = std::ranges::find(status.members, status.id, &MemberStatus::id);
  return self != status.members.end() && self->vote && !is_temporary(status.cluster);
}

bool has_member_at(const StatusAnswer& status, const std::string& address) {
  return std::ranges::find(status.members, address, &MemberStatus::address) != status.members.end();
}

bool must_give_way(const FoundingNote& note, const state::Members& members, const StatusAnswer& claimant,
                   std::uint64_t now_ms) {
  constexpr auto within_ms =
      static_cast<std::uint64_t>(std::chrono::milliseconds(FoundingNote::gives_way_within).count());
  if (now_ms > note.founded_ms + within_ms) return false;
  if (members.voters().size() == 1) return true;
  // Two of five members may have lost their disks together. The second one has no majority without the founder.
  const auto is_claimed = [&](NodeId voter) {
    return has_member_at(claimant, members.all().at(voter).address);
  };
  return members.voters().size() == 2 && claimant.leader && std::ranges::all_of(members.voters(), is_claimed);
}

}  // namespace bellwether::node
