#include "access/grant.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <ranges>

#include "access/host_permission.hpp"
#include "base/ascii.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"

namespace bellwether::access {
namespace {

struct RightName {
  Right right;
  std::string_view word;
};
// In a grant stand those from `monitor` on.
constexpr auto right_names = std::to_array<RightName>({{Right::none, "none"},
                                                       {Right::token, "token"},
                                                       {Right::monitor, "monitor"},
                                                       {Right::view, "view"},
                                                       {Right::append, "append"},
                                                       {Right::manage, "manage"},
                                                       {Right::group, "group"},
                                                       {Right::keys, "get"},
                                                       {Right::services, "services"},
                                                       {Right::backup, "backup"},
                                                       {Right::operate, "operate"},
                                                       {Right::member, "member"}});
constexpr std::array plain_rights = {Right::backup, Right::operate};
// These words take a name, which is a prefix only if it ends in a separator.
constexpr std::array named_rights = {Right::monitor, Right::view, Right::group, Right::services};
// These words always take a prefix. `read` is `view` with every group.
constexpr auto prefix_words =
    std::to_array<RightName>({{Right::view, "read"}, {Right::append, "append"}, {Right::manage, "manage"}});
// An older release knows no word with this ending, so it refuses the token instead of taking the name for a prefix.
constexpr std::string_view exact_ending = "-topic";

bool is_letter_of_name(char c) {
  return ascii::is_alphanumeric(c) || c == '.' || c == '_' || c == '-' || c == '@';
}

std::unexpected<Error> bad_grant(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

// The end of that day, UTC.
std::optional<std::uint64_t> end_of_day(std::string_view text) {
  if (text.size() != 10 || text[4] != '-' || text[7] != '-') return std::nullopt;
  const auto year = parse_integer<int>(text.substr(0, 4));
  const auto month = parse_integer<unsigned>(text.substr(5, 2));
  const auto day = parse_integer<unsigned>(text.substr(8, 2));
  if (!year || !month || !day) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(*year), std::chrono::month(*month),
                                         std::chrono::day(*day)};
  if (!date.ok() || *year < 1970) return std::nullopt;
  const auto next_day = std::chrono::sys_days(date) + std::chrono::days(1);
  return static_cast<std::uint64_t>(std::chrono::milliseconds(next_day.time_since_epoch()).count());
}

// The prefix of a right. Its letters are those of names and the slash; any other byte is written as %XX.
std::optional<std::string> read_prefix(std::string_view text) {
  std::string prefix;
  while (!text.empty()) {
    if (is_letter_of_name(text.front()) || text.front() == '/') {
      prefix += text.front();
      text.remove_prefix(1);
      continue;
    }
    const auto byte = parse_integer<unsigned>(text.substr(1, 2), 16);
    if (text.front() != '%' || text.size() < 3 || !byte) return std::nullopt;
    prefix += static_cast<char>(*byte);
    text.remove_prefix(3);
  }
  return prefix;
}

// host_prefixes_of() takes the prefix from the text of the grant.
Result<void> check_hosts(std::string_view word) {
  if (word == host_word || is_host_name(word.substr(host_word.size() + 1))) return {};
  return bad_grant("'" + printable(word) +
                   "' names no hosts: write host=PREFIX, with the letters, digits and . _ - that their names "
                   "begin with; or host alone for all hosts");
}

bool has_prefix_of(const std::vector<std::string>& prefixes, std::string_view keys) {
  return std::ranges::any_of(prefixes, [&](const std::string& prefix) { return keys.starts_with(prefix); });
}

bool is_letter_of_topic(char c) { return is_letter_of_name(c) && c != '@'; }

std::string_view verb_of(std::string_view word) { return word.substr(0, word.find('=')); }

}  // namespace

std::string word_for(Right right, std::string_view name) {
  std::string word(to_string(right));
  if (!name.empty()) word += '=';
  for (const char c : name) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    const auto byte = static_cast<unsigned char>(c);
    if (is_letter_of_name(c) || c == '/') {
      word += c;
    } else {
      word.append({'%', digits[byte / digits.size()], digits[byte % digits.size()]});
    }
  }
  return word;
}

