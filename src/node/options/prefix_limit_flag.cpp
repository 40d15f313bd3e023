#include "node/options/prefix_limit_flag.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "node/options/list_readers.hpp"
#include "protocol/topic_name.hpp"
#include "settings/readers.hpp"

namespace bellwether::node {
namespace {

Result<void> add_prefix_limit(std::vector<PrefixLimit>& limits, std::string_view text) {
  const std::size_t equals = text.find('=');
  const std::string prefix(text.substr(0, equals));
  // One or two dots are no topic's name, but a name may begin with them.
  if (equals == std::string_view::npos || !(is_log_name(prefix) || prefix == "." || prefix == "..")) {
    return failure(std::errc::invalid_argument,
                   "write PREFIX=SIZE, such as shop.=100G, with the letters, digits and . _ - that the names "
                   "of the topics begin with");
  }
  std::uint64_t bytes = 0;
  // A size without a unit would be a few bytes, which is never meant.
  if (auto taken = settings::into_size(bytes, limits::kib).take(text.substr(equals + 1)); !taken)
    return taken;
  const auto position = std::ranges::lower_bound(limits, prefix, {}, &PrefixLimit::prefix);
  if (position != limits.end() && position->prefix == prefix)
    return failure(std::errc::invalid_argument, "the prefix " + prefix + " has a limit already");
  if (limits.size() == prefix_limits_max) {
    return failure(std::errc::invalid_argument,
                   "at most " + std::to_string(prefix_limits_max) + " prefixes can have a limit");
  }
  limits.insert(position, {prefix, bytes});
  return {};
}

}  // namespace

settings::Flag prefix_limit_flag(std::vector<PrefixLimit>& limits) {
  return {.names = "--prefix-limit",
          .value = "PREFIX=SIZE",
          .help =
              "refuse appends to the topics with this prefix while they hold this much, such as "
              "shop.=100G; set it on every member",
          .reader =
              for_each_in_list({[&limits](std::string_view text) { return add_prefix_limit(limits, text); }}),
          .may_repeat = true};
}

}  // namespace bellwether::node
