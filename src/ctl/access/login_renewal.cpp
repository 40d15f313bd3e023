#include "ctl/access/login_renewal.hpp"

#include <csignal>
#include <future>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/wall_clock.hpp"
#include "ctl/access/login_relay.hpp"
#include "settings/credentials.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::seconds refresh_retried_after{5};
// The user may log in again meanwhile.
constexpr std::chrono::seconds refusal_retried_after{30};

// Another command may have refreshed the login while this one waited for the lock.
Result<SavedLogin> refreshed(const SavedLogin& known, std::chrono::milliseconds timeout) {
  const auto lock = lock_logins();
  if (!lock) return std::unexpected(lock.error());
  auto login = read_login(known.file);
  if (!login || login->name != known.name) return failure(std::errc::permission_denied, "it was logged out");
  if (!login->is_due(wall_clock_ms())) return *login;
  if (login->refresh_token.empty())
    return failure(std::errc::permission_denied, "the provider has issued no refresh token");
  const std::uint64_t received_ms = login->received_ms;
  // A full disk has to show before the refresh token is used up.
  return save_login(*login)
      .and_then([&] {
        return relay_to_provider(*login, {{"refresh_token", login->refresh_token}}, timeout);
      })
      .and_then([&](const auto&) { return save_login(*login); })
      .and_then([&]() -> Result<SavedLogin> {
        if (login->received_ms != received_ms) return *login;
        return failure(std::errc::io_error, "the member cannot check the new JWT yet; retry");
      });
}

std::string why_not_renewed(const SavedLogin& login, const Error& error) {
  return "the saved login of " + login.name + " cannot be renewed: " + error.what +
         (error.code == std::errc::permission_denied
              ? ". To log in again: bellwetherctl login --clusterip " + login.members.front()
              : "");
}

class LoginRenewal {
 public:
  LoginRenewal(SavedLogin login, std::chrono::milliseconds timeout, Warn warn)
      : login_(std::move(login)), timeout_(timeout), warn_(warn), credentials_(login_.credentials()) {}

  // Waits for the provider only if the present JWT has expired.
  std::shared_ptr<const transport::Credentials> current() {
    const std::lock_guard lock(mutex_);
    if (refresh_.valid() && refresh_.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
      end_refresh();
    if (!refresh_.valid() && login_.is_due(wall_clock_ms()) && std::chrono::steady_clock::now() >= retry_at_)
      begin_refresh();
    if (refresh_.valid() && login_.has_expired(wall_clock_ms()) && last_failure_.empty()) end_refresh();
    return credentials_;
  }

  void finish() {
    const std::lock_guard lock(mutex_);
    if (refresh_.valid()) refresh_.wait();
  }

 private:
  // The thread inherits the mask, and must not take the signals that the command waits for.
  void begin_refresh() {
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    refresh_ = std::async(std::launch::async, refreshed, login_, timeout_);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }

  void end_refresh() {
    auto next = refresh_.get();
    if (next) {
      login_ = *std::move(next);
      credentials_ = login_.credentials(credentials_.get());
      last_failure_.clear();
      return;
    }
    retry_at_ =
        std::chrono::steady_clock::now() +
        (next.error().code == std::errc::permission_denied ? refusal_retried_after : refresh_retried_after);
    if (std::exchange(last_failure_, next.error().what) != next.error().what)
      warn_(why_not_renewed(login_, next.error()));
  }

  std::mutex mutex_;
  SavedLogin login_;
  const std::chrono::milliseconds timeout_;
  const Warn warn_;
  std::shared_ptr<const transport::Credentials> credentials_;
  std::future<Result<SavedLogin>> refresh_;
  std::chrono::steady_clock::time_point retry_at_;
  std::string last_failure_;
};

}  // namespace

Result<std::shared_ptr<void>> use_saved_login(const std::vector<std::string>& members,
                                              std::chrono::milliseconds timeout, Warn warn) {
  if (settings::has_login()) return nullptr;
  std::vector<SavedLogin> logins = logins_for(members);
  if (logins.empty()) return nullptr;
  SavedLogin& login = logins.front();
  // Some providers date `iat` back, so the JWT may expire somewhat earlier than it seems.
  if (const std::uint64_t now_ms = wall_clock_ms();
      login.has_expired(now_ms + login.lifetime_ms / 4) || now_ms < login.received_ms) {
    auto next = refreshed(login, timeout);
    if (!next && login.has_expired(wall_clock_ms()))
      return failure(next.error().code, why_not_renewed(login, next.error()));
    if (next) login = *std::move(next);
  }
  const auto renewal = std::make_shared<LoginRenewal>(login, timeout, warn);
  transport::Credentials::use(login.credentials(), [renewal] { return renewal->current(); });
  return std::shared_ptr<void>(nullptr, [renewal](void*) { renewal->finish(); });
}

}  // namespace bellwether::ctl
