// state/state_pieces.hpp: the encoded state in pieces. A state may have gigabytes, so nobody holds all of its bytes beside
// the state itself (docs/internals/store.md, KV12). state_encoding.hpp has the format.
// Threads: any; one Pieces belongs to one.
#pragma once

#include <cstdint>
#include <functional>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "state/state_machine.hpp"

namespace bellwether::state {

// Each call returns the next piece, which may end anywhere. An empty piece is the end.
using Pieces = std::function<Result<Bytes>()>;

// Returns a function that begins the pieces of encode(state) anew at each call. It keeps a copy of the store.
std::function<Pieces()> encode_in_pieces(const State& state);

// Decodes a state of `bytes` bytes, and lets go of each piece before it asks for the next one.
// Errors: those of decode_state() and of `pieces`.
Result<State> decode_pieces(Pieces pieces, std::uint64_t bytes, ProducerLimits limits = {});

}  // namespace bellwether::state
