// replication/open_commands.hpp: the groups of commands of all requests that wait together, on their way to become one entry.
// They run when it is decided, behind whatever was appended before (docs/internals/store.md, KV3). The bytes of short groups are copied
// together. A long group that comes first keeps its buffer, and the leader gives it an entry of its own (docs/internals/calm.md, CA11).
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "replication/output.hpp"

namespace bellwether::replication {

class OpenCommands {
 public:
  static bool is_long(const Bytes& commands) { return commands.size() > short_bytes_max; }

  bool is_empty() const { return groups_.empty(); }
  bool has_long_group() const { return !long_group_.empty(); }
  std::size_t count() const { return count_; }
  std::size_t bytes() const { return bytes_; }  // of the entry that they would be
  std::size_t bytes_with(std::size_t more) const { return bytes_ + command_group_header_bytes + more; }

  void add(RequestId request, const CommandGroup& group, const Bytes& commands) {
    if (is_empty() && is_long(commands)) {
      long_group_ = commands;
      note(group);
    } else {
      put(group, commands.text());
    }
    requests_.emplace_back(request);
  }
  // One of the leader's own, for which nobody waits.
  void add(std::string_view bytes) {
    put({.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())}, bytes);
    requests_.emplace_back(std::nullopt);
  }

  // Who waits for each group, in their order; nullopt: nobody does.
  std::vector<std::optional<RequestId>> take_requests() { return std::exchange(requests_, {}); }
  EntryPtr take(Index index, Ballot ballot, std::uint64_t wall_ms) {
    bytes_ = empty_bytes;
    count_ = 0;
    last_size_ = commands_.size();
    Bytes all = has_long_group() ? std::exchange(long_group_, {}) : Bytes::of(std::exchange(commands_, {}));
    return make_entry(index, ballot, wall_ms, Commands{std::exchange(groups_, {})}, {std::move(all)});
  }

 private:
  void note(const CommandGroup& group) {
    bytes_ += command_group_header_bytes + group.bytes;
    count_ += group.count;
    groups_.push_back(group);
  }
  void put(const CommandGroup& group, std::string_view commands) {
    BELLWETHER_ASSERT(!has_long_group());
    note(group);
    // The next entry is often as large as the last one, and to grow is to copy.
    if (commands_.empty()) commands_.reserve(last_size_);
    commands_ += commands;
  }

  static constexpr std::size_t short_bytes_max = std::size_t{256} * 1024;
  static constexpr std::size_t empty_bytes = entry_header_bytes + sizeof(std::uint32_t);  // and the count

  std::vector<CommandGroup> groups_;
  std::vector<std::optional<RequestId>> requests_;
  std::string commands_;
  Bytes long_group_;
  std::size_t count_ = 0;
  std::size_t last_size_ = 0;
  std::size_t bytes_ = empty_bytes;
};

}  // namespace bellwether::replication
