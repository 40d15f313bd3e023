// api/grpc/limits.hpp: what a connection that speaks HTTP/2 may use, beside what holds for every connection
// (transport/limits.hpp). docs/internals/limits.md says what happens at each.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace bellwether::grpc::limits {

constexpr std::size_t kib = 1024;
constexpr std::size_t mib = 1024 * kib;

constexpr std::uint32_t streams_max = 1024;
constexpr std::uint32_t stranger_streams_max = 32;  // until a call has shown a token
constexpr std::uint32_t stream_window_bytes = 1 * mib;
constexpr std::uint32_t connection_window_bytes = 8 * mib;

// Names and values of a request, with the 32 bytes that HTTP/2 adds for each.
constexpr std::size_t header_list_bytes_max = 64 * kib;
constexpr std::size_t stranger_header_list_bytes_max = 16 * kib;  // see api/http/limits.hpp
constexpr std::size_t bytes_beside_header = 32;

// A request to etcd has at most 1.5 MiB. A larger one comes whole up to here, so that the refusal can have etcd's own words.
constexpr std::size_t message_bytes_max = 2 * mib;

// A connection that has received so much of its messages waits for memory before it reads on.
constexpr std::size_t admitted_from_bytes = 64 * kib;
constexpr std::size_t room_bytes =
    64 * kib;  // messages of a call that wait for its client; then it has no room
constexpr std::size_t flushed_bytes = 256 * kib;  // frames that are made before the socket has taken them

// See Service::take_back().
constexpr std::size_t freed_at_once_bytes = 4 * mib;

constexpr std::uint32_t resets_max = 1000;  // streams that fail within resets_within
constexpr std::chrono::seconds resets_within{10};
// A call that its client cancels counts among them only if it has no answer yet, and is younger than this.
constexpr std::chrono::milliseconds hasty_within{50};
constexpr int wrong_logins_max = 10;  // calls in a row that end with UNAUTHENTICATED

constexpr std::chrono::minutes ping_after{2};  // of silence
constexpr std::chrono::seconds ping_answered_within{20};
constexpr std::chrono::milliseconds ping_owed_max{100};  // to a client that has calls

}  // namespace bellwether::grpc::limits