std::string_view to_string(Right right) {
  return std::ranges::find(right_names, right, &RightName::right)->word;
}

Result<Grant> Grant::read(std::string_view text) {
  if (text.size() > grant_bytes_max) return bad_grant("a grant has at most 256 bytes");
  const auto name_end = std::min(text.find(' '), text.size());
  Grant grant;
  grant.name_ = text.substr(0, name_end);
  const bool is_name = !grant.name_.empty() && grant.name_.size() <= name_bytes_max &&
                       std::ranges::all_of(grant.name_, is_letter_of_name);
  if (!is_name)
    return bad_grant("'" + printable(grant.name_) +
                     "' is not a valid name: a name has 1 to 64 letters, digits, dots, dashes, _ or @");
  return grant.add_words(text.substr(name_end))
      .and_then([&grant] { return grant.check_confinement(); })
      .transform([&grant] { return std::move(grant); });
}

Result<void> Grant::check_confinement() const {
  bool has_read = false;
  bool has_group = false;
  for (const auto word : std::views::split(text_of_rights_, ' ')) {
    const std::string_view verb = verb_of(std::string_view(word));
    has_read = has_read || verb == "read" || verb == "read-topic";
    has_group = has_group || verb == "group";
  }
  if (!has_read || !has_group) return {};
  return bad_grant("read allows every group, so group would confine nothing: write view instead of read");
}

Result<Grant> Grant::of_login(std::string name, std::string_view rights, std::uint64_t ends_ms,
                              const Fingerprint& key) {
  if (rights.size() > login_rights_bytes_max)
    return bad_grant("the permissions have more than " + std::to_string(login_rights_bytes_max) + " bytes");
  Grant grant;
  if (const auto added = grant.add_words(rights.empty() ? "" : " " + std::string(rights)); !added)
    return std::unexpected(added.error());
  if (grant.ends_ms_) return bad_grant("until= is not allowed, because a login ends with its JWT");
  grant.name_ = std::move(name);
  grant.ends_ms_ = ends_ms;
  grant.signer_ = key;
  return grant;
}

// Each word of the text follows a blank.
Result<void> Grant::add_words(std::string_view text) {
  text_of_rights_ = text.substr(std::min<std::size_t>(1, text.size()));
  std::set<std::string_view> seen;
  while (!text.empty()) {
    text.remove_prefix(1);  // the blank
    const auto word = text.substr(0, text.find(' '));
    text.remove_prefix(word.size());
    if (!seen.insert(word).second) return bad_grant("'" + printable(word) + "' is given twice");
    if (ends_ms_) return bad_grant("the token's grant has text after until=");
    if (auto added = add(word); !added) return added;
  }
  return {};
}

Result<void> Grant::add(std::string_view word) {
  constexpr std::string_view until = "until=";
  constexpr std::string_view get = "get", put = "put";
  if (word.starts_with(until)) {
    ends_ms_ = end_of_day(word.substr(until.size()));
    if (!ends_ms_) return bad_grant("'" + printable(word) + "' is not a date: write until=2027-06-30");
    return {};
  }
  if (word == "all") {
    rights_.insert(plain_rights.begin(), plain_rights.end());
    writable_.emplace_back();
    for (const Right right : {Right::view, Right::append, Right::manage, Right::group, Right::services})
      allow(right, "*");
    return {};
  }
  const auto plain = std::ranges::find(right_names, word, &RightName::word);
  const bool is_plain =
      plain != right_names.end() && std::ranges::find(plain_rights, plain->right) != plain_rights.end();
  if (is_plain) {
    rights_.insert(plain->right);
    if (plain->right == Right::operate) allow(Right::manage, "*");
    return {};
  }
  const auto equals = std::min(word.find('='), word.size());
  const auto verb = word.substr(0, equals);
  for (const auto& [right, prefix_word] : prefix_words) {
    if (verb == prefix_word || verb == std::string(prefix_word).append(exact_ending))
      return add_topics(right, prefix_word, word);
  }
  for (const Right right : named_rights) {
    if (verb == to_string(right)) return add_name(right, word);
  }
  if (verb == host_word) return check_hosts(word);
  if (verb != get && verb != put) {
    return bad_grant("unknown permission '" + printable(word) + "'" +
                     (verb == "write" || verb == "produce" ? " (did you mean append?)" : "") +
                     ": there are monitor, view, group and services, each alone or with =NAME, "
                     "read, append, manage, get, put and host, each alone or with =PREFIX, "
                     "read-topic, append-topic and manage-topic with =NAME, and backup, operate and all");
  }
  const auto prefix = read_prefix(word.substr(std::min(equals + 1, word.size())));
  if (equals < word.size() && (!prefix || prefix->empty())) {
    return bad_grant("'" + printable(word) + "' names no keys: write " + std::string(verb) +
                     "=PREFIX, with %XX for other bytes than letters, digits and / . _ - @; or " +
                     std::string(verb) + " alone for all keys");
  }
  (verb == get ? readable_ : writable_).push_back(*prefix);
  return {};
}

