// api/native/topics/timer_records.hpp: turns the query and the messages of a call for timers into records of NAME.timers
// (docs/internals/timers.md).
// Errors:  400 for a bad time or id, or a timer over 1 MiB; 413 for a batch over 8 MiB.
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "api/http/request.hpp"
#include "protocol/packets.hpp"

namespace bellwether::http {

// Replaces the plain messages of `append` by timers. A delay counts from `now_ms`.
std::optional<Refusal> make_timers(const Request& request, std::uint64_t now_ms, AppendRequest& append);
// Gives `append` the tombstone that cancels a timer.
std::optional<Refusal> make_cancellation(const Request& request, std::uint64_t now_ms, AppendRequest& append);

// Takes an append that one of these functions has made, and returns the id of its timer. Several timers have the ids
// PREFIX0, PREFIX1 and so on, and the function returns the prefix. It takes constant time.
std::string id_of_timers(const AppendRequest& append);

}  // namespace bellwether::http
