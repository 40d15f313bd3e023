#include "login/login_service.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "access/authentication.hpp"
#include "base/hex.hpp"
#include "base/step_name.hpp"
#include "base/wall_clock.hpp"
#include "settings/credentials.hpp"

namespace bellwether::login {
namespace {

// The I/O thread answers all logins of a job in one step.
constexpr std::size_t logins_per_job_max = 16;
constexpr std::size_t logged_names_max = 1'000;
// Only a login shows that the token endpoint works again, and there may be none for days.
constexpr std::chrono::minutes token_failure_reported_for{15};

const StepName login_step("login");

std::array<unsigned char, SHA256_DIGEST_LENGTH> digest_of_jwt(std::string_view jwt) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(jwt.data()), jwt.size(), digest.data());
  return digest;
}

// The causes of a failed fetch name internal addresses, so only the log and the list of problems have them.
std::unexpected<Error> provider_is_unreachable() {
  return access::deferral(
      "this node cannot reach the identity provider, or its entry in --logins is wrong; bellwetherctl doctor "
      "says why");
}

bool blames_client(const std::string& refusal) { return refusal.find(R"(_client")") != std::string::npos; }

std::string describe_failure(const KeySource& source) {
  const bool has_keys = !source.provider().keys->keys.empty();
  return "the identity provider " + source.provider().settings->label + " fails: " + source.failure() +
         (has_keys ? ". Its known keys stay in use" : ". Nobody can log in by it");
}

}  // namespace

LoginService::LoginService(asio::any_io_executor executor, std::unique_ptr<ProviderClient> client, Node node,
                           Trust stored, const FetchTimes& times)
    : executor_(std::move(executor)),
      client_(std::move(client)),
      node_(std::move(node)),
      times_(times),
      known_keys_(std::move(stored)) {}

// ---- the file and the keys

// Parsing a large file takes milliseconds, so an unchanged one is skipped while the files that it names are readable.
void LoginService::reread(const std::string& path) {
  const auto text = settings::read_small_file(path, logins_file_bytes_max);
  if (!text) return use(std::unexpected(text.error()));
  const bool is_same = std::exchange(file_text_, *text) == *text && !text->empty();
  const auto lacks_file = [](const auto& source) {
    return !check_named_files(*source.second->provider().settings);
  };
  if (!is_same || !file_failure_.empty() || std::ranges::any_of(sources_, lacks_file))
    use(logins_in_file(path, *text));
}

void LoginService::use(Result<LoginsFile> file) {
  const std::string failure = file ? "" : file.error().what + "; the logins in use stay as they are";
  if (std::exchange(file_failure_, failure) != failure && !file) node_.warn(failure);
  if (!file || std::exchange(fingerprint_, file->fingerprint) == file->fingerprint) return;
  auto former = std::exchange(sources_, {});
  for (Provider& provider : file->providers) {
    std::unique_ptr<KeySource>& source = sources_[provider.label];
    const auto same = former.find(provider.label);
    if (same != former.end() && provider.extends(*same->second->provider().settings)) {
      source = std::move(former.extract(same).mapped());
      source->add_rules(std::make_shared<const Provider>(std::move(provider)));
    } else {
      source = source_for(std::move(provider));
    }
  }
  node_.info("this node uses the file of --logins with the fingerprint " + hex_of_bytes(fingerprint_));
  publish_trust();
  for (const auto& [label, source] : former) source->end_waits();
}

// Known keys stay in use for as long as they come from the same place.
std::unique_ptr<KeySource> LoginService::source_for(Provider provider) {
  TrustedProvider trusted{.settings = std::make_shared<const Provider>(std::move(provider)),
                          .epoch = next_epoch_++};
  for (const TrustedProvider& known : known_keys_) {
    if (known.settings->issuer == trusted.settings->issuer && known.settings->keys == trusted.settings->keys)
      trusted.keys = known.keys;
  }
  const auto on_health = [this](const KeySource& source) {
    if (!source.failure().empty()) return node_.warn(describe_failure(source));
    node_.info("the identity provider " + source.provider().settings->label + " works again");
  };
  return std::make_unique<KeySource>(executor_, *client_, std::move(trusted), times_,
                                     KeySource::Events{[this] { publish_trust(); }, on_health});
}

void LoginService::publish_trust() {
  login_step.begin();
  Trust trust;
  const std::set<access::Fingerprint> former = std::exchange(signers_, {});
  for (const auto& [label, source] : sources_) {
    const TrustedProvider& provider = trust.emplace_back(source->provider());
    for (const PublicKey& key : provider.keys->keys) signers_.insert(provider.signer_of(key));
  }
  known_keys_ = trust;
  trust_ = std::make_shared<const Trust>(std::move(trust));
  ++generation_;
  if (key_file_) key_file_->write(known_keys_);
  if (!std::ranges::includes(signers_, former)) node_.on_withdrawn();
}

