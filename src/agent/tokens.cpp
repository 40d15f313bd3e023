#include "agent/tokens.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "access/login_name.hpp"
#include "access/token.hpp"
#include "agent/event.hpp"
#include "agent/forwarder.hpp"
#include "api/consul/kv_query.hpp"
#include "api/http/permission.hpp"
#include "base/join.hpp"
#include "node/report/log.hpp"
#include "settings/credentials.hpp"
#include "settings/login_files.hpp"

namespace bellwether::agent {
namespace {

constexpr std::chrono::seconds trusted_for{30};
// While no member responds, a known token delays one call by the first time, and is then trusted for the second.
constexpr std::chrono::seconds confirmed_within{1};
constexpr std::chrono::seconds unconfirmed_trusted_for{5};
constexpr std::chrono::seconds files_read_every{1};

bool fits_in_header(std::string_view token) {
  return std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
}

// Returns the words for the services that the response of GET /v1/token allows.
std::string services_in(const nlohmann::json& fields) {
  if (fields["services"] == true) return "services";
  std::string words;
  for (const nlohmann::json& pattern : fields.value("service_names", nlohmann::json::array())) {
    std::string name = pattern.is_string() ? pattern.get<std::string>() : "";
    // A prefix ends in a separator, by which the word marks it, too.
    if (name.ends_with('*')) name.pop_back();
    if (!name.empty()) add_to_list(words, access::word_for(access::Right::services, name), " ");
  }
  return words;
}

// Returns null if the body is not that of GET /v1/token.
service::GrantPtr grant_described_by(const std::string& body) {
  const auto fields = nlohmann::json::parse(body, nullptr, false);
  if (!fields.is_object() || !fields.contains("services")) return nullptr;
  const std::string name =
      fields.value("name", nlohmann::json()).is_string() ? fields.value("name", "") : "anybody";
  const auto grant = access::Grant::of_login(access::as_name(name), services_in(fields),
                                             std::numeric_limits<std::uint64_t>::max(), {});
  return grant ? std::make_shared<const access::Grant>(*grant) : nullptr;
}

}  // namespace

Result<std::string> read_token_file(const std::string& path) {
  std::string token;
  const auto take = [&token](std::string_view text) {
    return settings::token_in_file(text).and_then([&token](std::string_view found) -> Result<void> {
      token = found;
      if (access::is_jwt(token) && fits_in_header(token)) return {};
      return access::mark_in(token).transform([](const access::Mark& /*mark*/) {});
    });
  };
  return settings::with_file(path, take).transform([&token] { return std::move(token); });
}

Tokens::Tokens(const Options& options, Cluster& cluster, service::WorkService& workers)
    : options_(options),
      cluster_(cluster),
      default_token_(options.default_token),
      is_default_in_regular_file_(settings::can_be_read_again(options.default_token_file)),
      former_(workers, std::bind_front(&Tokens::name_of, this)) {}

void Tokens::read_files() {
  settings::check_login_files();
  if (!is_default_in_regular_file_) return;
  settings::read_again(options_.default_token_file, [this] {
    return read_token_file(options_.default_token_file).transform([this](const std::string& token) {
      if (token == default_token_) return;
      // A provider renews a JWT every few minutes, which is no news.
      if (!access::is_jwt(token))
        node::log::info("read a new default token from " + options_.default_token_file);
      former_.add(std::exchange(default_token_, token));
    });
  });
}

asio::awaitable<void> Tokens::watch_files() {
  while (true) {
    co_await pause_for(files_read_every);
    read_files();
  }
}

asio::awaitable<void> Tokens::watch_former_tokens() {
  const FormerTokens::IsRefused ask = std::bind_front(&Tokens::is_refused, this);
  while (true) {
    co_await pause_for(trusted_for);
    if (former_.is_empty()) continue;
    co_await former_.forget_superseded(default_token_);
    co_await former_.forget_refused(ask);
  }
}

std::optional<std::string> Tokens::token_of(const http::Request& request) const {
  if (!options_.has_token) return std::string();
  std::string token = http::token_of(request, true);
  return fits_in_header(token) ? std::optional(std::move(token)) : std::nullopt;
}

// A token contains its name, while the members' rules derive that of a JWT.
asio::awaitable<std::string> Tokens::name_of(std::string token) {
  if (!access::is_jwt(token)) {
    const auto grant = access::grant_in(token).and_then(access::Grant::read);
    co_return grant ? grant->name() : std::string();
  }
  const auto grant = co_await grant_of(std::move(token));
  co_return grant ? "jwt:" + (*grant)->name() : std::string();
}

asio::awaitable<bool> Tokens::is_refused(std::string token) {
  const auto grant = co_await grant_of(std::move(token));
  co_return !grant && grant.error().status == 403;
}

asio::awaitable<std::expected<service::GrantPtr, http::Response>> Tokens::grant_of(std::string token) {
  if (!options_.has_token) co_return service::own_work;
  if (token.empty()) co_return std::unexpected(consul::refuse(403, "Permission denied"));
  const auto found = known_.find(token);
  const service::GrantPtr former = found == known_.end() ? nullptr : found->second.grant;
  if (former && Clock::now() < found->second.trusted_until) co_return former;
  if (former) found->second.trusted_until = Clock::now() + unconfirmed_trusted_for;

  client::HttpCall question{.target = "/v1/token", .token = token};
  client::HttpTerms terms = former ? Cluster::terms(confirmed_within) : Cluster::terms();
  terms.ends_if_all_refuse = former != nullptr;
  const auto outcome = co_await cluster_.call(std::move(question), std::move(terms));
  if (outcome && (outcome->status == 401 || outcome->status == 403)) {
    known_.erase(token);
    co_return std::unexpected(consul::refuse(403, "Permission denied"));
  }
  const service::GrantPtr grant =
      outcome && outcome->status == 200 ? grant_described_by(outcome->body) : nullptr;
  if (grant) remember(token, {grant, Clock::now() + trusted_for});
  if (grant || former) co_return grant ? grant : former;
  co_return std::unexpected(
      no_leader("the agent cannot check this token: " +
                (outcome ? client::words_of_foreign_answer(*outcome) : outcome.error().error.what)));
}

void Tokens::remember(const std::string& token, Known known) {
  known_[token] = std::move(known);
  if (known_.size() <= known_max) return;
  known_.erase(
      std::ranges::min_element(known_, {}, [](const auto& one) { return one.second.trusted_until; }));
}

}  // namespace bellwether::agent
