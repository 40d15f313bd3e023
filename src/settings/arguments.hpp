// settings/arguments.hpp: parses a command line as people type it: which word is which flag, value or argument.
// Threads: no state.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "settings/flag.hpp"

namespace bellwether::settings {

struct Arguments {
  // The one that was named; the program itself where none was.
  const Command* command = nullptr;
  std::vector<std::vector<std::string>> values{};  // for each of the command's flags
  std::vector<std::string> left_over{};  // the words that no flag takes; all, if the command passes them on
  bool asks_for_help = false;
  bool asks_for_version = false;
};

// Takes -myport and --MyPort for --myport, flags in front of the command, "help COMMAND", and -20 where that has a meaning.
// Errors: a command that nobody knows, and a flag without its value.
Result<Arguments> parse_arguments(const Command& program, const std::vector<std::string>& typed);

}  // namespace bellwether::settings
