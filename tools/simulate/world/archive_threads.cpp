#include "world/archive_threads.hpp"

#include <algorithm>
#include <future>
#include <utility>

namespace bellwether::simulation {
namespace {

storage::EntryReader::OnDamage report_to_archive(storage::LogFiles& files) {
  return [&files](const storage::Damage& damage) { files.archive().on_damaged_entry(damage.last); };
}

}  // namespace

ArchiveThreads::ArchiveThreads(storage::LogFiles& files, const storage::LogOptions& options,
                               const storage::CleanerEvents& events)
    : entries_(files.folder(), files.map(), {}, report_to_archive(files)),
      partitions_(files.map(), entries_, files.archive()),
      cleaner_(files, options, events, [this, &files, retention = options.retention](Index index) {
        if (!backfill_) {
          backfill_entries_.emplace(files.folder(), files.map(), nullptr, report_to_archive(files));
          backfill_.emplace(files, *backfill_entries_, backfill_jobs_, retention, 0, nullptr);
        }
        backfill_->make(index);
      }) {}

void ArchiveThreads::on_view(storage::CleanerView view) {
  backfill_jobs_.pass_time();
  cleaner_.on_view(std::move(view));
}

bool ArchiveThreads::work(std::uint64_t steps) {
  for (; steps > 0; --steps) {
    if (cleaner_.step(std::max(storage::Pace::background, cleaner_.slowest_pace()))) continue;
    while (backfill()) {
    }
    return false;
  }
  backfill();
  return true;
}

// A job may end by queueing a read on a real thread. Waiting for that thread keeps the run deterministic.
bool ArchiveThreads::backfill() {
  if (!backfill_jobs_.do_one()) return false;
  const auto idle = std::make_shared<std::promise<void>>();
  backfill_entries_->run_soon([this, idle] {
    backfill_entries_->forget_repairs();
    idle->set_value();
  });
  idle->get_future().wait();
  return true;
}

std::function<bool()> ArchiveThreads::begin_read(std::shared_ptr<storage::BatchPicker> picker, Index end) {
  entries_.forget_repairs();
  return partitions_.begin_read(std::move(picker), end);
}

}  // namespace bellwether::simulation
