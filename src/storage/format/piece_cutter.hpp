// storage/format/piece_cutter.hpp: cuts ranges out of the buffers of an encoded entry, from the front to the back. A
// range is copied only if it spans several buffers.
// Threads: one.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.hpp"

namespace bellwether::storage {

class PieceCutter {
 public:
  explicit PieceCutter(const std::vector<Bytes>& pieces) : pieces_(pieces) {}

  Bytes cut(std::size_t position, std::size_t count) {
    if (count == 0) return {};
    while (position >= start_ + pieces_[at_].size()) start_ += pieces_[at_++].size();
    const std::size_t skipped = position - start_;
    if (skipped + count <= pieces_[at_].size()) return pieces_[at_].slice(skipped, count);
    std::string joined(pieces_[at_].text().substr(skipped));
    for (std::size_t next = at_ + 1; joined.size() < count; ++next)
      joined += pieces_[next].text().substr(0, count - joined.size());
    return Bytes::of(std::move(joined));
  }

 private:
  const std::vector<Bytes>& pieces_;
  std::size_t at_ = 0;
  std::size_t start_ = 0;  // of that piece in the entry
};

}  // namespace bellwether::storage
