// api/etcd/withdrawal.hpp: cleans up after a Lock or Campaign call that has ended without winning. All calls of
// a lease share one key, at whichever members they wait, so the key is deleted only if none of them has won.
// Source:  docs/internals/front-ends.md, "Abandoned lock calls".
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "protocol/key_range.hpp"
#include "service/store_service.hpp"

namespace bellwether::etcd {

// The calls keep these two numbers in the flags of their key, which etcd's clients do not see.
struct CallMarks {
  static constexpr std::uint64_t withdrawn_max = 0xffff;

  static CallMarks of(std::uint64_t flags) { return {flags & ~withdrawn_max, flags & withdrawn_max}; }
  std::uint64_t flags() const { return tag | withdrawn; }

  // The tag identifies the latest call. It is 0 after any other put.
  std::uint64_t tag = 0;
  // This many of the key's versions were written by calls that have ended without winning.
  std::uint64_t withdrawn = 0;
};

class Withdrawal : public std::enable_shared_from_this<Withdrawal> {
 public:
  struct Claim {
    std::string key;
    // The key's creation revision is 0 if the call does not know whether its put has run.
    Revision created = 0;
    std::uint64_t tag = 0;
    // The call accounts for its own put, and for the withdrawn versions whose count that put has overwritten.
    std::uint64_t versions = 1;
  };

  Withdrawal(service::StoreService& store, const asio::any_io_executor& executor, service::GrantPtr grant,
             KeyRange candidates, Claim claim);

  // Reads the key and then writes it conditionally. Starts over after a conflict or a change of leader.
  void attempt();

 private:
  struct Queue;

  void on_queue(const Queue& queue);
  void count_versions(const KeyRecord& own);
  void on_outcome(const std::expected<Outcome, ErrorAnswer>& outcome);
  void on_error(ErrorCode code);

  service::StoreService& store_;
  asio::steady_timer retry_timer_;
  const service::GrantPtr grant_;
  const KeyRange candidates_;
  Claim claim_;
};

}  // namespace bellwether::etcd
