// transport/connection_table.hpp: the open connections of a listener: who uses each, which one gives way at the
// connection limit, and which ones end with a token or a secret.
// Threads: the I/O thread. A reservation may outlive the table.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/keyring.hpp"
#include "base/lifetime.hpp"
#include "transport/connection.hpp"
#include "transport/connection_users.hpp"
#include "transport/coroutine.hpp"
#include "transport/limits.hpp"
#include "transport/recent_logins.hpp"
#include "transport/standing.hpp"

namespace bellwether::transport {

class ConnectionTable : public std::enable_shared_from_this<ConnectionTable> {
 public:
  // Later connections have greater numbers.
  using Number = std::uint64_t;
  using Close = std::function<void()>;

  struct Place {
    Close close;
    // A session has this function to tell its client that the token is no longer valid.
    Close dismiss = {};
    std::weak_ptr<Connection> packets = {};
    // The connection is a session of HTTP, gRPC, Kafka or DNS, whose client gets a response to each request.
    bool has_requests = false;
  };
  struct Added {
    Number number = 0;
    // The connection stays in the table until the last copy of the reservation is destroyed.
    Reservation reservation;
  };
  // A principal either replaces the connection's earlier ones, as in HTTP/1.1, or joins them, as in HTTP/2.
  enum class Arrival { instead, beside };

  ConnectionTable(asio::any_io_executor executor, const ConnectionLimits& limits)
      : executor_(std::move(executor)), limits_(limits) {}

  // From now on a connection counts for no user until it has authenticated.
  void require_logins() { requires_logins_ = true; }
  Added add(Place place, const Standing& standing, const std::string& user);
  void on_principal(Number number, RecentLogins::Principal principal, Arrival arrival);
  // Notes that the connection has sent nothing in its first seconds, so that it gives way before all others.
  void on_silent(Number number);

  std::size_t size() const { return entries_.size(); }
  bool is_full() const { return users_.size() >= limits_.connections_max; }
  // Returns true if a secured node should accept another connection, to learn from its login whose it is.
  bool may_exceed() const;
  // Closes the oldest silent connection. Returns false if there is none.
  bool evict_silent();
  // Closes the oldest connection that is silent or has not authenticated. Returns false if there is none.
  bool make_room();
  // At the limit the largest user loses a connection. Returns false if `user` has about as many.
  bool claim_place(const std::string& user, bool is_privileged);

  void close_all();
  void close_silent();
  // Closes the connections that the keyring no longer accepts.
  void close_former(const access::Keyring& keyring);
  // Returns the functions that close the clients' connections, except those that are or may become syslog.
  std::vector<Close> clients_with_requests() const;

  RecentLogins& principals() { return principals_; }
  std::string largest_user() const { return users_.largest().name; }
  std::uint64_t evicted() const { return evicted_; }
  const std::string& last_evicted() const { return last_evicted_; }

 private:
  struct Entry {
    Place place;
    // Only a member has a secret here. Those of clients are in `principals`.
    std::optional<access::Mark> secret;
    // The deadline closes the connection when its token expires.
    std::unique_ptr<Deadline> expiry;
    std::set<RecentLogins::Principal> principals = {};
  };

  void note(Entry& entry, RecentLogins::Principal principal, Arrival arrival);
  void forget_principals(Entry& entry);
  void stop_counting(Number number);
  void evict(Number number);

  const asio::any_io_executor executor_;
  const ConnectionLimits limits_;
  bool requires_logins_ = false;
  RecentLogins principals_;
  std::map<Number, Entry> entries_;
  std::set<Number> silent_;
  std::set<Number> unauthenticated_;
  // These connections send syslog from a network that needs no login.
  std::set<Number> senders_;
  // This table has all connections but the unauthenticated ones.
  ConnectionUsers users_;
  Number next_number_ = 0;
  std::uint64_t evicted_ = 0;
  std::string last_evicted_;
};

}  // namespace bellwether::transport
