// settings/flag.hpp: a program's flags, arguments and commands, described once for the command line, the environment, the
// configuration file and --help.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::settings {

// Takes a value as it was typed; readers.hpp has one for each kind.
struct Reader {
  std::function<Result<void>(std::string_view)> take;
  std::string choices{};  // for --help: "text,json"; empty: any value
};

struct Flag {
  std::string names;    // "--offsets", or "--follow,-f"; without dashes it is an argument: "ID"
  std::string value{};  // how --help calls the value, such as HOST:PORT; empty: a switch, which is on or off
  std::string usual{};  // the value where nobody gives one, for --help
  std::string help;
  Reader reader;

  std::size_t values = 1;  // so many follow it
  bool may_repeat = false;
  bool is_required = false;
  bool has_variable = false;            // BELLWETHER_NAME says the same
  bool is_never_empty = false;          // an empty value is a mistake, and does not count as none
  std::vector<std::string> excludes{};  // the first names of flags that cannot stand beside it
  std::string needs{};                  // the flag without which it says nothing
  // An argument may also be written as this flag, which --help does not show.
  std::string as_flag{};
  // Variables and configuration files outlive an upgrade, so they may use this former name. The command line may not.
  std::string stored_name{};
  // The flag is too dangerous to be inherited from a variable or a configuration file.
  bool is_for_command_line_only = false;
  // Is called for each value of a variable or a configuration file that a stronger source overrides.
  std::function<void(const std::string& value, const std::string& place)> on_overridden{};
};

// A heading of --help, with the flags or commands that are listed below it.
struct HelpSection {
  std::string title;
  std::vector<std::string> names;
};

struct Command {  // a program, or one of its commands
  std::string name;
  std::string what;
  std::vector<Flag> flags{};
  std::vector<Command> commands{};
  std::string footer{};   // of --help
  std::string version{};  // what --version says; a program has it, its commands have none

  // The flag that names a configuration file. A program that has one takes each flag from there and from a variable.
  std::string config_flag{};
  std::string dashed_number{};       // the flag for which -20 is short
  bool passes_arguments_on = false;  // to another program, as they are
  // What no section names is listed under "Options" or "Subcommands".
  std::vector<HelpSection> sections{};
};

std::string long_name(const Flag& flag);  // "--follow", "ID"
bool is_argument(const Flag& flag);       // it has a place on the command line, and no name there
bool is_switch(const Flag& flag);
// Ignores case and dashes. An empty `known` matches nothing.
bool is_same_name(std::string_view known, std::string_view typed);
bool has_variable(const Command& command, const Flag& flag);

}  // namespace bellwether::settings
