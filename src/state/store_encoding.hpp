// state/store_encoding.hpp: encodes the key-value store in chunks. A large store takes a second, so a background thread encodes a copy
// (docs/internals/store.md, KV12). state_encoding.hpp has the format.
// Threads: any, but each StoreEncoder belongs to one thread.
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

  // Returns the next chunk of about one mebibyte, or an empty string at the end.
  std::string next();

 private:
  enum class Section { front, records, events, rest, end };

  Store store_;
  Section section_ = Section::front;
  std::vector<KeyRecordPtr> records_;  // at the compacted revision
  std::vector<KeyRecordPtr> events_;   // each Event::after
  std::size_t done_ = 0;               // within `section_`
};

// Returns a quick estimate of the encoded size. It errs on the large side, unless the history has replaced long values by short ones.
std::uint64_t estimate_encoded_bytes(const Store& store);

}  // namespace bellwether::state
