// bellwetherctl put KEY [VALUE]: stores a value, unless what was typed looks like a mistake that would store another one.
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/input.hpp"

namespace bellwether::ctl {
namespace {

// Returns what speaks against the words as they were typed, or an empty text.
std::string doubt(const Options& options) {
  const std::string& key = options.key;
  if (key.empty()) return "the key is empty. Is a variable unset?";
  const auto equals = key.find('=');
  if (!options.value && !options.reads_stdin && options.file.empty() && equals != std::string::npos) {
    return "this would read a value for the key " + key + ". To store " + key.substr(equals + 1) + " under " +
           key.substr(0, equals) + ", use a space instead of the =";
  }
  std::error_code error;
  if (options.value && options.value->starts_with('@') &&
      std::filesystem::is_regular_file(options.value->substr(1), error)) {
    return "this would store the text " + *options.value +
           ". To store the file's contents: bellwetherctl put " + key + " --file " + options.value->substr(1);
  }
  return {};
}

int refuse(const std::string& why) {
  return not_done("nothing was stored: " + why + ". Use --yes if that is intended");
}

}  // namespace

int run_put(const Options& options) {
  if (const std::string why = options.yes ? "" : doubt(options); !why.empty()) return refuse(why);
  std::string value = options.value.value_or("");
  if (!options.file.empty()) {
    auto read = read_input(options.file);
    if (!read) return not_done(read.error().what);
    value = *std::move(read);
  } else if (!options.value) {
    if (::isatty(STDIN_FILENO) == 1) std::fputs("bellwetherctl: type the value; Ctrl-D ends it\n", stderr);
    value = read_input({}).value_or("");
    // An unset variable gives no dash: whoever types it means the standard input as it is.
    if (value.empty() && !options.reads_stdin && !options.yes)
      return refuse(
          "no value was given, and the standard input is empty. Is a variable unset? '' is an empty value");
  }
  const auto answer =
      ask_store(options, {.method = "PUT", .target = path_of_key(options.key), .body = std::move(value)});
  if (!answer) return not_done(answer.error().what);
  return print_done(options, options.key + " is stored");
}

}  // namespace bellwether::ctl
