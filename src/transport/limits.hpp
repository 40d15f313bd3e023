// transport/limits.hpp: what one connection may use, and all of them together. docs/internals/limits.md says what happens at each.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <numeric>

namespace bellwether::transport {

// One read or write of a socket moves at most so much, which takes the kernel up to a millisecond (docs/internals/calm.md, CA1).
constexpr std::size_t moved_at_once_bytes_max = 512 * 1024;

// Each kind of large request or read has a share of the clients' memory, and waits when that is used up
// (docs/internals/backpressure.md). So a flood of one kind leaves the others alone.
enum class MemoryShare { kafka_appends, http_appends, packet_appends, key_writes, disk_reads, cache_reads };
constexpr std::array<std::size_t, 6> memory_shares = {6, 2, 2, 2, 12, 8};
constexpr std::size_t memory_shares_total = 32;
static_assert(std::accumulate(memory_shares.begin(), memory_shares.end(), std::size_t{0}) ==
              memory_shares_total);

// Decompressed batches are shared between connections, so they have a budget beside that of the connections.
constexpr std::size_t decompressed_bytes_max = std::size_t{128} * 1024 * 1024;
// A large request by HTTP or gRPC waits so long for its share.
constexpr std::chrono::milliseconds admission_within{20'000};

struct ConnectionLimits {
  std::size_t connections_max = 10'000;              // accepted at once; then the largest user gives way
  std::size_t requests_outstanding_max = 16'384;     // without an answer; above that nothing more is read
  std::size_t output_bytes_max = 64 * 1024 * 1024;   // queued for a reader that does not read; more closes it
  std::size_t output_bytes_pause = 4 * 1024 * 1024;  // above that nothing more is read from that connection
  std::size_t output_bytes_pause_min = 16 * 1024;    // instead, where very many have something waiting
  std::size_t clients_bytes_max =
      256 * 1024 * 1024;  // of all connections of clients together (memory_budget.hpp)
  std::chrono::milliseconds first_byte_within{30'000};  // a connection that says nothing at first
  std::chrono::milliseconds handshake_within{10'000};   // of TLS, from its first byte
  std::size_t handshakes_max = 512;                     // unfinished ones; one more ends the oldest
  std::size_t strangers_beyond_max = 64;                // above connections_max: those that may still log in
  std::chrono::milliseconds idle_within{300'000};       // a client's that says nothing and waits for nothing
  std::chrono::milliseconds packet_within{60'000};      // from a packet's first byte to its last
  std::chrono::milliseconds write_within{30'000};       // output waiting without any progress
  std::chrono::milliseconds linger_within{2'000};       // for the other to take a last answer and close

  std::size_t bytes_for(MemoryShare share) const {
    return clients_bytes_max * memory_shares.at(static_cast<std::size_t>(share)) / memory_shares_total;
  }
};

}  // namespace bellwether::transport
