#include "settings/command_line.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/journal.hpp"
#include "settings/arguments.hpp"
#include "settings/plain_text.hpp"
#include "settings/sources.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::settings {
namespace {

constexpr int usage_error = 2;

std::string help_row(const std::string& name, const std::string& description) {
  constexpr std::size_t description_column = 30;
  const std::string next_line = "\n" + std::string(description_column, ' ');
  std::string row = "  " + name;
  row += row.size() < description_column ? std::string(description_column - row.size(), ' ') : next_line;
  for (const char letter : description) row += letter == '\n' ? next_line : std::string(1, letter);
  return row + "\n";
}

std::string help_row(const Command& command, const Flag& flag) {
  const auto comma = flag.names.find(',');
  std::string text =
      comma == std::string::npos ? flag.names : flag.names.substr(comma + 1) + "," + long_name(flag);
  if (!flag.value.empty() || !flag.reader.choices.empty() || !flag.usual.empty()) text += " " + flag.value;
  if (!flag.reader.choices.empty()) text += ":{" + flag.reader.choices + "}";
  if (!flag.usual.empty()) text += "=" + flag.usual;
  if (flag.may_repeat) text += " ...";
  if (flag.is_required) text += " REQUIRED";
  if (flag.has_variable && command.config_flag.empty()) text += " (Env:" + variable_of(long_name(flag)) + ")";
  if (!flag.needs.empty()) text += " Needs: " + flag.needs;
  if (!flag.excludes.empty()) text += " Excludes:";
  for (const std::string& other : flag.excludes) text += " " + other;
  return help_row(text, flag.help);
}

bool is_in_section(const Command& command, const std::string& name) {
  return std::ranges::any_of(command.sections, [&](const HelpSection& section) {
    return std::ranges::count(section.names, name) > 0;
  });
}

std::string help_section(const Command& command, const HelpSection& section) {
  std::string text = "\n" + section.title + ":\n";
  for (const std::string& name : section.names) {
    for (const Flag& flag : command.flags)
      if (long_name(flag) == name) text += help_row(command, flag);
    for (const Command& each : command.commands)
      if (each.name == name) text += help_row(each.name, each.what);
  }
  return text;
}

// packaging/describe.py makes the manual pages and the completions of this text.
std::string help_text(const Command& command, const std::string& name) {
  std::string usage = "Usage: " + name + " [OPTIONS]";
  std::string arguments;
  std::string flags = help_row("-h,--help", "Print this help message and exit");
  for (const Flag& flag : command.flags) {
    if (is_in_section(command, long_name(flag))) continue;
    (is_argument(flag) ? arguments : flags) += help_row(command, flag);
    if (!is_argument(flag)) continue;
    const std::string word = flag.names + (flag.may_repeat ? "..." : "");
    usage += flag.is_required ? " " + word : " [" + word + "]";
  }
  if (!command.version.empty())
    flags += help_row("--version", "Display program version information and exit");

  std::string text = command.what + "\n" + usage + (command.commands.empty() ? "\n" : " SUBCOMMAND\n");
  if (!arguments.empty()) text += "\nPositionals:\n" + arguments;
  text += "\nOptions:\n" + flags;
  for (const HelpSection& section : command.sections) text += help_section(command, section);
  HelpSection others{"Subcommands", {}};
  for (const Command& each : command.commands)
    if (!is_in_section(command, each.name)) others.names.push_back(each.name);
  if (!others.names.empty()) text += help_section(command, others);
  return text + "\n" + command.footer + (command.footer.empty() ? "" : "\n");
}

std::vector<std::string> names_of_flags(const Command& command) {
  std::vector<std::string> names;
  for (const Flag& flag : command.flags)
    if (!is_argument(flag)) names.push_back(long_name(flag));
  return names;
}

std::string about_unexpected(const Command& command, const std::string& word) {
  if (!word.starts_with('-')) {
    const bool takes_files = std::ranges::any_of(
        command.flags, [](const Flag& flag) { return flag.may_repeat && flag.value == "FILE"; });
    std::error_code unknown;
    const bool is_of_pattern = takes_files && std::filesystem::exists(word, unknown);
    return "unexpected argument " + in_quotes(word) +
           (is_of_pattern
                ? ". If the shell has made several names of a pattern, put the pattern in quotes: '*.log'"
                : "");
  }
  const std::string name = word.substr(0, word.find('='));
  return "unknown flag " + name + did_you_mean(name, names_of_flags(command));
}

std::vector<std::string> known_variables(const Command& program) {
  std::vector<std::string> names;
  for (const Flag& flag : program.flags) {
    if (!has_variable(program, flag)) continue;
    names.push_back(variable_of(long_name(flag)));
    if (!flag.stored_name.empty()) names.push_back(variable_of(flag.stored_name));
  }
  for (const Command& command : program.commands) {
    const auto more = known_variables(command);
    names.insert(names.end(), more.begin(), more.end());
  }
  return names;
}

std::string full_name(const Command& program, const Command& command) {
  return &program == &command ? program.name : program.name + " " + command.name;
}

Exit mistake(const Command& program, const Command& command, const std::string& text) {
  const std::string help = (&program == &command ? "" : full_name(program, command) + " ") + "--help";
  std::string line = program.name + ": " + text + "; see " + help;
  std::ranges::replace(line, '\n', ' ');
  return Exit{usage_error, line + "\n"};
}

// Hands the values of all sources to their readers, unless the program has to end. Notes in `given` which flags had one.
std::optional<Exit> act_on(const Command& program, const Arguments& arguments, const Environment& environment,
                           std::set<std::string>& given) {
  const Command& command = *arguments.command;
  if (arguments.asks_for_version) return Exit{0, command.version + "\n"};
  if (arguments.asks_for_help) return Exit{0, help_text(command, full_name(program, command))};
  // A command's name is left over if a flag in front of it has taken it for its value.
  const auto is_left_over = [&](const Command& each) {
    return std::ranges::count(arguments.left_over, each.name) > 0;
  };
  if (!command.commands.empty() && std::ranges::none_of(command.commands, is_left_over))
    return mistake(program, command, "a command is missing");
  if (!arguments.left_over.empty())
    return mistake(program, command, about_unexpected(command, arguments.left_over.front()));

  Sources sources(command);
  for (std::size_t i = 0; i < command.flags.size(); ++i)
    sources.add_command_line(command.flags[i], arguments.values[i]);
  sources.add_environment(environment);
  const auto taken = sources.add_file().and_then([&] { return sources.read(); });
  for (const Flag& flag : command.flags)
    if (sources.is_given(long_name(flag))) given.insert(long_name(flag));
  if (!taken) return mistake(program, command, taken.error().what);
  return std::nullopt;
}

}  // namespace

