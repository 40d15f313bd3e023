// state/keys.hpp: the appends that their clients named, the newest ones, so that one sent again is stored once and gets the
// offset of the first time (consensus.md P2, P3).
// Bounds:  the last keys_max keys in the log's order; the next one pushes out the oldest. No clock.
// Cost:    constant for a key.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_map>

#include "protocol/append_key.hpp"
#include "protocol/ids.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

struct PlacedKey {
  AppendKey key;
  Index index = 0;
  Offset offset = 0;
  std::uint32_t count = 0;
  // These two are as in a PlacedGroup (producers.hpp).
  std::uint32_t part = 0;
  std::uint64_t elsewhere = 0;
  // This is the digest of the messages, or 0 if they were appended below key_digests_level.
  std::uint32_t digest = 0;

  std::uint64_t position() const { return offset + elsewhere; }
  // Returns false if the digests prove that these are other messages.
  bool may_be(std::uint32_t other_digest) const {
    return digest == 0 || other_digest == 0 || digest == other_digest;
  }
  friend bool operator==(const PlacedKey&, const PlacedKey&) = default;
};

class Keys {
 public:
  explicit Keys(std::size_t keys_max) : keys_max_(keys_max) {}

  // Returns false, and changes nothing, if this key is there already.
  bool place(const PlacedKey& placed);
  const PlacedKey* find(const AppendKey& key) const;  // null: forgotten, or never there
  std::size_t size() const { return placed_.size(); }

  // state_encoding.hpp; decode() into an empty one, false: not as it is written.
  void encode(FieldWriter& out, bool with_parts, bool with_digests) const;
  bool decode(FieldReader& in, Index applied, std::uint64_t total, bool with_parts, bool with_digests);

 private:
  void remember(const PlacedKey& placed);

  std::size_t keys_max_;
  std::deque<PlacedKey> placed_;  // in the log's order
  std::uint64_t first_ = 0;       // the number of its front
  std::unordered_map<AppendKey, std::uint64_t, AppendKeyHash> numbers_;
};

}  // namespace bellwether::state
