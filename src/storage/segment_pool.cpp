#include "storage/segment_pool.hpp"

#include <algorithm>
#include <utility>

#include "storage/files/file_names.hpp"
#include "storage/format/segment_format.hpp"

namespace bellwether::storage {

SegmentPool::SegmentPool(Folder& folder, Background& background, const LogOptions& options, Events events)
    : folder_(folder),
      background_(background),
      segment_bytes_(options.segment_bytes),
      is_enabled_(options.reuses_segments),
      events_(std::move(events)) {
  list_files();
  shrink();
}

// The folder also has the files of an earlier run, and those that could not be removed.
void SegmentPool::list_files() {
  const auto names = folder_.list();
  if (!names) return;
  files_.clear();
  for (const std::string& name : *names) {
    if (number_in_name(name, retired_suffix)) files_.push_back({name, stale_});
  }
}

void SegmentPool::on_segment_begun() {
  if (!is_enabled_) return;
  is_busy_ = begun_just_now_++ > 0;
  background_.add_after(busy_interval, [this] {
    if (--begun_just_now_ == 0 && is_busy_.exchange(false)) deactivate();
  });
  ++demand_;
  background_.add_after(demand_interval, [this] { --demand_; });
  shrink();
}

Result<bool> SegmentPool::retire(std::uint64_t number) {
  if (files_.size() >= capacity()) return false;
  File file{numbered_name(number, retired_suffix), stale_};
  // After a power cut, the old name must not lead to the next segment's bytes.
  return folder_.rename(segment_name(number), file.name)
      .and_then([this] { return folder_.sync(); })
      .transform([&] {
        files_.push_back(std::move(file));
        return true;
      });
}

std::optional<SegmentPool::File> SegmentPool::take() {
  if (files_.empty() || !is_active()) return std::nullopt;
  const std::string& name = files_.front().name;
  const auto bytes = folder_.open(name).transform([](const auto& disk) { return disk->size(); });
  if (bytes != segment_bytes_ || !folder_.is_unshared(name)) {
    remove_oldest();
    return std::nullopt;
  }
  File file = std::move(files_.front());
  files_.pop_front();
  return file;
}

void SegmentPool::suspend() {
  is_suspended_ = true;
  if (is_enabled_)
    background_.add([this] {
      list_files();
      deactivate();
    });
}

// The files count neither as used nor as free space, so a disk that is nearly full gets no pool.
std::uint64_t SegmentPool::capacity() const {
  if (!is_active() || has_seen_damage_) return 0;
  return std::min(demand_,
                  folder_.free_bytes().value_or(UINT64_MAX) / free_bytes_per_pooled_byte / segment_bytes_);
}

void SegmentPool::deactivate() {
  events_.on_inactive();
  shrink();
}

// Each removal is a job of its own, so that the next segment never waits for many.
void SegmentPool::shrink() {
  if (files_.size() <= capacity() || std::exchange(is_shrinking_, true)) return;
  background_.add([this] {
    is_shrinking_ = false;
    if (files_.size() > capacity()) remove_oldest();
    shrink();
  });
}

void SegmentPool::remove_oldest() {
  const auto removed = folder_.remove(files_.front().name).and_then([this] { return folder_.sync(); });
  files_.pop_front();
  if (!removed && events_.on_failure) events_.on_failure(removed.error());
}

}  // namespace bellwether::storage
