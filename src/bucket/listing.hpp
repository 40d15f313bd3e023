// bucket/listing.hpp: the chains that a listing of a folder shows, and the choices that depend only on them
// (docs/internals/bucket.md).
// Threads: values. No I/O.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "bucket/object_name.hpp"

namespace bellwether::bucket {

// These figures describe an object together with its ancestors.
struct ChainFigures {
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  // These two are 0 until the chain has a restore point.
  std::uint64_t first_run_bytes = 0;
  std::uint64_t first_point_ms = 0;

  void add(const ObjectName& name, std::uint64_t object_bytes);
};

struct ListedObject {
  ObjectName name;
  std::uint64_t bytes = 0;
  // The object is known to be damaged, or is in an archive storage class.
  bool is_lost = false;
  // All objects of the chain are listed, and none is lost.
  bool is_whole = false;
  ChainFigures chain = {};

  bool is_restorable() const { return is_whole && name.is_restore_point(); }
};

class Listing {
 public:
  using Objects = std::vector<const ListedObject*>;
  using Filter = std::function<bool(const ListedObject&)>;

  explicit Listing(std::vector<ListedObject> objects = {});
  void mark_lost(const std::set<ObjectId>& ids);

  const std::vector<ListedObject>& all() const { return objects_; }
  // Returns 0 for an empty folder.
  std::uint64_t newest_series() const;
  // These three return null if there is no such object.
  const ListedObject* find(const ObjectId& id) const;
  const ListedObject* best(const Filter& filter) const;
  // Returns the object of the series that a leader with this base continues (OS5).
  const ListedObject* to_continue(std::uint64_t series, Index base) const;

  // Returns the best such object of each series, the best one first.
  Objects best_of_each_series(const Filter& filter) const;
  // Returns the listed part of the chain, the oldest object first.
  Objects chain_of(const ListedObject& object) const;
  // Returns the objects of the series that have expired, parents before their children (OS7).
  std::vector<ObjectName> expired(std::uint64_t now_ms, std::uint64_t history_ms) const;

 private:
  const ListedObject* parent_of(const ListedObject& object) const;
  void link();

  // The objects are sorted by their ids.
  std::vector<ListedObject> objects_;
};

inline bool is_restore_point(const ListedObject& object) { return object.name.is_restore_point(); }
// After a chunk that reaches the leader's base, its session would send no snapshot (OS5).
bool can_continue(const ObjectName& name, Index base);

}  // namespace bellwether::bucket
