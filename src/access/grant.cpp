#include "access/grant.hpp"

#include <algorithm>
#include <array>
#include <chrono>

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
// In a grant stand those from `read` on.
constexpr std::array<RightName, 10> right_names = {{{Right::none, "none"},
                                                    {Right::token, "token"},
                                                    {Right::read, "read"},
                                                    {Right::append, "append"},
                                                    {Right::manage, "manage"},
                                                    {Right::keys, "get"},
                                                    {Right::services, "services"},
                                                    {Right::backup, "backup"},
                                                    {Right::operate, "operate"},
                                                    {Right::member, "member"}}};
constexpr std::array plain_rights = {Right::services, Right::backup, Right::operate};
constexpr std::array topic_rights = {Right::read, Right::append, Right::manage};
// An older release knows no word with this ending, so it refuses the token instead of taking the name for a prefix.
constexpr std::string_view exact_ending = "-topic";

bool is_letter_of_name(char c) {
  return ascii::is_alphanumeric(c) || c == '.' || c == '_' || c == '-' || c == '@';
}

tl::unexpected<Error> bad_grant(std::string why) {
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

bool covers(const std::vector<std::string>& prefixes, std::string_view keys) {
  return std::ranges::any_of(prefixes, [&](const std::string& prefix) { return keys.starts_with(prefix); });
}

}  // namespace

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
  return grant.add_words(text.substr(name_end)).map([&grant] { return std::move(grant); });
}

Result<Grant> Grant::of_login(std::string name, std::string_view rights, std::uint64_t ends_ms,
                              const Fingerprint& key) {
  if (rights.size() > login_rights_bytes_max)
    return bad_grant("the permissions have more than " + std::to_string(login_rights_bytes_max) + " bytes");
  Grant grant;
  if (const auto added = grant.add_words(rights.empty() ? "" : " " + std::string(rights)); !added)
    return tl::unexpected(added.error());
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
    for (const Right right : topic_rights) topics_[right].emplace_back("*");
    return {};
  }
  const auto plain = std::ranges::find(right_names, word, &RightName::word);
  const bool is_plain =
      plain != right_names.end() && std::ranges::find(plain_rights, plain->right) != plain_rights.end();
  if (is_plain) {
    rights_.insert(plain->right);
    if (plain->right == Right::operate) topics_[Right::manage].emplace_back("*");
    return {};
  }
  const auto equals = std::min(word.find('='), word.size());
  const auto verb = word.substr(0, equals);
  for (const Right right : topic_rights) {
    if (verb == to_string(right) || verb == std::string(to_string(right)).append(exact_ending))
      return add_topics(right, verb, word);
  }
  if (verb == host_word) return check_hosts(word);
  if (verb != get && verb != put) {
    return bad_grant("unknown permission '" + printable(word) + "'" +
                     (verb == "write" || verb == "produce" ? " (did you mean append?)" : "") +
                     ": there are read, append, manage, get, put and host, each alone or with =PREFIX, "
                     "read-topic, append-topic and manage-topic with =NAME, and "
                     "services, backup, operate and all");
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

Result<void> Grant::add_topics(Right right, std::string_view verb, std::string_view word) {
  const std::string plain(to_string(right));
  const std::string name(word.substr(std::min(verb.size() + 1, word.size())));
  const auto is_letter_of_topic = [](char c) { return is_letter_of_name(c) && c != '@'; };
  if (word != plain && (name.empty() || !std::ranges::all_of(name, is_letter_of_topic))) {
    return bad_grant("'" + printable(word) + "' names no topics: write " + plain +
                     "=PREFIX, with the letters, digits and . _ - that their names begin with; " + plain +
                     "-topic=NAME for one topic; or " + plain + " alone for all topics");
  }
  topics_[right].push_back(verb == plain ? name + '*' : name);
  return {};
}

bool Grant::has(Right right) const {
  if (right == Right::none || right == Right::token) return true;
  if (right == Right::keys) return !readable_.empty() || !writable_.empty();
  return rights_.contains(right) || topics_.contains(right);
}

bool Grant::may_get(std::string_view keys) const { return covers(readable_, keys) || may_put(keys); }
bool Grant::may_put(std::string_view keys) const { return covers(writable_, keys); }

bool Grant::may_use_topic(Right right, std::string_view name) const {
  return std::ranges::any_of(topics(right), [name](std::string_view pattern) {
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
  });
}

const std::vector<std::string>& Grant::topics(Right right) const {
  static const std::vector<std::string> none;
  const auto found = topics_.find(right);
  return found == topics_.end() ? none : found->second;
}

std::string as_name(std::string_view text) {
  std::string name(text.substr(0, name_bytes_max));
  std::ranges::replace_if(
      name, [](char c) { return !is_letter_of_name(c); }, '-');
  return name;
}

}  // namespace bellwether::access
