// api/registry/recently_used.hpp: a map that counts the memory of its values, and forgets the least recently used ones.
// Threads: one.
#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace bellwether::registry {

template <typename Value>
class RecentlyUsed {
 public:
  RecentlyUsed() = default;
  // The index views the entries, so a copy would be wrong.
  RecentlyUsed(RecentlyUsed&&) = default;

  // Returns null if the key is absent. The value stays until the next call of trim().
  const Value* find(std::string_view key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return nullptr;
    entries_.splice(entries_.begin(), entries_, found->second);
    return &entries_.front().value;
  }

  // The key must be absent. `held_bytes` is the memory that the value holds beyond its own size.
  const Value& add(std::string key, Value value, std::size_t held_bytes = 0) {
    constexpr std::size_t node_bytes = 96;
    const std::size_t bytes = sizeof(Entry) + node_bytes + key.size() + held_bytes;
    entries_.push_front({std::move(key), std::move(value), bytes});
    by_key_.emplace(entries_.front().key, entries_.begin());
    bytes_ += bytes;
    return entries_.front().value;
  }

  // Forgets entries while `is_too_large()` returns true, but never the `kept` most recent ones.
  void trim(std::size_t kept, const auto& is_too_large) {
    for (; entries_.size() > kept && is_too_large(); entries_.pop_back()) {
      bytes_ -= entries_.back().bytes;
      by_key_.erase(entries_.back().key);
    }
  }
  void trim_to(std::size_t bytes_max) {
    trim(1, [&] { return bytes_ > bytes_max; });
  }

  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string key;
    Value value;
    std::size_t bytes;
  };

  // The most recently used entry is the first.
  std::list<Entry> entries_;
  std::unordered_map<std::string_view, typename std::list<Entry>::iterator> by_key_;
  std::size_t bytes_ = 0;
};

}  // namespace bellwether::registry
