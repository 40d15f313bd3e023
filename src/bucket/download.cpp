#include "bucket/download.hpp"

#include <deque>
#include <future>

#include "backup/writer.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::size_t downloads_max = 16;
constexpr std::uint64_t download_bytes_max = 96UL * 1024 * 1024;

// Returns the objects of a chain in their order, while the next ones are in flight.
class Prefetcher {
 public:
  Prefetcher(const OpenStore& open_store, const Folder& folder, const Listing::Objects& chain)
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
      bytes_ += chain_[started_]->bytes;
      in_flight_.push_back(std::async(std::launch::async, [this, at = started_] {
        return folder_.get(*stores_[at % stores_.size()], chain_[at]->name);
      }));
    }
    bytes_ -= chain_[started_ - in_flight_.size()]->bytes;
    auto body = in_flight_.front().get();
    in_flight_.pop_front();
    return body;
  }

 private:
  const Folder& folder_;
  const Listing::Objects& chain_;
  std::vector<std::unique_ptr<ObjectStore>> stores_;
  std::size_t started_ = 0;
  std::uint64_t bytes_ = 0;
  std::deque<std::future<Result<ObjectBody>>> in_flight_;
};

class ChainCopier {
 public:
  explicit ChainCopier(backup::Writer& writer) : writer_(writer) {}

  Result<void> add(const ObjectName& name, const ObjectBody& body) {
    writer_.set_closed(body.header.is_secured);
    auto added = body.for_each_part(
        [this](const Message& part) { return end_.add(part).and_then([&] { return write(part); }); });
    if (!added) return added;
    const bool ends_as_named = name.is_restore_point() ? end_.end_run() : end_.ending() == name.ending;
    if (!ends_as_named || end_.last() != name.last)
      return failure(damaged, "it does not end as its name says");
    return {};
  }

 private:
  Result<void> write(const Message& part) {
    if (const auto* entries = std::get_if<Entries>(&part)) return writer_.add(entries->entries.items);
    if (const auto* archived = std::get_if<Archived>(&part)) return writer_.add_archived(archived->chunk);
    const auto& snapshot = std::get<SnapshotChunk>(part);
    snapshot_.reserve(snapshot.of.total);
    snapshot_ += snapshot.bytes.text();
    if (end_.ending() == Ending::snapshot) return {};
    return writer_.add_base(snapshot.of, Bytes::of(std::exchange(snapshot_, {})));
  }

  backup::Writer& writer_;
  ChainEnd end_;
  std::string snapshot_;
};

}  // namespace

Result<backup::Reader> download(const OpenStore& open_store, const Folder& folder,
                                const Listing::Objects& chain, const std::filesystem::path& directory,
                                const backup::Progress& progress, std::set<ObjectId>& lost) {
  const ListedObject& point = *chain.back();
  auto writer = backup::Writer::open(directory);
  if (!writer) return tl::unexpected(writer.error());
  writer->begin(folder.cluster());
  ChainCopier copier(*writer);
  Prefetcher objects(open_store, folder, chain);
  for (const ListedObject* object : chain) {
    const auto body = objects.next();
    auto added = body.and_then([&](const ObjectBody& read) { return copier.add(object->name, read); });
    if (!added && (added.error().code == damaged || added.error().code == missing)) {
      lost.insert(object->name.id);
      if (body) added.error().what.insert(0, "the object " + folder.key_of(object->name) + " is damaged: ");
    }
    if (!added) return tl::unexpected(added.error());
    progress(static_cast<double>(object->chain.bytes) / static_cast<double>(point.chain.bytes));
  }
  return writer->commit(point.name.time_ms).and_then([&] { return backup::Reader::open(directory); });
}

}  // namespace bellwether::bucket
