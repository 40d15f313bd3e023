#include "node/report/security_watch.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "access/login_name.hpp"
#include "base/hex.hpp"
#include "base/join.hpp"
#include "base/wall_clock.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t names_max = 20;  // a status fits one header line, however many come
constexpr int hours_of_day = 24;

std::string listed(const std::set<std::string>& names) {
  std::string text;
  const std::size_t shown = std::min(names.size(), names_max);
  for (auto name = names.begin(); name != std::next(names.begin(), static_cast<std::ptrdiff_t>(shown));
       ++name)
    add_to_list(text, *name);
  return names.size() == shown ? text : text + " and " + std::to_string(names.size() - shown) + " more";
}

// The last day of a token that ends then.
std::string day_of(std::uint64_t ends_ms) {
  const std::chrono::sys_time<std::chrono::milliseconds> end{std::chrono::milliseconds(ends_ms - 1)};
  const std::chrono::year_month_day day{std::chrono::floor<std::chrono::days>(end)};
  const auto two_digits = [](unsigned number) { return (number < 10 ? "-0" : "-") + std::to_string(number); };
  return std::to_string(static_cast<int>(day.year())) + two_digits(static_cast<unsigned>(day.month())) +
         two_digits(static_cast<unsigned>(day.day()));
}

}  // namespace

void SecurityWatch::start() {
  look();
  timer_.expires_after(std::chrono::hours(1));
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) start();
  });
}

void SecurityWatch::look() {
  if (const std::string text = open_door(); !text.empty()) log::warn(text);
  if (hours_++ % hours_of_day != 0) return;
  for (const std::string& text : {former_secrets(), ends(), end_of_certificate()})
    if (!text.empty()) log::warn(text);
}

std::vector<std::string> SecurityWatch::in_words() const {
  std::vector<std::string> texts = {open_door(), former_secrets(), logins_in_rotation(), ends(),
                                    end_of_certificate()};
  std::erase(texts, std::string());
  if (notes_) std::ranges::move(notes_(), std::back_inserter(texts));
  return texts;
}

std::vector<std::string> SecurityWatch::secrets() const {
  std::vector<std::string> marks;
  if (!keyring_) return marks;
  for (const access::Keys& keys : keyring_->all()) marks.push_back(access::to_string(keys.mark()));
  return marks;
}

std::string SecurityWatch::logins() const {
  const auto providers = keyring_ ? keyring_->logins() : nullptr;
  return providers ? hex_of_bytes(providers->file_fingerprint()) : "";
}

std::vector<service::Service::TokenInUse> SecurityWatch::tokens() const {
  std::vector<service::Service::TokenInUse> tokens;
  // A login is listed once, however many of its provider's keys have signed its JWTs.
  std::set<std::pair<std::string_view, std::string_view>> listed_logins;
  const auto in_use = principals();
  for (const auto& principal : in_use) {
    if (!principal.secret) continue;
    if (principal.is_login() && !listed_logins.emplace(principal.name, principal.rights).second) continue;
    const access::Mark mark = principal.is_login() ? access::login_mark : *principal.secret;
    tokens.push_back({principal.name, access::to_string(mark),
                      principal.ends_ms ? day_of(*principal.ends_ms) : "", principal.rights,
                      keyring_->is_revoked(mark, principal.name), principal.email});
  }
  return tokens;
}

std::vector<transport::RecentLogins::Principal> SecurityWatch::principals() const {
  auto principals = principals_.all(Clock::now());
  std::erase_if(principals, [this](const auto& principal) {
    return principal.secret && !principal.is_login() && !keyring_->find(*principal.secret);
  });
  return principals;
}

std::string SecurityWatch::open_door() const { return allows_plain_ ? "this node " + open_access() : ""; }

std::string SecurityWatch::open_access() const {
  if (!allows_plain_) return {};
  std::set<std::string> addresses;
  for (const auto& principal : principals())
    if (!principal.secret) addresses.insert(principal.name);
  return "also serves clients without TLS, and gives them every permission (--allow-open); within "
         "the last hour " +
         (addresses.empty() ? "nobody did" : "this came from " + listed(addresses));
}

std::string SecurityWatch::former_secrets() const {
  std::set<std::string> names;
  for (const auto& principal : principals())
    if (principal.secret && !principal.is_login() && *principal.secret != keyring_->newest().mark())
      names.insert(principal.name);
  return names.empty() ? "" : "tokens of an older secret are in use, which expire with it: " + listed(names);
}

// A node cannot see which authorities a client trusts. Any token may read this text, so it names nobody (LI11).
std::string SecurityWatch::logins_in_rotation() const {
  if (!keyring_ || keyring_->all().size() < 2 ||
      std::ranges::none_of(principals(), &transport::RecentLogins::Principal::is_login))
    return {};
  return "clients with JWTs are in use, and each needs the new ca.pem before the older secret is dropped; "
         "bellwetherctl tokens lists them";
}