Outcome read_settings(const Command& program, const std::vector<std::string>& typed,
                      const Environment& environment) {
  Outcome outcome;
  auto arguments = parse_arguments(program, typed);
  if (!arguments) {
    outcome.exit = mistake(program, program, arguments.error().what);
    return outcome;
  }
  const Command& command = *arguments->command;
  if (&command != &program) outcome.command = command.name;
  if (command.passes_arguments_on) {
    outcome.passed_on = std::move(arguments->left_over);
    return outcome;
  }
  outcome.exit = act_on(program, *arguments, environment, outcome.given);
  outcome.warnings = misnamed_variables(environment, known_variables(program));
  return outcome;
}

int print_exit(const Exit& exit) {
  if (exit.status == 0) {
    std::fputs(exit.text.c_str(), stdout);
  } else {
    journal::print(journal::Priority::error, exit.text);
  }
  return exit.status;
}

std::optional<int> read_command_line(const Command& program, int count, char** arguments, Outcome& outcome) {
  outcome = read_settings(program, {arguments + 1, arguments + count}, environment_of_process());
  for (const std::string& warning : outcome.warnings)
    journal::print(journal::Priority::warning, program.name + ": " + warning + "\n");
  if (!outcome.exit) return std::nullopt;
  return print_exit(*outcome.exit);
}

int refuse(const Command& program, const std::string& why) {
  return print_exit(mistake(program, program, why));
}

}  // namespace bellwether::settings
