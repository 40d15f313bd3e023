#include "ctl/jobs/held_key.hpp"

#include <fcntl.h>

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/this_coro.hpp>
#include <exception>
#include <utility>

#include "base/random_name.hpp"
#include "client/http_client.hpp"

namespace bellwether::ctl {

using std::chrono::milliseconds;

// Returns the result of `work`. If a signal comes first, the work is dropped and the error is std::errc::interrupted, so
// that a member that hangs keeps nobody from ending the command.
template <typename Value>
Result<Value> HeldKey::until_signal(asio::awaitable<Result<Value>> work) const {
  Result<Value> result = failure(std::errc::interrupted, "interrupted by a signal");
  asio::io_context io(1);
  // The calls of one piece of work share a connection, or a slow link would use up the session with handshakes.
  const auto http = std::make_shared<client::HttpClient>(io.get_executor(), members_, random_number());
  http_ = http;
  asio::co_spawn(io, std::move(work), [&](const std::exception_ptr& error, Result<Value> given) {
    if (error) std::rethrow_exception(error);
    result = std::move(given);
    io.stop();
  });
  asio::posix::stream_descriptor signal(io);
  if (signals_ != nullptr) {
    // Asio closes the descriptor that it is given.
    signal.assign(::fcntl(signals_->descriptor(), F_DUPFD_CLOEXEC, 0));
    signal.async_wait(asio::posix::stream_descriptor::wait_read, [&io](std::error_code) { io.stop(); });
  }
  io.run();
  return result;
}

bool has_signal(const Error& error) { return error.code == std::errc::interrupted; }

HeldKey::HeldKey(const Options& options, const Signals& signals)
    : options_(options),
      signals_(&signals),
      members_(options.members),
      lock_(options.key, options.ttl, client::KeyLock::Holder::command_line,
            [this](client::HttpCall call, milliseconds held) { return send(std::move(call), held); }) {}

// A watch goes only to the member that has responded last: time that is spent on a watch is lacking when the
// session is to be renewed.
asio::awaitable<Result<client::HttpAnswer>> HeldKey::send(client::HttpCall call, milliseconds held) const {
  const auto executor = co_await asio::this_coro::executor;
  // The first call waits for the named members alone. Later ones learn the others, and leave a member that hangs.
  const auto http = has_reached_cluster_
                        ? http_.lock()
                        : client::HttpClient::for_one_round(executor, members_, options_.timeout);
  client::HttpTerms terms{.until = std::chrono::steady_clock::now() + patience(), .ends_if_all_refuse = true};
  if (held > milliseconds(0)) terms = client::terms_of_waiting(members_.candidates().front(), held, {});
  client::HttpClient::Outcome served = co_await http->call(std::move(call), std::move(terms));
  has_reached_cluster_ = has_reached_cluster_ || served;
  if (served) co_return client::HttpAnswer(*std::move(served));
  co_return std::move(served.error().last);
}

// With a session nobody waits for longer than that is sure to live, whatever --timeout says.
milliseconds HeldKey::patience() const {
  if (session().empty()) return options_.timeout;
  const auto left = std::chrono::ceil<milliseconds>(tenure().ends() - BootClock::now());
  return std::max(std::min(left, options_.timeout), milliseconds(1));
}

Result<client::HttpAnswer> HeldKey::ask(const client::HttpCall& call) const {
  return until_signal(send(call, milliseconds(0)));
}

Result<bool> HeldKey::try_to_take() {
  // A session that may have ended would leave its calls no time.
  if (BootClock::now() >= tenure().ends()) lock_.forget_session();
  return until_signal(lock_.try_to_take());
}

std::string HeldKey::other_holder() { return until_signal(lock_.other_holder()).value_or(""); }

Result<bool> HeldKey::renew() { return until_signal(lock_.renew()); }

Result<bool> HeldKey::watch(milliseconds how_long) { return until_signal(lock_.watch(how_long)); }

void HeldKey::release() { (void)until_signal(lock_.release()); }

void HeldKey::remove() { (void)until_signal(lock_.remove()); }

}  // namespace bellwether::ctl
