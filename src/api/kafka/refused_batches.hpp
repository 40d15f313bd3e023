// api/kafka/refused_batches.hpp: what one connection remembers of its refused batches, so that those behind them are refused alike (KA6).
// A producer has up to five batches under way. If this member begins to lead after it has refused the first, the second would be taken
// for the producer's beginning, or for a gap.
//
// A batch is behind a refused one if its numbers go on where those end. Any other batch ends the memory: the producer has begun again
// with the oldest one that it still owes.
//
// Without idempotence a batch has no numbers, and a retry cannot be told from a batch that was in flight after the refused one. So if
// the client pipelines its requests, the refusal holds for the partition until the connection is closed or has been idle (KA14).
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "api/kafka/code.hpp"
#include "protocol/entry.hpp"

namespace bellwether::kafka {

class RefusedBatches {
 public:
  struct Batch {
    std::string_view log;
    std::int32_t part = 0;
    BatchNumber number;
    std::uint32_t count = 0;

    bool is_numbered() const { return number.producer != 0; }
  };

  // Returns the error of the refused batch that this one stands behind, or nullopt.
  std::optional<Code> judge(const Batch& batch);
  // Returns false if there is no room for another part. Then the connection has to be closed.
  bool note(const Batch& batch, Code error);
  // The client has sent a request without waiting for the response to the one before.
  void on_pipelining() { pipelines_ = true; }
  void forget_unnumbered();

 private:
  // A hash of the log's name stands for the name, so that the memory is small. Logs with equal hashes differ by their numbers.
  using Part = std::pair<std::size_t, std::int32_t>;
  struct Refusal {
    BatchNumber next;
    Code error = Code::none;
  };
  static Part part_of(const Batch& batch);

  std::map<Part, Refusal> refusals_;
  bool pipelines_ = false;
};

}  // namespace bellwether::kafka
