#include "bucket/download.hpp"

#include <algorithm>
#include <deque>
#include <future>
#include <optional>
#include <span>

#include "protocol/entry_fields.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::size_t downloads_max = 16;
constexpr std::uint64_t download_bytes_max = 96UL * 1024 * 1024;

// Returns the objects of a chain in their order, while the next ones are in flight.
class Prefetcher {
 public:
  Prefetcher(const OpenStore& open_store, const Folder& folder, std::span<const ListedObject> chain)
      : folder_(folder), chain_(chain) {
    while (stores_.size() < std::min(downloads_max, chain.size())) stores_.push_back(open_store());
  }
  ~Prefetcher() {
    for (const auto& store : stores_) store->cancel();
  }
  Prefetcher(const Prefetcher&) = delete;
  Prefetcher& operator=(const Prefetcher&) = delete;

  Result<ObjectBody> next() {
    for (; started_ < chain_.size() && in_flight_.size() < stores_.size() && bytes_ < download_bytes_max;
         ++started_) {
      bytes_ += chain_[started_].bytes;
      in_flight_.push_back(std::async(std::launch::async, [this, at = started_] {
        return folder_.get(*stores_[at % stores_.size()], chain_[at].name);
      }));
    }
    bytes_ -= chain_[started_ - in_flight_.size()].bytes;
    auto body = in_flight_.front().get();
    in_flight_.pop_front();
    return body;
  }

 private:
  const Folder& folder_;
  const std::span<const ListedObject> chain_;
  std::vector<std::unique_ptr<ObjectStore>> stores_;
  std::size_t started_ = 0;
  std::uint64_t bytes_ = 0;
  std::deque<std::future<Result<ObjectBody>>> in_flight_;
};

// Hands the parts in a range of entries to a visitor, and joins those of a snapshot.
class PartDispatcher {
 public:
  PartDispatcher(Index first, Index last, const backup::Reader::Visitor& visitor)
      : first_(first), last_(last), visitor_(visitor) {}

  Result<void> add(const Message& part) {
    if (const auto* entries = std::get_if<Entries>(&part)) return add_entries(entries->entries);
    if (const auto* snapshot = std::get_if<SnapshotChunk>(&part)) return add_to_snapshot(*snapshot);
    return storage::decode_chunk(std::get<Archived>(part).chunk)
        .and_then([this](const storage::ArchiveChunk& chunk) {
          return wants(chunk.to) ? visitor_.on_chunk(chunk) : Result<void>();
        });
  }

 private:
  bool wants(Index index) const { return first_ <= index && index <= last_; }

  Result<void> add_entries(const EntryRange& range) const {
    Index index = range.previous;
    for (const EntryPtr& entry : range.items) {
      if (!wants(++index) || !visitor_.on_entry) continue;
      if (auto visited = visitor_.on_entry(index, entry); !visited) return visited;
    }
    return {};
  }

  Result<void> add_to_snapshot(const SnapshotChunk& part) {
    if (!wants(part.of.index) || !visitor_.on_snapshot) return {};
    snapshot_.reserve(part.of.total);
    snapshot_ += part.bytes.text();
    if (snapshot_.size() < part.of.total) return {};
    return visitor_.on_snapshot(std::make_shared<const replication::Snapshot>(
        replication::Snapshot{.index = part.of.index,
                              .ballot = part.of.last_ballot,
                              .state = Bytes::of(std::exchange(snapshot_, {}))}));
  }

  const Index first_;
  const Index last_;
  const backup::Reader::Visitor& visitor_;
  std::string snapshot_;
};

class ChainStream final : public backup::Reader::Stream {
 public:
  ChainStream(OpenStore open_store, Folder folder, const Listing::Objects& chain)
      : open_store_(std::move(open_store)), folder_(std::move(folder)) {
    for (const ListedObject* object : chain) chain_.push_back(*object);
  }

  Result<void> read(Index first, Index last, const backup::Reader::Visitor& visitor,
                    const backup::Progress& progress) override {
    const std::span<const ListedObject> wanted = objects_between(first, last);
    PartDispatcher parts(first, last, visitor);
    Prefetcher objects(open_store_, folder_, wanted);
    for (const ListedObject& object : wanted) {
      const auto body = objects.next();
      auto added = body.and_then([&](const ObjectBody& got) { return add(object.name, got, parts); });
      if (!added && unverified_end_ && is_loss(added.error())) {
        lost_ = object.name.id;
        if (body) added.error().what.insert(0, "the object " + folder_.key_of(object.name) + " is damaged: ");
      }
      if (!added) return added;
      if (progress)
        progress(static_cast<double>(object.chain.bytes) / static_cast<double>(wanted.back().chain.bytes));
    }
    unverified_end_.reset();
    return {};
  }

