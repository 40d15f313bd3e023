#include "ctl/cluster/member_choice.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <system_error>

#include "base/join.hpp"
#include "settings/address.hpp"
#include "settings/number.hpp"
#include "transport/address.hpp"

namespace bellwether::ctl {
namespace {

std::string in_words(const MemberStatus& member) {
  return std::to_string(number(member.id)) + " at " + member.address;
}

}  // namespace

Result<MemberStatus> choose_member(const std::vector<MemberStatus>& members, const std::string& word) {
  const auto id = settings::read_whole_number(word);
  std::string address;
  if (!id) {
    const auto read = settings::read_address(word, {.host = "127.0.0.1", .port = settings::usual_port});
    if (!read) return std::unexpected(read.error());
    address = to_string(*read);
  }
  for (const MemberStatus& member : members)
    if (id ? number(member.id) == *id : member.address == address) return member;
  std::vector<MemberStatus> of_that_name;
  std::ranges::copy_if(members, std::back_inserter(of_that_name),
                       [&](const MemberStatus& member) { return member.name == word; });
  if (of_that_name.size() == 1) return of_that_name.front();
  if (of_that_name.size() > 1) {
    const std::string all = join(of_that_name, ", ", in_words);
    return failure(std::errc::invalid_argument,
                   "several members are called " + word + ": " + all + ". Name one by its id");
  }
  std::string why = "the cluster has no member " + (id ? word : "at " + address);
  for (const MemberStatus& member : members)
    if (id && member.address.ends_with(":" + word)) why += "; this is the port of member " + in_words(member);
  return failure(std::errc::invalid_argument, why + "; bellwetherctl members lists the members");
}

std::string question_before_removal(const std::vector<MemberStatus>& members, const MemberStatus& chosen) {
  std::string silent;
  std::size_t voters = 0;
  for (const MemberStatus& member : members) {
    if (member.id == chosen.id) continue;
    if (member.vote) ++voters;
    if (!member.reachable) add_to_list(silent, in_words(member));
  }
  std::string text = "Member " + in_words(chosen) + (chosen.reachable ? " answers" : " does not answer");
  if (chosen.reachable && !silent.empty()) text += ", while others do not: " + silent;
  return text + ". Remove member " + std::to_string(number(chosen.id)) + ", so that " +
         std::to_string(voters) + (voters == 1 ? " voter remains?" : " voters remain?");
}

}  // namespace bellwether::ctl
