// bucket/object_body.hpp: the sections of an object, before it is encrypted (docs/internals/bucket.md, "Format").
// A *part* is one of the messages that a backup session sends: entries, a chunk, or some bytes of a snapshot.
// Threads: values.
#pragma once

#include <functional>
#include <vector>

#include "bucket/object_name.hpp"
#include "bucket/object_store.hpp"
#include "protocol/backup_order.hpp"

namespace bellwether::bucket {

struct ObjectHeader {
  std::uint32_t level = 0;
  bool is_secured = false;
  // This is the ballot of the chain's last entry, or zero if that is unknown.
  Ballot ballot = {};
  // The witness is the writer's newest committed entry, or 0. A log that has this entry with this checksum also has
  // everything in the chain (OS5).
  Index witness = 0;
  std::uint64_t witness_sum = 0;
};

// Follows the parts of a chain, both before an upload and in a restore (OS4).
class ChainEnd {
 public:
  ChainEnd() = default;
  // The object must not end inside a snapshot.
  ChainEnd(const ObjectName& name, Ballot ballot, bool has_restore_point)
      : order_(name.last, name.ending == Ending::chunk),
        ballot_(ballot),
        has_restore_point_(has_restore_point) {}

  // Fails with result_out_of_range if retention has deleted messages since the chain's last restore point (RT20).
  Result<void> add(const Message& part);
  // Returns false if a run cannot end here.
  bool end_run();

  Index last() const { return order_.last(); }
  Ballot ballot() const { return ballot_; }
  Ending ending() const;

 private:
  BackupOrder order_;
  Ballot ballot_;
  bool has_restore_point_ = false;
};

class BodyWriter {
 public:
  explicit BodyWriter(const ObjectId& id);

  // ChainEnd has to have accepted the part.
  void add(const Message& part);
  std::size_t size() const { return bytes_.size(); }
  std::string finish(const ObjectHeader& header);

 private:
  ObjectId id_;
  std::uint32_t sections_ = 1;
  std::string bytes_;
};

struct ObjectBody {
  ObjectHeader header;
  std::vector<Bytes> sections;

  Result<void> for_each_part(const std::function<Result<void>(const Message&)>& visit) const;
};

// Verifies the checksums of all sections.
Result<ObjectBody> decode_body(const ObjectId& id, const Bytes& bytes);

}  // namespace bellwether::bucket
