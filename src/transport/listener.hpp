// transport/listener.hpp: accepts on the node's one port and looks at the first byte: `{` becomes a
// Connection, an upper-case letter an HTTP session, PRI one of HTTP/2, `<`, a digit or the name of a month one that takes
// syslog, and 0 one of Kafka's or of DNS. On a closed node this is the first byte inside TLS; an open node refuses TLS in its own manner.
// Errors:  a failed accept (no file descriptors left) is tried again a little later; it never ends the
//          listener.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "access/given_certificate.hpp"
#include "access/keyring.hpp"
#include "base/result.hpp"
#include "transport/connection.hpp"
#include "transport/network.hpp"
#include "transport/recent_logins.hpp"
#include "transport/session.hpp"
#include "transport/syslog_receiver.hpp"

namespace bellwether::transport {

// A node that stops leaves its clients this time to read their last responses.
constexpr std::chrono::milliseconds last_answers_within{50};

struct Door {
  std::shared_ptr<const access::Keyring> keyring;
  std::vector<std::string> names;  // see NodeCertificates
  bool allows_plain = false;       // whoever speaks without TLS is served as well, and may do everything
  std::vector<Network> syslog_from = {};  // from there syslog needs no login, and no TLS either
};

class Listener {
 public:
  // Errors: the address cannot be resolved or bound; `what` names it and says what to do. Port 0: any free
  // one. Looks a host name up, so it may block: for the start of a program.
  static Result<std::unique_ptr<Listener>> open(asio::io_context& io, const std::string& host,
                                                std::uint16_t port, PacketHandler& handler,
                                                ConnectionLimits limits);
  ~Listener();  // as stop(); open connections go on, so the handler must outlive them

  // Else they are refused; before start().
  void speak_http(std::shared_ptr<SessionMaker> http);
  void speak_http2(std::shared_ptr<SessionMaker> http2);
  void speak_syslog(std::shared_ptr<SyslogReceiver> syslog);
  void speak_kafka(std::shared_ptr<SessionMaker> kafka);
  // DNS has no login, so its sessions decide by the client's address whom they answer.
  void speak_dns(std::shared_ptr<SessionMaker> dns);
  // Also accepts connections on this port, for DNS alone. They count against the same limit.
  std::error_code open_dns_port(std::uint16_t port);
  // From the start on only those are served who log in, by TLS.
  void close_to_strangers(Door door);
  // From now on clients see this certificate if it is for the name or address that they have dialled. Members and Bellwether's
  // programs never do.
  void show_certificate(std::shared_ptr<const access::GivenCertificate> certificate);
  const RecentLogins& principals() const;  // of a closed node
  // Closes the connections that the keyring no longer accepts, after a change of the secrets, of the revocations, or of
  // the identity providers and their keys. Once the revocations are known, it starts the syslog sessions that have waited for them.
  void close_to_former(const access::Keyring& keyring);
  void start();
  void stop();         // accepts nothing more; open connections go on
  void say_goodbye();  // the node ends soon: see SessionMaker::stop()
  void close_connections();
  // Accepts the connections that wait in the kernel, and lets those whose first bytes have arrived become sessions.
  asio::awaitable<void> greet_waiting();
  // Stops like stop(), which would reset the connections that wait in the kernel, but accepts the first of them before.
  void stop_after_waiting();
  // Says goodbye to all clients but syslog's senders, and closes their connections a moment later.
  void dismiss_clients();
  asio::ip::address address() const;
  std::uint16_t port() const;
  struct Use {
    std::size_t limit = 0;
    std::string largest_user;
    // So many connections were closed to let others in, the last one of this user.
    std::uint64_t evicted = 0;
    std::string last_evicted;
  };
  Use use() const;
  std::size_t connections() const;    // open ones, those included that have not said anything yet
  std::uint64_t accepted() const;     // since it was opened, those included that were turned away
  std::size_t clients_bytes() const;  // that clients make it hold now (memory_budget.hpp)

 private:
  struct Impl;
  explicit Listener(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace bellwether::transport
