// node/reading/part_waiters.hpp: those who wait for more in some parts (docs/internals/kafka.md, KA9). A decided entry only notes which of
// its parts have waiters. These are looked at and woken in turns of 1 ms, so a thousand of them hold up no append.
// Cost:    a waiter has no timer, and 40 bytes for each of its parts.
// Threads: the I/O thread. A waiter may be let go of after this object is gone.
#pragma once

#include <asio/io_context.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "protocol/entry.hpp"
#include "service/part_service.hpp"
#include "state/logs.hpp"

namespace bellwether::node {

class PartWaiters : public std::enable_shared_from_this<PartWaiters> {
 public:
  using DecidedLogs = std::function<const state::Logs&()>;

  PartWaiters(asio::io_context& io, DecidedLogs logs) : io_(io), logs_(std::move(logs)) {}

  // As PartService::wait().
  std::shared_ptr<void> add(const std::vector<service::PartFrom>& parts, std::function<void()> woken);
  void on_decided(const Entry& entry);
  void wake_all();

 private:
  struct Waiter;
  struct Link;
  struct Line {
    std::vector<Link*> links;
    bool is_noted = false;
    bool wakes_all = false;  // also those for whom the part has nothing new
  };

  void note(PartId part, bool wakes_all);
  void queue(Waiter& waiter);
  void take_turn_soon();
  void take_turn();
  void note_removed();
  void look_at(PartId part);

  asio::io_context& io_;
  const DecidedLogs logs_;
  // A line stays as long as its part does, because a consumer comes back at once.
  std::unordered_map<PartId, Line> lines_;
  std::deque<PartId> noted_;
  std::deque<std::weak_ptr<Waiter>> due_;
  bool has_removal_ = false;
  bool has_turn_ = false;
};

}  // namespace bellwether::node
