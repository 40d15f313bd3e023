// api/syslog/limits.hpp: what senders of syslog may use. docs/internals/limits.md says what happens at each.
#pragma once

#include <chrono>
#include <cstddef>

#include "protocol/limits.hpp"

namespace bellwether::syslog::limits {

constexpr std::size_t record_bytes_max =
    64 * bellwether::limits::kib;  // the rest of a longer one is left out
// Of an octet count. A longer number at the beginning of a line is a date or a time: 20261218, or seconds since 1970.
constexpr std::size_t count_digits_max = 7;
constexpr std::size_t read_bytes = 64 * bellwether::limits::kib;  // at once; what they hold is one append
// Connections that hold something that is not stored yet; the others are not read meanwhile. Of each read, at most 5
// bytes are held for 2 that came: a length before each message.
constexpr std::size_t in_hand_max = 256;
constexpr std::chrono::milliseconds again_after{200};  // what could not be stored

// A node that stops reads for the first of these times, and stores for the second. Its stop is then at most 3 s late.
constexpr std::chrono::milliseconds senders_close_within{2'500};
constexpr std::chrono::milliseconds drained_within{2'800};
// Each append waits for the disks, so a node that stops empties its sockets in larger reads.
constexpr std::size_t drain_read_bytes = 256 * bellwether::limits::kib;

constexpr std::size_t udp_queue_bytes_max = 16 * bellwether::limits::mib;
constexpr std::size_t udp_append_bytes_max = 256 * bellwether::limits::kib;
// The kernel grants at most net.core.rmem_max.
constexpr std::size_t udp_socket_bytes = 4 * bellwether::limits::mib;

constexpr std::chrono::minutes named_again_after{1};  // a sender whose records are refused, in the node's log
constexpr std::size_t senders_named_max = 256;        // in that time

}  // namespace bellwether::syslog::limits
