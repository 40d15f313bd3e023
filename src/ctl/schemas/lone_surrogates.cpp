#include "ctl/schemas/lone_surrogates.hpp"

#include <cstddef>

#include "base/json_surrogates.hpp"

namespace bellwether::ctl {

std::optional<std::string> escape_lone_surrogates(std::string_view json) {
  std::string escaped;
  std::size_t copied = 0;
  for_each_lone_surrogate(json, [&](std::size_t at) {
    escaped.append(json.substr(copied, at - copied)).push_back('\\');
    copied = at;
  });
  if (escaped.empty()) return std::nullopt;
  return escaped.append(json.substr(copied));
}

}  // namespace bellwether::ctl
