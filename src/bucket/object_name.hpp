// bucket/object_name.hpp: the key of an object, which tells its place in the backup (docs/internals/bucket.md).
// Threads: values.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "protocol/ids.hpp"

namespace bellwether::bucket {

using ObjectId = std::array<std::uint64_t, 2>;
constexpr ObjectId no_parent{};

// An object ends with a run, after an entry or a whole snapshot, after a chunk, or inside a snapshot.
enum class Ending : std::uint8_t { run, entry, chunk, snapshot };

struct ObjectName {
  std::uint64_t series = 0;
  // The object's chain covers the log up to this entry.
  Index last = 0;
  // The object's run began at this time.
  std::uint64_t time_ms = 0;
  Ending ending = Ending::run;
  ObjectId id = {};
  ObjectId parent = no_parent;

  bool is_restore_point() const { return ending == Ending::run; }
  // The object with the higher rank is the better one to continue or to restore (OS5, OS9).
  std::pair<Index, std::uint64_t> rank() const { return {last, time_ms}; }
};

struct ObjectKey {
  // The folder is "PREFIX/CLUSTER/".
  std::string folder;
  std::string mark;
  ObjectName name;

  std::string text() const;
};

// Returns nullopt for a key that is not exactly in this format.
std::optional<ObjectKey> parse_key(const std::string& text);

}  // namespace bellwether::bucket
