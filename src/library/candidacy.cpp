#include "library/candidacy.hpp"

#include <algorithm>
#include <utility>

#include "base/printable.hpp"
#include "library/store_calls.hpp"

namespace bellwether::library {
namespace {

using client::BootClock;
using std::chrono::milliseconds;

constexpr milliseconds candidate_looks_again_after{60'000};
// The cluster does not announce the end of a lock delay or of an etcd lock, so the candidate polls.
constexpr milliseconds candidate_tries_again_after{500};
constexpr milliseconds pause_after_failed_watch{50};

}  // namespace

Candidacy::Candidacy(Runtime& runtime, std::string key, milliseconds ttl)
    : runtime_(runtime),
      ttl_(ttl),
      lock_(std::move(key), ttl, client::KeyLock::Holder::library,
            [this](client::HttpCall call, milliseconds held) { return ask(std::move(call), held); }) {}

asio::awaitable<Result<client::HttpAnswer>> Candidacy::ask(client::HttpCall call, milliseconds held) {
  client::HttpTerms terms{.until = until_, .cancellation = cancellation_};
  if (held > milliseconds(0)) terms = client::terms_of_waiting(member_, held, cancellation_);
  terms.until = std::min(terms.until, until_);
  client::HttpClient::Outcome served = co_await runtime_.http().call(std::move(call), std::move(terms));
  if (!served) co_return std::unexpected(std::move(served.error().error));
  member_ = served->member;
  co_return client::HttpAnswer(*std::move(served));
}

asio::awaitable<Expected<Fence>> Candidacy::take(std::optional<milliseconds> wait) {
  cancellation_ = runtime_.closing();
  Expected<Fence> fence = co_await wait_for_turn(wait);
  // A failed request may still have locked the key.
  if (!fence) co_await give_up();
  co_return fence;
}

asio::awaitable<Expected<Fence>> Candidacy::wait_for_turn(std::optional<milliseconds> wait) {
  const auto begin = BootClock::now();
  for (bool has_told = false;;) {
    allow(runtime_.patience());
    Result<bool> is_held = co_await lock_.try_to_take();
    // The revision that locked the key is the fencing token, and the watch for its loss starts there.
    if (is_held && *is_held) is_held = co_await lock_.read();
    if (!is_held) co_return error_of(runtime_, is_held.error());
    if (*is_held && BootClock::now() < ends())
      co_return Fence{lock_.key(), lock_.session(), lock_.modified()};
    // The cluster was so slow that the lock may be lost. The next attempt finds out by renewing the session.
    if (*is_held) continue;
    const milliseconds left =
        wait ? *wait - std::chrono::floor<milliseconds>(BootClock::now() - begin) : milliseconds::max();
    if (left <= milliseconds(0) || !std::exchange(has_told, true)) {
      const Result<std::string> holder = co_await lock_.other_holder();
      const std::string why = holder && !holder->empty() ? *holder + " leads " + printable(lock_.key())
                                                         : "the last leader of " + printable(lock_.key()) +
                                                               " has died, and its lock delay runs";
      if (left <= milliseconds(0)) co_return ClientError(ClientError::Kind::not_leading, why);
      runtime_.report_waiting(why);
    }
    allow(2 * candidate_looks_again_after);
    if (lock_.is_held_by_other()) {
      const Result<bool> was_told = co_await lock_.watch(std::min(left, candidate_looks_again_after));
      if (!was_told) co_await client::pause_for(pause_after_failed_watch, cancellation_);
    } else {
      co_await client::pause_for(std::min(left, candidate_tries_again_after), cancellation_);
    }
  }
}

asio::awaitable<std::string> Candidacy::keep(Leadership& leadership, client::Cancellation ending) {
  cancellation_ = std::move(ending);
  std::string trouble = "this process was held up";
  bool may_watch = true;
  while (!cancellation_.is_cancelled() && leadership.holds()) {
    allow(ends() - BootClock::now());
    const auto until_renewal = std::chrono::ceil<milliseconds>(lock_.next_renewal() - BootClock::now());
    const bool renews = until_renewal <= milliseconds(0);
    // A watch goes to one member. If it fails, a read finds another member.
    auto step = renews ? lock_.renew() : may_watch ? lock_.watch(until_renewal) : lock_.read();
    const Result<bool> is_held = co_await std::move(step);
    if (is_held && !*is_held)
      co_return renews ? "its session has expired, or an etcd client has its name"
                       : "its key was deleted or unlocked, or its session has expired";
    if (is_held && renews) leadership.extend(ends());
    may_watch = is_held.has_value();
    if (is_held) continue;
    trouble = is_held.error().what;
    // Revoking a token ends its sessions.
    if (client::is_refused(is_held.error())) co_return trouble;
    co_await client::pause_for(pause_after_failed_watch, cancellation_);
  }
  if (cancellation_.is_cancelled()) co_return "the client was closed";
  co_return "no renewal was answered within its TTL: " + trouble;
}

asio::awaitable<void> Candidacy::give_up() {
  cancellation_ = client::Cancellation();
  allow(std::min<milliseconds>(runtime_.patience(), release_timeout));
  (void)co_await lock_.release();
}

}  // namespace bellwether::library
