#include "transport/connection_table.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <utility>

#include "base/wall_clock.hpp"

namespace bellwether::transport {
namespace {

// An HTTP/2 connection with more principals is closed.
constexpr std::size_t principals_of_one_connection_max = 64;
// A timer cannot wait for much longer.
constexpr std::chrono::years watched_ahead_max{100};

// Closing a connection removes it from the table, so callers collect the functions before they call any.
void close_each(const std::vector<ConnectionTable::Close>& connections) {
  for (const auto& close : connections) close();
}

}  // namespace

ConnectionTable::Added ConnectionTable::add(Place place, const Standing& standing, const std::string& user) {
  const Number number = next_number_++;
  std::unique_ptr<Deadline> expiry;
  if (const auto ends_ms = standing.ends_ms()) {
    const std::uint64_t now_ms = wall_clock_ms();
    const std::uint64_t left_ms = *ends_ms > now_ms ? *ends_ms - now_ms : 0;
    const auto left =
        std::min<std::chrono::milliseconds>(std::chrono::milliseconds(left_ms), watched_ahead_max);
    expiry = std::make_unique<Deadline>(executor_, left, place.close);
  }
  const auto members_secret = standing.grant ? std::nullopt : standing.secret;
  Entry& entry =
      entries_.emplace(number, Entry{std::move(place), members_secret, std::move(expiry)}).first->second;
  if (!standing.plain_from.empty()) note(entry, {{}, standing.plain_from, {}}, Arrival::instead);
  if (standing.grant && standing.secret)
    note(entry, RecentLogins::Principal::of(*standing.grant), Arrival::instead);
  if (requires_logins_ && !standing.is_known()) {
    unauthenticated_.insert(number);
  } else {
    users_.assign(number, user);
  }
  if (standing.grant && !standing.secret) senders_.insert(number);
  auto remove = [weak = weak_from_this(), number](void*) {
    const auto self = weak.lock();
    if (!self) return;
    self->forget_principals(self->entries_.at(number));
    self->entries_.erase(number);
    self->stop_counting(number);
  };
  return {number, Reservation(nullptr, std::move(remove))};
}

void ConnectionTable::stop_counting(Number number) {
  silent_.erase(number);
  unauthenticated_.erase(number);
  senders_.erase(number);
  users_.remove(number);
}

void ConnectionTable::on_principal(Number number, RecentLogins::Principal principal, Arrival arrival) {
  if (!entries_.contains(number)) return;
  Entry& entry = entries_.at(number);
  if (unauthenticated_.contains(number)) {
    if (!claim_place(principal.name, false)) return asio::post(executor_, entry.place.close);
    unauthenticated_.erase(number);
    users_.assign(number, principal.name);
  }
  note(entry, std::move(principal), arrival);
  if (entry.principals.size() > principals_of_one_connection_max) asio::post(executor_, entry.place.close);
}

void ConnectionTable::on_silent(Number number) {
  if (entries_.contains(number)) silent_.insert(number);
}

void ConnectionTable::note(Entry& entry, RecentLogins::Principal principal, Arrival arrival) {
  if (entry.principals.contains(principal)) return;
  principals_.came(principal, Clock::now());
  if (arrival == Arrival::instead) forget_principals(entry);
  entry.principals.insert(std::move(principal));
}

void ConnectionTable::forget_principals(Entry& entry) {
  for (const RecentLogins::Principal& principal : entry.principals) principals_.went(principal, Clock::now());
  entry.principals.clear();
}

// ---- the connection limit

bool ConnectionTable::may_exceed() const {
  return is_full() && silent_.empty() && senders_.empty() &&
         unauthenticated_.size() < limits_.strangers_beyond_max;
}

// The connection may leave the table only in a later step, but its place is free at once.
void ConnectionTable::evict(Number number) {
  const Close close = entries_.at(number).place.close;
  stop_counting(number);
  close();
}

bool ConnectionTable::evict_silent() {
  if (silent_.empty()) return false;
  ++evicted_;
  last_evicted_ = "the silent connections";
  evict(*silent_.begin());
  return true;
}

// Unauthenticated clients must not keep out those who log in.
bool ConnectionTable::make_room() {
  if (evict_silent()) return true;
  const std::set<Number>& giving_way = unauthenticated_.empty() ? senders_ : unauthenticated_;
  if (giving_way.empty()) return false;
  evict(*giving_way.begin());
  return true;
}

bool ConnectionTable::claim_place(const std::string& user, bool is_privileged) {
  while (is_full()) {
    const ConnectionUsers::Largest largest = users_.largest();
    if (largest.count <= (is_privileged ? 0 : users_.count_of(user) + 1)) return is_privileged;
    const Place& place = entries_.at(largest.newest).place;
    if (const auto packets = place.packets.lock(); packets && packets->is_peer()) {
      users_.assign(largest.newest, {});
      continue;
    }
    ++evicted_;
    last_evicted_ = largest.name;
    users_.remove(largest.newest);
    asio::post(executor_, place.close);
  }
  return true;
}

// ---- closing

void ConnectionTable::close_all() {
  std::vector<Close> all;
  for (const auto& [number, entry] : entries_) all.push_back(entry.place.close);
  close_each(all);
}

void ConnectionTable::close_silent() {
  while (!silent_.empty()) evict(*silent_.begin());
}

void ConnectionTable::close_former(const access::Keyring& keyring) {
  const auto is_out = [&keyring](const RecentLogins::Principal& principal) {
    return principal.secret && !keyring.still_accepts(*principal.secret, principal.name);
  };
  std::vector<Close> former;
  for (const auto& [number, entry] : entries_) {
    const bool has_former_secret = entry.secret && keyring.find(*entry.secret) == nullptr;
    if (has_former_secret || std::ranges::any_of(entry.principals, is_out))
      former.push_back(entry.place.dismiss ? entry.place.dismiss : entry.place.close);
  }
  close_each(former);
}

std::vector<ConnectionTable::Close> ConnectionTable::clients_with_requests() const {
  std::vector<Close> clients;
  for (const auto& [number, entry] : entries_) {
    const auto packets = entry.place.packets.lock();
    if (entry.place.has_requests || (packets && !packets->is_peer())) clients.push_back(entry.place.close);
  }
  return clients;
}

}  // namespace bellwether::transport
