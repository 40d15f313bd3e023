// api/etcd/candidate.hpp: a call that waits for a lock, or to lead an election. Both are the same: each candidate has the key NAME/LEASE,
// and the one whose key is the oldest has won. So these calls and the locks that clients make by themselves exclude each other.
// Source:  https://pkg.go.dev/go.etcd.io/etcd/client/v3/concurrency
// Cost:    a candidate looks through the keys of its name when it comes, and whenever the key before its own goes.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/etcd/reply.hpp"
#include "api/etcd/withdrawal.hpp"
#include "protocol/key_range.hpp"
#include "protocol/outcome.hpp"
#include "protocol/session.hpp"
#include "service/store_service.hpp"

namespace bellwether::etcd {

// Returns the keys of all candidates of that name.
KeyRange keys_of_candidates(std::string_view name);
std::string key_of_candidate(std::string_view name, LeaseId lease);
command::Compare is_created_at(std::string_view key, Revision revision);

class Candidate : public std::enable_shared_from_this<Candidate> {
 public:
  struct Place {
    std::string key;
    Revision created = 0;
  };
  // `revision` is that of a store in which the candidate has won.
  using OnWon = std::function<void(const Place& place, LeaseId lease, Revision revision)>;

  Candidate(service::StoreService& store, asio::any_io_executor executor, Asker asker, std::string_view name,
            LeaseId lease, OnWon on_won);

  // Puts the key and waits. Without a value a key that is there keeps its own. A call that ends without having won gives its place up.
  void begin(std::optional<std::string_view> value);

 private:
  struct Sight;

  void on_put(std::uint64_t tag, const std::expected<Outcome, ErrorAnswer>& outcome);
  void look();
  void on_sight(Sight sight);
  void on_change();
  void on_end();

  service::StoreService& store_;
  const asio::any_io_executor executor_;
  const Asker asker_;
  const KeyRange all_;
  const LeaseId lease_;
  const OnWon on_won_;
  Place own_;
  // The call has a claim to withdraw from the time at which its put may have run until it wins.
  std::optional<Withdrawal::Claim> claim_;
  // This is the next older key, as the candidate has last seen it.
  std::optional<Place> before_;
  Subscription own_watch_;
  Subscription before_watch_;
};

}  // namespace bellwether::etcd
