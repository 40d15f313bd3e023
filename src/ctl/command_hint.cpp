#include "ctl/command_hint.hpp"

#include <array>
#include <string_view>
#include <utility>

#include "base/printable.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

// The word after the typed ones replaces NAME. A final space means that such a word is needed.
constexpr auto habits = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"topic create ", "topic NAME --partitions 1"},
    {"topic delete ", "topic NAME --remove"},
    {"topic describe ", "topic NAME"},
    {"topic produce ", "append --topic NAME"},
    {"topic consume ", "tail --topic NAME --follow"},
    {"topics create", "topic NAME --partitions 1"},
    {"topics delete", "topic NAME --remove"},
    {"topics list", "topics"},
    {"group describe ", "group NAME"},
    {"group delete ", "group NAME --remove"},
    {"groups list", "groups"},
    {"queue create ", "queue NAME"},
    {"queues list", "queues"},
    {"tail ", "tail --topic NAME"},
    {"produce", "append --topic NAME"},
    {"consume", "tail --topic NAME --follow"},
    {"kv get", "get NAME"},
    {"kv put", "put NAME VALUE"},
    {"member list", "members"},
    {"health", "doctor"},
});

}  // namespace

std::string command_hint(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    const bool may_be_value = at > 0 && arguments[at - 1].starts_with('-');
    if (!arguments[at].starts_with('-') && !may_be_value) words.push_back(arguments[at]);
  }
  std::string typed;
  for (std::size_t at = 0; at < words.size(); ++at) {
    typed += (at == 0 ? "" : " ") + words[at];
    const bool has_name = at + 1 < words.size();
    for (const auto& [habit, ours] : habits) {
      if (habit != typed && !(has_name && habit == typed + " ")) continue;
      std::string command(ours);
      if (const std::size_t name = command.find("NAME"); has_name && name != std::string::npos)
        command.replace(name, 4, printable(settings::shell_word(words[at + 1])));
      return "Did you mean: bellwetherctl " + command + "\n";
    }
  }
  return {};
}

}  // namespace bellwether::ctl