Result<void> Grant::add_topics(Right right, std::string_view prefix_word, std::string_view word) {
  const std::string plain(prefix_word);
  const std::string_view verb = verb_of(word);
  const std::string name(word.substr(std::min(verb.size() + 1, word.size())));
  if (word != plain && (name.empty() || !std::ranges::all_of(name, is_letter_of_topic))) {
    return bad_grant("'" + printable(word) + "' names no topics: write " + plain +
                     "=PREFIX, with the letters, digits and . _ - that their names begin with; " + plain +
                     "-topic=NAME for one topic; or " + plain + " alone for all topics");
  }
  allow(right, verb == plain ? name + '*' : name);
  if (right == Right::view) allow(Right::group, "*");
  return {};
}

Result<void> Grant::add_name(Right right, std::string_view word) {
  const std::string verb(to_string(right));
  if (word == verb) return allow(right, "*"), Result<void>();
  const bool is_for_topics = right == Right::monitor || right == Right::view;
  const std::string_view text = word.substr(verb.size() + 1);
  const std::string name = read_prefix(text).value_or("");
  // A final * would be taken for the mark of a prefix.
  if (name.empty() || name.ends_with('*') ||
      (is_for_topics && !std::ranges::all_of(text, is_letter_of_topic))) {
    return bad_grant("'" + printable(word) + "' has no valid name: write " + verb +
                     "=NAME, where a name that ends in . - or _ is a prefix" +
                     (is_for_topics ? "" : ", with %XX for other bytes than letters, digits and / . _ - @") +
                     "; or " + verb + " alone for all names");
  }
  allow(right, std::string_view(".-_").contains(name.back()) ? name + '*' : name);
  return {};
}

void Grant::allow(Right right, const std::string& pattern) {
  if (!std::ranges::contains(names(right), pattern)) names_[right].push_back(pattern);
  if (right == Right::view) allow(Right::monitor, pattern);
}

bool Grant::has(Right right) const {
  if (right == Right::none || right == Right::token) return true;
  if (right == Right::keys) return !readable_.empty() || !writable_.empty();
  return rights_.contains(right) || names_.contains(right);
}

bool Grant::may_get(std::string_view keys) const { return has_prefix_of(readable_, keys) || may_put(keys); }
bool Grant::may_put(std::string_view keys) const { return has_prefix_of(writable_, keys); }

bool Grant::covers(Right right, std::string_view name) const {
  return std::ranges::any_of(names(right), [name](std::string_view pattern) {
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
  });
}

const std::vector<std::string>& Grant::names(Right right) const {
  static const std::vector<std::string> none;
  const auto found = names_.find(right);
  return found == names_.end() ? none : found->second;
}

std::string as_name(std::string_view text) {
  std::string name(text.substr(0, name_bytes_max));
  std::ranges::replace_if(
      name, [](char c) { return !is_letter_of_name(c); }, '-');
  return name;
}

}  // namespace bellwether::access
