// service/reply.hpp: the result of a request to the cluster, and its conversion from and to a packet.
#pragma once

#include <expected>
#include <functional>

#include "protocol/error_answer.hpp"

namespace bellwether::service {

template <typename Value>
using Reply = std::expected<Value, ErrorAnswer>;
template <typename Value>
using OnReply = std::function<void(const Reply<Value>&)>;

// Returns a callback that takes a packet. A packet of an unexpected type leaves the request's outcome unknown.
template <typename Value>
auto from_packet(OnReply<Value> done) {
  return [done = std::move(done)](const Packet& packet) {
    if (const auto* value = std::get_if<Value>(&packet)) return done(*value);
    const auto* error = std::get_if<ErrorAnswer>(&packet);
    done(std::unexpected(
        error != nullptr ? *error
                         : refusal(ErrorCode::unknown, "the leader's response does not fit the request")));
  };
}

// Returns a callback that takes a Reply, and calls `done` with its packet.
auto to_packet(auto done) {
  return
      [done = std::move(done)](const auto& reply) { done(reply ? Packet(*reply) : Packet(reply.error())); };
}

}  // namespace bellwether::service
