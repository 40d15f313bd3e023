// ctl/cluster/member_choice.hpp: which member a person means, and what he should know before he removes it. Ids follow the
// order of joining, so the member with the id 2 may be another one than the node on port 8002.
// Errors:  there is no such member; the text names the one that was probably meant.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

// `word` is an id, an address, or the name of one member.
Result<MemberStatus> choose_member(const std::vector<MemberStatus>& members, const std::string& word);

std::string question_before_removal(const std::vector<MemberStatus>& members, const MemberStatus& chosen);

}  // namespace bellwether::ctl
