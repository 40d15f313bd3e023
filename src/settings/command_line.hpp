// settings/command_line.hpp: reads everything that a person tells a program: its flags, its variables and its file. The words
// of the command line are told apart by settings/arguments.hpp.
// Errors:  one line that names the place, what is wrong there, and the cure; exit status 2.
// Threads: one.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "settings/environment.hpp"
#include "settings/flag.hpp"

namespace bellwether::settings {

struct Exit {  // --help, --version, or a mistake
  int status = 0;
  std::string text;  // status 0: for stdout; else for stderr
};

// Prints the text, and returns the status.
int print_exit(const Exit& exit);

struct Outcome {
  std::optional<Exit> exit;            // set: the program ends at once
  std::string command;                 // that was named; empty where a program has none
  std::set<std::string> given;         // "--myport": from whichever source
  std::vector<std::string> passed_on;  // the arguments of a command that passes them on
  std::vector<std::string> warnings;   // about variables that nobody reads
};

// The values are in the variables of the readers.
Outcome read_settings(const Command& program, const std::vector<std::string>& typed,
                      const Environment& environment);

// For main: reads, prints what there is to print, and returns the exit status if the program ends.
std::optional<int> read_command_line(const Command& program, int count, char** arguments, Outcome& outcome);

// For what only the program itself can find wrong: says it, and returns the exit status.
int refuse(const Command& program, const std::string& why);

}  // namespace bellwether::settings
