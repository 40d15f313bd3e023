// transport/session.hpp: a connection that speaks something else than packets, as the listener sees it: who made it
// knows what.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "base/lifetime.hpp"
#include "transport/memory_budget.hpp"
#include "transport/recent_logins.hpp"
#include "transport/standing.hpp"
#include "transport/stream.hpp"

namespace bellwether::transport {

class Session {
 public:
  virtual ~Session() = default;
  virtual void start() = 0;
  virtual void close() = 0;
  // Closes the connection because its token is no longer valid. Waiting requests get the reason, if the protocol can say it.
  virtual void dismiss() { close(); }
  Reservation place;  // released when it closes: how the listener counts
  // This is what now() of Kafka's SessionMaker returned when the connection was accepted. It is set before start().
  std::uint64_t accepted_at = 0;
  // The session calls it when a request shows that somebody else is there than before.
  std::function<void(RecentLogins::Principal principal)> on_known;
  // The session calls it when it refuses a client that lacks TLS or a valid token. The client id may be empty.
  std::function<void(const access::MissingCredential& lacks, std::string_view client_id)> on_locked_out =
      [](const auto&, std::string_view) {};
};

class SessionMaker {
 public:
  virtual ~SessionMaker() = default;
  // Returns the session of an accepted connection, from which nothing was taken but its login. Once it is started, the session
  // lives until it closes. What it holds counts in the budget.
  virtual std::shared_ptr<Session> make(Stream stream, Standing standing,
                                        std::shared_ptr<MemoryBudget> memory) = 0;
  // Returns a logical time. The listener notes it at each accept, because the first bytes may come much later (TX6).
  virtual std::uint64_t now() const { return 0; }
  // The node stops soon: the sessions tell their clients, if their language has a word for that.
  virtual void stop() {}
};

}  // namespace bellwether::transport
