#include "settings/arguments.hpp"

#include <algorithm>
#include <optional>
#include <sstream>
#include <string_view>
#include <tuple>
#include <utility>

#include "settings/plain_text.hpp"
#include "settings/readers.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::settings {
namespace {

// What word processors and web pages make of one or two dashes.
constexpr std::string_view typeset_dashes[] = {"–", "—", "−"};

struct LongFlag {
  const Flag* flag = nullptr;
  std::optional<std::string> value;  // that stands behind a = in the same word
};

std::string_view without_dashes(std::string_view word) {
  for (const std::string_view dash : typeset_dashes)
    if (word.starts_with(dash)) return without_dashes(word.substr(dash.size()));
  return word.starts_with('-') ? without_dashes(word.substr(1)) : word;
}

// Returns the key of the name in --NAME or --NAME=VALUE, or an empty text for any other word, such as -f.
std::string key_of_long_flag(std::string_view word) {
  const std::string_view rest = without_dashes(word);
  const std::string key = name_key(rest.substr(0, rest.find('=')));
  return rest.size() == word.size() || key.size() < 2 ? "" : key;
}

LongFlag find_by_key(const Command& command, std::string_view key, std::string_view word) {
  const auto flag = std::ranges::find_if(command.flags, [key](const Flag& each) {
    return is_same_name(is_argument(each) ? each.as_flag : long_name(each), key);
  });
  if (flag == command.flags.end()) return {};
  const auto equals = word.find('=');
  return {&*flag, equals == word.npos ? std::nullopt : std::optional(std::string(word.substr(equals + 1)))};
}

LongFlag find_long_flag(const Command& command, std::string_view word) {
  return find_by_key(command, key_of_long_flag(word), word);
}

// Finds the flag that has replaced the one in `word`.
LongFlag find_successor(const Command& command, std::string_view word) {
  return find_by_key(command, successor_of(key_of_long_flag(word)), word);
}

const Flag* find_short_flag(const Command& command, char letter) {
  const std::string name = std::string(",-") + letter;
  const auto flag =
      std::ranges::find_if(command.flags, [&](const Flag& each) { return each.names.ends_with(name); });
  return flag == command.flags.end() ? nullptr : &*flag;
}

// The flag whose value is the next word, if `word` is one like -n or -fn.
const Flag* waiting_short_flag(const Command& command, std::string_view word) {
  if (!word.starts_with('-')) return nullptr;
  for (std::size_t i = 1; i < word.size(); ++i) {
    const Flag* flag = find_short_flag(command, word[i]);
    if (flag == nullptr || !is_switch(*flag))
      return i + 1 == word.size() ? flag : nullptr;  // -n20 has its value
  }
  return nullptr;
}

bool is_dashed_number(std::string_view word) {
  return word.size() > 1 && word.front() == '-' && word.find_first_not_of("0123456789", 1) == word.npos;
}

// "--json is nice" is a message: no flag has a blank in its name.
bool is_sentence(std::string_view word) {
  return word.starts_with('-') && word.substr(0, word.find('=')).find_first_of(" \t\n") != word.npos;
}

// A dash or two in front of a name. "-", "-5" and "---" are arguments.
bool looks_like_flag(std::string_view word) {
  const std::size_t dashes = word.starts_with("--") ? 2 : 1;
  const std::string_view no_names = dashes == 2 ? "-! \n" : "! \n0123456789";
  return word.starts_with('-') && word.size() > dashes && no_names.find(word[dashes]) == no_names.npos;
}

class Parser {
 public:
  Parser(const Command& command, const std::vector<std::string>& typed) : command_(command), typed_(typed) {
    parsed_.command = &command;
    parsed_.values.resize(command.flags.size());
  }

  Result<Arguments> parse() {
    while (at_ < typed_.size() && typed_[at_] != "--") take_word(typed_[at_++]);
    if (!lacks_value_.empty()) return failure(std::errc::invalid_argument, lacks_value_);
    while (++at_ < typed_.size()) take_argument(typed_[at_]);  // behind the --
    return std::move(parsed_);
  }

 private:
  void take_word(const std::string& word) {
    const std::string_view rest = without_dashes(word);
    const std::string key = rest.size() < word.size() ? name_key(rest) : "";
    if (const LongFlag found = find_long_flag(command_, word); found.flag != nullptr) {
      take_flag(*found.flag, found.value);
    } else if (find_successor(command_, word).flag != nullptr) {
      // With a typeset dash the word would otherwise pass for an argument, and be stored as a message.
      parsed_.left_over.push_back("--" + std::string(rest));
    } else if (!command_.dashed_number.empty() && is_dashed_number(word)) {
      take_flag(*find_long_flag(command_, command_.dashed_number).flag, word);
    } else if (key == "help" || word.starts_with("--help=")) {
      parsed_.asks_for_help = true;
    } else if (!command_.version.empty() && (key == "version" || word.starts_with("--version="))) {
      bool is_on = true;
      if (key != "version") std::ignore = into_switch(is_on).take(word.substr(word.find('=') + 1));
      parsed_.asks_for_version = is_on;
    } else if (is_sentence(word)) {
      take_argument(word);
    } else {
      take_letters(word);
    }
  }

