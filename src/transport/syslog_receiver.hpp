// transport/syslog_receiver.hpp: the syslog front end as the listener and the node see it. Syslog has no responses,
// so only the node can report a refusal, and nobody sends again what the node drops when it stops.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/ip/address.hpp>
#include <string>

#include "protocol/error_code.hpp"
#include "transport/session.hpp"

namespace bellwether::transport {

// A session of this maker may be started long after it was made, and may be closed before. stop() drops and logs
// whatever is not stored yet.
class SyslogReceiver : public SessionMaker {
 public:
  // Counts and logs a connection that the listener closes instead of making a session for it.
  virtual void on_refused(const asio::ip::address& sender, ErrorCode reason, const std::string& why) = 0;
  // The listener calls this after on_refused() if the reason is that the sender's grant has no `append`.
  virtual void on_denied(const asio::ip::address& /*sender*/, const access::Grant& /*grant*/) {}
  // Returns true while a session is open, or a datagram is not stored yet.
  virtual bool has_input() = 0;
  // Asks the senders to reconnect, stores what arrives until they have closed or a few seconds have passed, and stops.
  virtual asio::awaitable<void> drain() = 0;
};

}  // namespace bellwether::transport