  void describe(backup::Contents& contents) const override {
    contents.cluster = folder_.cluster();
    contents.is_closed = is_secured_;
    contents.complete_to_ms = chain_.back().name.time_ms;
  }

  std::optional<ObjectId> lost() const { return lost_; }

 private:
  std::span<const ListedObject> objects_between(Index first, Index last) const {
    const auto begin = std::ranges::find_if(
        chain_, [first](const ListedObject& object) { return object.name.last >= first; });
    // An object that ends in the gap or the snapshot of the entry `last` is followed by the rest of that snapshot.
    const auto closing = std::find_if(begin, chain_.end(), [last](const ListedObject& object) {
      const ObjectName& name = object.name;
      return name.last > last ||
             (name.last == last && (name.ending == Ending::entry || name.is_restore_point()));
    });
    return {begin, closing == chain_.end() ? closing : std::next(closing)};
  }

  Result<void> add(const ObjectName& name, const ObjectBody& body, PartDispatcher& parts) {
    if (!unverified_end_) return body.for_each_part([&](const Message& part) { return parts.add(part); });
    ChainEnd& end = *unverified_end_;
    is_secured_ = body.header.is_secured;
    auto added = body.for_each_part(
        [&](const Message& part) { return end.add(part).and_then([&] { return parts.add(part); }); });
    if (!added) return added;
    const bool ends_as_named = name.is_restore_point() ? end.end_run() : end.ending() == name.ending;
    if (!ends_as_named || end.last() != name.last)
      return failure(damaged, "it does not end as its name says");
    return {};
  }

  const OpenStore open_store_;
  const Folder folder_;
  std::vector<ListedObject> chain_;
  // Only the first read, which covers the whole chain, verifies the order. An object never changes (OS1).
  std::optional<ChainEnd> unverified_end_ = ChainEnd();
  bool is_secured_ = false;
  std::optional<ObjectId> lost_;
};

// Follows the cluster's names through the first parts of a chain.
class OriginSearch {
 public:
  Result<void> add(const Message& part) {
    if (const auto* snapshot = std::get_if<SnapshotChunk>(&part)) {
      if (snapshot->position == front_.size()) front_ += snapshot->bytes.text();
    } else if (const auto* entries = std::get_if<Entries>(&part)) {
      for (const EntryPtr& entry : entries->entries.items) {
        if (const auto* reset = std::get_if<ResetCluster>(&entry->content))
          of_entries_ = {reset->former, reset->epoch};
      }
    }
    return {};
  }

  // The tables precede the store, so the front of a large snapshot is enough.
  Origin origin() const {
    FieldReader in(std::as_bytes(std::span(front_)));
    in.take<std::uint32_t>();  // version
    state::Tables tables;
    if (of_entries_.epoch > 0 || front_.empty() || !tables.decode(in) || in.has_run_over() ||
        tables.former().empty())
      return of_entries_;
    return {tables.former().back(), tables.epoch()};
  }

 private:
  std::string front_;
  Origin of_entries_;
};

}  // namespace

Result<backup::Reader> open_chain(const OpenStore& open_store, const Folder& folder,
                                  const Listing::Objects& chain, const backup::Progress& progress,
                                  std::set<ObjectId>& lost) {
  const auto stream = std::make_shared<ChainStream>(open_store, folder, chain);
  auto reader = backup::Reader::open(stream, progress);
  if (const auto id = stream->lost()) lost.insert(*id);
  return reader;
}

Origin origin_of(ObjectStore& store, const Folder& folder, const Listing::Objects& chain) {
  OriginSearch search;
  int objects_left = 2;
  for (const ListedObject* object : chain) {
    if (object->name.ending == Ending::chunk) continue;
    const auto read = folder.get(store, object->name).and_then([&](const ObjectBody& body) {
      return body.for_each_part([&](const Message& part) { return search.add(part); });
    });
    if (!read || object->name.ending != Ending::snapshot || --objects_left == 0) break;
  }
  return search.origin();
}

}  // namespace bellwether::bucket