void LoginService::keep_keys_in(const std::filesystem::path& directory) {
  key_file_ = std::make_unique<KeyFileWriter>(directory, node_.warn);
  key_file_->write(known_keys_);
}

std::vector<access::Logins::Failure> LoginService::failures() const {
  std::vector<Failure> all;
  if (!file_failure_.empty()) all.push_back({{}, file_failure_});
  for (const auto& [label, source] : sources_) {
    const Provider& provider = *source->provider().settings;
    const bool lacks_endpoints = (provider.dashboard || provider.terminal) && !source->endpoints();
    std::string token_failure;
    for (const auto& [client, last] : token_outcomes_) {
      const bool is_expected = client == TokenClient::borrowed && blames_client(last.failure);
      if (token_failure.empty() && !is_expected && last.label == label &&
          Clock::now() < last.at + token_failure_reported_for)
        token_failure = last.failure;
    }
    const bool gives_no_tokens = !token_failure.empty();
    if (!source->failure().empty()) {
      all.push_back({label, describe_failure(*source),
                     source->provider().keys->keys.empty() || lacks_endpoints || gives_no_tokens});
    } else if (gives_no_tokens) {
      all.push_back({label,
                     "the last login at the identity provider " + label + " has failed: " + token_failure,
                     true});
    }
  }
  return all;
}

std::vector<std::string> LoginService::labels() const {
  std::vector<std::string> all;
  all.reserve(sources_.size());
  for (const auto& [label, source] : sources_) all.push_back(label);
  return all;
}

// ---- from a JWT to a grant

std::shared_ptr<const access::Grant> LoginService::recall(std::string_view jwt) {
  const auto cached = cache_.find(digest_of_jwt(jwt));
  return cached != cache_.end() && cached->second.generation == generation_ ? cached->second.grant : nullptr;
}

void LoginService::verify(std::string jwt, access::OnAuthenticated done) {
  if (queue_.size() >= queued_logins_max) return done(access::deferral("too many logins are waiting; retry"));
  queue_.push_back({std::make_shared<const std::string>(std::move(jwt)), std::move(done)});
  start_job();
}

// Logins use one worker at a time, so that unauthenticated clients cannot take them all.
void LoginService::start_job() {
  if (is_start_posted_ || !in_flight_.empty() || queue_.empty()) return;
  login_step.begin();
  std::vector<std::shared_ptr<const std::string>> jwts;
  for (; !queue_.empty() && jwts.size() < logins_per_job_max; queue_.pop_front())
    jwts.push_back(in_flight_.emplace_back(std::move(queue_.front())).jwt);
  auto work = [trust = trust_, jwts = std::move(jwts)] {
    std::vector<Verdict> verdicts;
    verdicts.reserve(jwts.size());
    for (const auto& jwt : jwts) verdicts.push_back(check_jwt(*trust, *jwt, wall_clock_ms()));
    return verdicts;
  };
  auto done = [this, generation = generation_](std::vector<Verdict> verdicts) {
    on_checked(std::move(verdicts), generation);
  };
  node_.workers().put_aside(std::move(work), lifetime_.guard(std::move(done)));
}

// A node that is still joining has no workers and runs each job on the I/O thread, so each needs a step of its own.
void LoginService::start_job_soon() {
  if (queue_.empty() || std::exchange(is_start_posted_, true)) return;
  asio::post(executor_, lifetime_.guard([this] {
    is_start_posted_ = false;
    start_job();
  }));
}

void LoginService::on_checked(std::vector<Verdict> verdicts, std::uint64_t generation) {
  std::vector<Attempt> attempts = std::exchange(in_flight_, {});
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    Attempt& attempt = attempts[i];
    if (generation != generation_) {
      queue_.push_front(std::move(attempt));
    } else if (const auto* login = std::get_if<Login>(&verdicts[i])) {
      remember(*attempt.jwt, *login);
      attempt.done(login->grant);
    } else if (const auto* unknown = std::get_if<UnknownKey>(&verdicts[i])) {
      await_keys(std::move(attempt), *unknown);
    } else {
      attempt.done(std::unexpected(std::get<Error>(std::move(verdicts[i]))));
    }
  }
  start_job_soon();
}

void LoginService::await_keys(Attempt attempt, const UnknownKey& unknown) {
  if (std::exchange(attempt.has_awaited_keys, true)) return attempt.done(std::unexpected(unknown.refusal));
  if (awaiting_keys_ >= logins_awaiting_keys_max)
    return attempt.done(
        access::deferral("too many logins are waiting for the identity provider's keys; retry"));
  ++awaiting_keys_;
  sources_.at(unknown.label)->await_fetch([this, attempt = std::move(attempt)](bool has_succeeded) mutable {
    --awaiting_keys_;
    if (!has_succeeded) return attempt.done(provider_is_unreachable());
    queue_.push_back(std::move(attempt));
    start_job_soon();
  });
}

