#include "storage/reading/reader_pool.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {

ReaderPool::ReaderPool(Archive& archive, const LogMap& map, const SegmentIndexes::OnRebuilt& on_rebuilt,
                       const EntryReader::OnDamage& on_damage) {
  const auto tell_both = [&archive, on_damage](const Damage& damage) {
    archive.on_damaged_entry(damage.last);
    if (on_damage) on_damage(damage);
  };
  while (readers_.size() < reader_threads) readers_.emplace_back(archive, map, on_rebuilt, tell_both);
}

void ReaderPool::read_parts(std::shared_ptr<BatchPicker> picker, Index end, std::function<void()> done) {
  Reader& reader =
      *std::ranges::min_element(readers_, {}, [](const Reader& one) { return one.reads_in_flight.load(); });
  ++reader.reads_in_flight;
  reader.partitions.read(std::move(picker), end, [&reader, done = std::move(done)] {
    --reader.reads_in_flight;
    done();
  });
}

void ReaderPool::forget_before(std::uint64_t segment) {
  for (Reader& reader : readers_) reader.entries.forget_before(segment);
}

void ReaderPool::forget_repairs(const std::function<void()>& done) {
  const auto left = std::make_shared<std::atomic<std::size_t>>(readers_.size());
  for (Reader& reader : readers_) {
    reader.entries.run_soon([&reader, left, done] {
      reader.entries.forget_repairs();
      if (--*left == 0) done();
    });
  }
}

void ReaderPool::stop() {
  for (Reader& reader : readers_) reader.entries.stop();
}

}  // namespace bellwether::storage
