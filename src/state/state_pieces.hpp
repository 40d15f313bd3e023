// state/state_pieces.hpp: encodes and decodes the state in chunks. A state may take gigabytes, so its whole encoding is never held in
// memory beside it (docs/internals/store.md, KV12). state_encoding.hpp has the format.
// Threads: any, but each Pieces belongs to one thread.
#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "state/state_machine.hpp"

namespace bellwether::state {

// Each call returns the next chunk, which may end at any byte. An empty chunk marks the end.
using Pieces = std::function<Result<Bytes>()>;

// Returns a function that restarts the chunks of encode(state) at each call. That function keeps a copy of the store.
std::function<Pieces()> encode_in_pieces(const State& state);

// Decodes a state of `bytes` bytes, and releases each chunk before it asks for the next one.
// Errors: those of decode_state() and of `pieces`.
Result<State> decode_pieces(Pieces pieces, std::uint64_t bytes, ProducerLimits limits = {});

}  // namespace bellwether::state