  // Takes flags of one letter, as in -f, -fn 20 and -fn20. Any other word is an argument or left over.
  void take_letters(const std::string& word) {
    if (!looks_like_flag(word)) return take_argument(word);
    const Flag* flag = find_short_flag(command_, word[1]);
    const std::string rest = word.substr(2);
    if (flag == nullptr && word[1] != 'h') return parsed_.left_over.push_back(word);
    if (flag != nullptr && !is_switch(*flag))
      return take_flag(*flag, rest.empty() ? std::nullopt : std::optional(rest));
    if (flag != nullptr) take_flag(*flag, std::nullopt);
    if (flag == nullptr) parsed_.asks_for_help = true;
    if (!rest.empty()) take_letters("-" + rest);
  }

  // `attached` stood in the flag's own word.
  void take_flag(const Flag& flag, const std::optional<std::string>& attached) {
    auto& values = parsed_.values[static_cast<std::size_t>(&flag - command_.flags.data())];
    if (is_switch(flag))
      return values.push_back(attached.value_or("").empty() || attached == "{}" ? "true" : *attached);
    if (!attached && typed_.size() - at_ < flag.values) {
      lacks_value_ = long_name(flag) + " needs a value: " + flag.value;
      at_ = typed_.size();
      return;
    }
    // The first value may look like anything. A flag ends the further ones.
    values.push_back(attached ? *attached : typed_[at_++]);
    for (std::size_t i = 1; i < flag.values && at_ < typed_.size(); ++i) {
      if (typed_[at_] != "--" && !looks_like_flag(typed_[at_])) values.push_back(typed_[at_++]);
    }
  }

  void take_argument(const std::string& word) {
    for (std::size_t i = 0; i < command_.flags.size(); ++i) {
      const Flag& flag = command_.flags[i];
      auto& values = parsed_.values[i];
      if (!is_argument(flag) || (!flag.may_repeat && values.size() == flag.values)) continue;
      if (!flag.may_repeat || !word.starts_with('[') || !word.ends_with(']')) return values.push_back(word);
      // An argument that may repeat can be a list: [one,two].
      std::istringstream list(word.substr(1, word.size() - 2));
      for (std::string part; std::getline(list, part, ',');)
        if (!part.empty()) take_argument(part);
      return;
    }
    parsed_.left_over.push_back(word);
  }

  const Command& command_;
  const std::vector<std::string>& typed_;
  std::size_t at_ = 0;
  Arguments parsed_;
  std::string lacks_value_;
};

// How many words a flag in front of the command takes, whichever command has it; 0: it is no flag.
std::size_t words_of_flag(const Command& program, std::string_view word) {
  if (word.size() < 2 || without_dashes(word).size() == word.size()) return 0;
  for (const Command& command : program.commands) {
    for (const LongFlag& found : {find_long_flag(command, word), find_successor(command, word)}) {
      if (found.flag != nullptr && !is_switch(*found.flag) && !found.value) return 1 + found.flag->values;
    }
    if (const Flag* flag = waiting_short_flag(command, word)) return 1 + flag->values;
  }
  return 1;
}

// Takes the name of the command out of the words.
std::string cut_command(const Command& program, std::vector<std::string>& words) {
  std::size_t at = 0;
  while (at < words.size() && words_of_flag(program, words[at]) > 0) at += words_of_flag(program, words[at]);
  if (at >= words.size()) return {};
  const auto place = words.begin() + static_cast<std::ptrdiff_t>(at);
  std::string name = std::move(*place);
  words.erase(place);
  return name;
}

Result<const Command*> find_command(const Command& program, const std::string& name) {
  std::vector<std::string> names;
  for (const Command& command : program.commands) {
    if (is_same_name(command.name, name)) return &command;
    names.push_back(command.name);
  }
  return failure(std::errc::invalid_argument,
                 "there is no command " + in_quotes(name) + did_you_mean(name, names));
}

Result<Arguments> parse_for(const Command& command, const std::vector<std::string>& words) {
  if (command.passes_arguments_on) return Arguments{.command = &command, .left_over = words};
  return Parser(command, words).parse();
}

}  // namespace

Result<Arguments> parse_arguments(const Command& program, const std::vector<std::string>& typed) {
  if (program.commands.empty()) return parse_for(program, typed);
  std::vector<std::string> words = typed;
  std::string name = cut_command(program, words);
  if (name == "help") {
    name = cut_command(program, words);
    words = {"--help"};
  }
  if (name.empty() || (!words.empty() && words.front() == "--version")) return parse_for(program, words);
  const auto command = find_command(program, name);
  if (!command) return std::unexpected(command.error());
  return parse_for(**command, words);
}

}  // namespace bellwether::settings
