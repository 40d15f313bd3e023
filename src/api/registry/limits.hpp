// api/registry/limits.hpp: the bounds on the registry and on its calls (docs/internals/schema-registry.md, SR12).
// schema/limits.hpp has those on one schema.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace bellwether::registry {

constexpr std::size_t subject_bytes_max = 512;
constexpr std::size_t reference_name_bytes_max = 1024;
// Soft-deleted versions count, too.
constexpr std::size_t subject_versions_max = 1'000;
constexpr std::size_t ids_max = 100'000;
constexpr std::uint64_t registry_bytes_max(std::uint64_t store_bytes_max) { return store_bytes_max / 4; }
// A registration may fill the store up to this size.
constexpr std::uint64_t filled_store_bytes_max(std::uint64_t store_bytes_max) {
  return store_bytes_max / 5 * 4;
}
// Clients keep ids and version numbers in signed integers of 32 bits.
constexpr std::uint32_t number_max = 0x7fff'ffff;

constexpr std::size_t request_values_max = 16'384;
// Many versions can share one long text, so the registry's size does not bound a list.
constexpr std::size_t list_bytes_max = std::size_t{32} << 20;

// A member reads and holds this many bytes of large bodies at once. Further bodies wait in their sockets.
constexpr std::size_t admitted_bodies_bytes_max = std::size_t{16} << 20;
// Each call that needs the worker counts twice its body, and an overhead.
constexpr std::size_t calls_bytes_max = std::size_t{64} << 20;
constexpr std::size_t call_overhead_bytes = std::size_t{16} << 10;
// A call waits this long for the worker or for its turn to write, and retries this long after a conflict.
constexpr std::chrono::milliseconds turn_within{10'000};
// A call waits this long at a node that is no member yet, which is less than the timeout of franz-go's client.
constexpr std::chrono::milliseconds membership_within{3'000};

// A call that needs more jobs than these goes on only as one of a few, so that some calls finish under overload.
constexpr std::size_t short_call_jobs_max = 4;
constexpr std::size_t long_calls_max = 4;

constexpr std::size_t parsed_bytes_max = std::size_t{32} << 20;
constexpr std::size_t outlines_bytes_max = std::size_t{4} << 20;
constexpr std::size_t verdicts_bytes_max = std::size_t{4} << 20;

constexpr std::size_t decoded_values_max = 10'000;
// A call stops decoding further values after either of these.
constexpr std::size_t decoded_bytes_max = std::size_t{4} << 20;
constexpr std::chrono::milliseconds decoding_within{100};
// A call's time for parsing does not count for that, up to this much.
constexpr std::chrono::milliseconds parsing_for_values_within{1'000};

}  // namespace bellwether::registry
