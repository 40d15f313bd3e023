// state/store_encoding.hpp: the store as bytes, in pieces. That takes a second for a large one, so a background thread does it
// with a copy (docs/internals/store.md, KV12). state_encoding.hpp has the format.
// Threads: any; one StoreEncoder belongs to one.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "state/store.hpp"

namespace bellwether::state {

class StoreEncoder {
 public:
  explicit StoreEncoder(Store store) : store_(std::move(store)) {}

  std::string next();  // the next piece, of about a mebibyte; empty: there is no more

 private:
  enum class Part { front, records, events, rest, end };

  Store store_;
  Part part_ = Part::front;
  std::vector<KeyRecordPtr> records_;  // at the compacted revision
  std::vector<KeyRecordPtr> events_;   // as they have left their keys
  std::size_t done_ = 0;               // of the part that goes on
};

// Returns at once about how many bytes the pieces will have: rather more, unless the history has replaced long values by short ones.
std::uint64_t estimate_encoded_bytes(const Store& store);

}  // namespace bellwether::state
