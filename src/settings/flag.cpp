#include "settings/flag.hpp"

#include "settings/plain_text.hpp"

namespace bellwether::settings {

std::string long_name(const Flag& flag) { return flag.names.substr(0, flag.names.find(',')); }

bool is_argument(const Flag& flag) { return !flag.names.starts_with('-'); }

bool is_switch(const Flag& flag) { return flag.value.empty() && !is_argument(flag); }

bool is_same_name(std::string_view known, std::string_view typed) {
  return !known.empty() && name_key(known) == name_key(typed);
}

bool has_variable(const Command& command, const Flag& flag) {
  return !flag.is_for_command_line_only &&
         (!is_argument(flag) && (flag.has_variable || !command.config_flag.empty()));
}

}  // namespace bellwether::settings
