#include "state/keys.hpp"

#include "protocol/entry_fields.hpp"

namespace bellwether::state {

bool Keys::place(const PlacedKey& placed) {
  if (numbers_.contains(placed.key)) return false;
  remember(placed);
  while (placed_.size() > keys_max_) {
    numbers_.erase(placed_.front().key);
    placed_.pop_front();
    ++first_;
  }
  return true;
}

void Keys::remember(const PlacedKey& placed) {
  numbers_.emplace(placed.key, first_ + placed_.size());
  placed_.push_back(placed);
}

const PlacedKey* Keys::find(const AppendKey& key) const {
  const auto found = numbers_.find(key);
  return found == numbers_.end() ? nullptr : &placed_[found->second - first_];
}

void Keys::encode(FieldWriter& out, bool with_parts, bool with_digests) const {
  out.put(static_cast<std::uint32_t>(placed_.size()));
  for (const PlacedKey& placed : placed_) {
    out.put(placed.key.high);
    out.put(placed.key.low);
    out.put(placed.index);
    out.put(placed.offset);
    out.put(placed.count);
    if (with_parts) out.put_all(placed.part, placed.elsewhere);
    if (with_digests) out.put(placed.digest);
  }
}

bool Keys::decode(FieldReader& in, Index applied, std::uint64_t total, bool with_parts, bool with_digests) {
  const auto count = in.take<std::uint32_t>();
  if (count > keys_max_) return false;
  Index last_index = 1;
  Offset end = 0;  // of the one before
  for (std::uint32_t i = 0; i < count; ++i) {
    PlacedKey placed;
    placed.key.high = in.take<std::uint64_t>();
    placed.key.low = in.take<std::uint64_t>();
    placed.index = in.take<std::uint64_t>();
    placed.offset = in.take<std::uint64_t>();
    placed.count = in.take<std::uint32_t>();
    if (with_parts) {
      placed.part = in.take<std::uint32_t>();
      placed.elsewhere = in.take<std::uint64_t>();
    }
    if (with_digests) placed.digest = in.take<std::uint32_t>();
    const bool follows = placed.index >= last_index && placed.index <= applied && placed.position() >= end;
    const bool fits =
        placed.count > 0 && placed.position() <= total && placed.count <= total - placed.position();
    if (!follows || !fits || placed.key == no_key || numbers_.contains(placed.key)) return false;
    last_index = placed.index;
    end = placed.position() + placed.count;
    remember(placed);
  }
  return true;
}

}  // namespace bellwether::state