// The oldest grant gives way. Outdated ones stay until then, so a change never frees thousands in one step.
void LoginService::remember(std::string_view jwt, const Login& login) {
  const Digest digest = digest_of_jwt(jwt);
  if (cache_.insert_or_assign(digest, Cached{login.grant, generation_}).second)
    cache_order_.push_back(digest);
  if (cache_order_.size() > cached_grants_max) {
    cache_.erase(cache_order_.front());
    cache_order_.pop_front();
  }
  if (login.whole_name == login.grant->name()) return;
  if (logged_names_.size() >= logged_names_max) logged_names_.clear();
  if (logged_names_.insert(login.grant->name()).second)
    node_.info("the login " + login.whole_name + " has the name " + login.grant->name());
}

// ---- single sign-on for the dashboard and for terminals

const KeySource* LoginService::dashboard_source() const {
  for (const auto& [label, source] : sources_) {
    if (source->provider().settings->dashboard) return source.get();
  }
  return nullptr;
}

// Anybody can use a public client directly. But the dashboard's secret is lent to terminals only if the file says so.
Result<const KeySource*> LoginService::terminal_source() const {
  const KeySource* found = nullptr;
  for (const auto& [label, source] : sources_) {
    const Provider& provider = *source->provider().settings;
    if (provider.terminal ||
        (found == nullptr && provider.dashboard && provider.dashboard->secret_file.empty()))
      found = source.get();
  }
  if (found == nullptr)
    return failure(std::errc::no_such_file_or_directory,
                   "no provider in this node's --logins has \"terminal\"");
  const std::optional<Endpoints>& endpoints = found->endpoints();
  if (!endpoints) return provider_is_unreachable();
  if (!endpoints->device_authorization.empty()) return found;
  return failure(
      std::errc::no_such_file_or_directory,
      "the identity provider has no device_authorization_endpoint, which a login at a terminal needs");
}

Result<access::Logins::SingleSignOn> LoginService::single_sign_on() const {
  const KeySource* source = dashboard_source();
  if (source == nullptr)
    return failure(std::errc::no_such_file_or_directory,
                   "no provider in this node's --logins has \"dashboard\"");
  const std::optional<Endpoints>& endpoints = source->endpoints();
  if (!endpoints) return provider_is_unreachable();
  const Provider& provider = *source->provider().settings;
  const DashboardClient client = provider.dashboard.value_or(DashboardClient());
  return SingleSignOn{provider.label, client.client_id, client.scope, endpoints->authorization};
}

// The call needs no token, so its rate is limited to protect the provider.
void LoginService::request_tokens(const TokenRequest& request, std::function<void(Result<Tokens>)> done) {
  const auto found = request.is_from_terminal
                         ? terminal_source()
                         : single_sign_on().transform([this](const auto&) { return dashboard_source(); });
  if (!found) return done(std::unexpected(found.error()));
  const Clock::time_point now = Clock::now();
  std::erase_if(recent_token_requests_,
                [now](Clock::time_point at) { return now - at >= std::chrono::seconds(1); });
  if (token_requests_in_flight_ >= token_requests_at_once_max ||
      recent_token_requests_.size() >= token_requests_per_second_max)
    return done(
        failure(std::errc::device_or_resource_busy, "too many logins are in progress; retry in a second"));
  ++token_requests_in_flight_;
  recent_token_requests_.push_back(now);
  const KeySource& source = **found;
  const TokenClient client = !request.is_from_terminal              ? TokenClient::dashboard
                             : source.provider().settings->terminal ? TokenClient::terminal
                                                                    : TokenClient::borrowed;
  auto on_tokens = [this, label = source.provider().settings->label, client,
                    done = std::move(done)](Result<Tokens> tokens) {
    --token_requests_in_flight_;
    const bool is_deferred = !tokens && access::is_deferred(tokens.error());
    // A wrong or expired client secret is the operator's problem, unlike other refusals.
    const bool has_failed = is_deferred || (!tokens && blames_client(tokens.error().what));
    const std::string failure = has_failed ? tokens.error().what : "";
    const TokenOutcome last = std::exchange(token_outcomes_[client], {label, failure, Clock::now()});
    if (has_failed && last.failure != failure)
      node_.warn((client == TokenClient::dashboard ? "a login to the dashboard has failed: "
                                                   : "a login at a terminal has failed: ") +
                 failure);
    done(is_deferred ? provider_is_unreachable() : std::move(tokens));
  };
  client_->request_tokens(source.provider().settings, source.endpoints().value_or(Endpoints()), request,
                          lifetime_.guard(std::move(on_tokens)));
}

}  // namespace bellwether::login
