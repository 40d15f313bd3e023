#include "settings/sources.hpp"

#include <algorithm>
#include <utility>

#include "settings/config_file.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"
#include "settings/suggestion.hpp"

namespace bellwether::settings {
namespace {

std::unexpected<Error> wrong(const std::string& place, const std::string& why) {
  return failure(std::errc::invalid_argument, place + ": " + why);
}

std::unexpected<Error> together(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

bool exclude_each_other(const Flag& left, const Flag& right) {
  return std::ranges::count(left.excludes, long_name(right)) > 0 ||
         std::ranges::count(right.excludes, long_name(left)) > 0;
}

// As a line of the file names it: without dashes.
std::string name_in_file(const Flag& flag) { return long_name(flag).substr(2); }

}  // namespace

void Sources::add_command_line(const Flag& flag, const std::vector<std::string>& values) {
  for (const std::string& value : values) given_[place_of(flag)].push_back({value, long_name(flag)});
}

std::vector<bool> Sources::find_open() const {
  std::vector<bool> open;
  for (const Flag& flag : command_.flags) {
    open.push_back(std::ranges::none_of(command_.flags, [&](const Flag& other) {
      return !given_[place_of(other)].empty() && (&other == &flag || exclude_each_other(flag, other));
    }));
  }
  return open;
}

// An empty variable counts as unset: Compose's ${NAME:-} and lines as NAME= hand them over. Not so where a node would then
// start without the protection that its owner has meant to give it.
void Sources::add_environment(const Environment& environment) {
  const std::vector<bool> open = find_open();
  for (const Flag& flag : command_.flags) {
    std::string name = variable_of(long_name(flag));
    const bool is_set = environment.contains(name) && !trimmed(environment.at(name)).empty();
    if (!is_set && !flag.stored_name.empty()) name = variable_of(flag.stored_name);
    const auto variable = environment.find(name);
    if (variable != environment.end() && !open[place_of(flag)] && flag.on_overridden)
      flag.on_overridden(variable->second, name);
    if (variable == environment.end() || !has_variable(command_, flag) || !open[place_of(flag)]) continue;
    if (is_service_link(name, variable->second)) continue;
    if (!trimmed(variable->second).empty() || flag.is_never_empty)
      given_[place_of(flag)] = {{variable->second, name}};
  }
}

Result<void> Sources::add_file() {
  const auto config = std::ranges::find(command_.flags, command_.config_flag, long_name);
  if (config == command_.flags.end() || given_[place_of(*config)].empty()) return {};
  const GivenValue& named = given_[place_of(*config)].back();
  std::string path;
  if (const auto taken = into_path(path).take(named.text); !taken)
    return wrong(named.place, taken.error().what);
  const auto lines = read_config_file(path);
  if (!lines) return wrong(named.place, lines.error().what);

  const std::vector<bool> open = find_open();
  std::vector<std::string> names;
  for (const Flag& flag : command_.flags)
    if (&flag != &*config) names.push_back(name_in_file(flag));
  for (const FileLine& line : *lines) {
    const auto flag = std::ranges::find_if(command_.flags, [&](const Flag& each) {
      return &each != &*config &&
             (is_same_name(name_in_file(each), line.name) || is_same_name(each.stored_name, line.name));
    });
    if (flag == command_.flags.end())
      return wrong(line.place, "unknown name " + in_quotes(line.name) + did_you_mean(line.name, names));
    const std::string place = line.place + ": " + name_in_file(*flag);
    if (flag->is_for_command_line_only) return wrong(place, "this flag works only on the command line");
    if (is_switch(*flag) && line.value && line.value->empty())
      return wrong(place, "there is no value after the =; write true or false");
    const std::string value = line.value ? *line.value : is_switch(*flag) ? "true" : "";
    if (open[place_of(*flag)] && (!value.empty() || flag->is_never_empty))
      given_[place_of(*flag)].push_back({value, place});
    if (!open[place_of(*flag)] && flag->on_overridden) flag->on_overridden(value, line.place);
  }
  return {};
}

Result<void> Sources::check_together() const {
  for (const Flag& flag : command_.flags) {
    const auto& values = given_[place_of(flag)];
    if (flag.is_required && values.empty()) return together(long_name(flag) + " is required: " + flag.help);
    const auto differs = [&](const GivenValue& value) { return value.text != values.front().text; };
    if (!flag.may_repeat && flag.values == 1 && std::ranges::any_of(values, differs))
      return together(values.back().place + " is given twice, as " + in_quotes(values.front().text) +
                      " and as " + in_quotes(values.back().text));
    if (!values.empty() && !flag.needs.empty() && !is_given(flag.needs))
      return together(values.front().place + " requires " + flag.needs);
    for (const Flag& other : command_.flags) {
      if (!values.empty() && !given_[place_of(other)].empty() && exclude_each_other(flag, other))
        return together(values.front().place + " cannot be combined with " +
                        given_[place_of(other)].front().place);
    }
  }
  return {};
}

Result<void> Sources::read() const {
  if (auto fits = check_together(); !fits) return fits;
  for (const Flag& flag : command_.flags) {
    for (const GivenValue& value : given_[place_of(flag)]) {
      if (const auto taken = flag.reader.take(value.text); !taken)
        return wrong(value.place, taken.error().what);
    }
  }
  return {};
}

bool Sources::is_given(const std::string& name) const {
  const auto flag = std::ranges::find(command_.flags, name, long_name);
  return flag != command_.flags.end() && !given_[place_of(*flag)].empty();
}

}  // namespace bellwether::settings