std::string SecurityWatch::ends() const {
  const std::uint64_t now_ms = wall_clock_ms();
  const auto ahead = static_cast<std::uint64_t>(std::chrono::milliseconds(announced_ahead).count());
  std::set<std::string> names;
  for (const auto& principal : principals())
    if (principal.ends_ms && *principal.ends_ms > now_ms && *principal.ends_ms - now_ms < ahead)
      names.insert(principal.name + " " + day_of(*principal.ends_ms));
  return names.empty() ? "" : "tokens in use expire soon; their last days, UTC: " + listed(names);
}

std::string SecurityWatch::end_of_certificate() const {
  const auto ahead = static_cast<std::uint64_t>(std::chrono::milliseconds(announced_ahead).count());
  if (!certificate_ends_ms_ || *certificate_ends_ms_ > wall_clock_ms() + ahead) return {};
  return "the certificate of --certificate is valid up to " + day_of(*certificate_ends_ms_) +
         ": replace its file, which is read again within ten seconds. Members and Bellwether's programs do "
         "not need "
         "it";
}

// Returns the earliest end for each name. An application that is locked out may exit, so its expired token counts for
// an hour after its last use. Once a valid token of that name is in use, only refusals of the last minute count.
std::map<std::string, std::uint64_t> SecurityWatch::pressing_ends(std::uint64_t now_ms) const {
  constexpr std::uint64_t minute_ms = 60'000;
  const auto ahead = static_cast<std::uint64_t>(std::chrono::milliseconds(announced_ahead).count());
  const auto in_use = principals();
  std::set<std::string> valid;
  for (const auto& principal : in_use) {
    if (!principal.ends_ms || *principal.ends_ms > now_ms) valid.insert(principal.name);
  }
  std::map<std::string, std::uint64_t> by_name;
  for (const auto& principal : in_use) {
    const std::uint64_t end_ms = principal.ends_ms.value_or(UINT64_MAX);
    if (end_ms >= now_ms + ahead || (end_ms <= now_ms && valid.contains(principal.name))) continue;
    std::uint64_t& earliest = by_name.try_emplace(principal.name, end_ms).first->second;
    earliest = std::min(earliest, end_ms);
  }
  for (const auto& [name, expired] : keyring_->expired()) {
    const std::uint64_t counts_for_ms = valid.contains(name) ? minute_ms : 60 * minute_ms;
    if (expired.ended_ms <= now_ms && now_ms < expired.refused_ms + counts_for_ms)
      by_name[name] = expired.ended_ms;
  }
  return by_name;
}

std::vector<service::Vitals::Notice> SecurityWatch::expiries() const {
  std::vector<service::Vitals::Notice> notices;
  if (!keyring_) return notices;
  const std::uint64_t now_ms = wall_clock_ms();
  for (const auto& [name, end_ms] : pressing_ends(now_ms)) {
    const bool has_expired = end_ms <= now_ms;
    notices.push_back({name,
                       "the token or client certificate of " + name +
                           (has_expired ? " has expired, so its client is refused: its last day was "
                                        : " expires soon: its last day is ") +
                           day_of(end_ms) + " UTC",
                       has_expired});
  }
  if (std::string text = end_of_certificate(); !text.empty())
    notices.push_back({"certificate", std::move(text), *certificate_ends_ms_ <= now_ms});
  return notices;
}

void SecurityWatch::tell_metrics(metrics::Exposition& exposition) const {
  const std::uint64_t now_ms = wall_clock_ms();
  std::optional<std::uint64_t> next_ms = certificate_ends_ms_;
  for (const auto& principal : principals())
    if (principal.ends_ms && *principal.ends_ms > now_ms)
      next_ms = std::min(*principal.ends_ms, next_ms.value_or(*principal.ends_ms));
  std::vector<metrics::Exposition::Sample> samples;
  if (next_ms) samples.push_back({{}, static_cast<double>(*next_ms) / 1000});
  exposition.gauges("bellwether_next_end_timestamp_seconds",
                    "When the certificate of --certificate expires, or the next token that was in use within "
                    "the last hour.",
                    samples);
  // Any token may read the metrics, so they name only the provider of a login, and not the person (LI11).
  std::set<std::string> programs;
  for (const auto& principal : principals())
    if (principal.secret) programs.insert(principal.name.substr(0, principal.name.find(':')));
  std::vector<metrics::Exposition::Sample> in_use;
  for (const std::string& program : programs) in_use.push_back({{{"program", program}}, 1});
  exposition.gauges("bellwether_program_in_use",
                    "1 for each token name and identity provider that was used within the last hour.",
                    in_use);
}

}  // namespace bellwether::node
