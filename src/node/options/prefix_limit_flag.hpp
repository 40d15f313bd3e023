// node/options/prefix_limit_flag.hpp: the flag --prefix-limit (docs/internals/shares.md, SH3).
#pragma once

#include <vector>

#include "protocol/share_rule.hpp"
#include "settings/flag.hpp"

namespace bellwether::node {

// The flag keeps `limits` sorted by prefix, so that members can compare theirs.
settings::Flag prefix_limit_flag(std::vector<PrefixLimit>& limits);

}  // namespace bellwether::node
