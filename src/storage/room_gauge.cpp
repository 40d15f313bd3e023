#include "storage/room_gauge.hpp"

#include <algorithm>

namespace bellwether::storage {

void RoomGauge::hand_over(std::uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  handed_over_ += bytes;
}

void RoomGauge::on_written(std::uint64_t written, std::uint64_t left, bool goes_on) {
  const std::scoped_lock lock(mutex_);
  written_ = written;
  sure_to_ = written + left;
  if (goes_on) has_spare_ = is_missing_ = false;
}

void RoomGauge::on_spare() {
  const std::scoped_lock lock(mutex_);
  has_spare_ = true;
  is_missing_ = false;
}

void RoomGauge::on_spare_missing() {
  const std::scoped_lock lock(mutex_);
  has_spare_ = false;
  is_missing_ = true;
}

bool RoomGauge::is_spare_missing() const {
  const std::scoped_lock lock(mutex_);
  return is_missing_;
}

void RoomGauge::reserve_last_segment(bool is_reserved) {
  const std::scoped_lock lock(mutex_);
  is_last_reserved_ = is_reserved;
}

void RoomGauge::on_measured(const std::optional<DiskSpace>& space) {
  const std::scoped_lock lock(mutex_);
  measured_ = space;
  written_when_measured_ = written_;
  if (!space || space->kept_bytes == 0) {
    kept_from_ = UINT64_MAX;
  } else if (handed_over_ < kept_from_ || space->free_for_messages() >= resumes_at_bytes()) {
    kept_from_ = written_ + space->free_for_messages();
  }
}

std::optional<DiskSpace> RoomGauge::space() const {
  const std::scoped_lock lock(mutex_);
  std::optional<DiskSpace> space = measured_;
  if (space) space->used_bytes += written_ - written_when_measured_;
  return space;
}

bool RoomGauge::skip_rest(std::uint64_t written) {
  const std::scoped_lock lock(mutex_);
  if (!has_spare_ || handed_over_ + reserve_.one_step + reserve_.small_records > written + spare_bytes_)
    return false;
  sure_to_ = written;
  return true;
}

std::uint64_t RoomGauge::free_with(std::uint64_t more) const {
  const std::uint64_t sure_to = sure_to_ + (has_spare_ ? spare_bytes_ : 0);
  return sure_to - std::min(sure_to, handed_over_ + more);
}

replication::Room RoomGauge::room(std::uint64_t more) const {
  const std::scoped_lock lock(mutex_);
  const auto measured =
      handed_over_ + more < kept_from_ ? replication::Room::enough : replication::Room::kept;
  if (!is_missing_) return measured;
  const std::uint64_t free = free_with(more);
  if (free < reserve_.small_records + reserve_.one_step) return replication::Room::none;
  if (free < reserve_.small_records + reserve_.one_step + reserve_.begun) return replication::Room::low;
  return is_last_reserved_ ? replication::Room::kept : measured;
}

bool RoomGauge::fits(std::uint64_t more) const {
  const std::scoped_lock lock(mutex_);
  return free_with(more) >= reserve_.small_records;
}

std::uint64_t RoomGauge::for_messages() const {
  const std::scoped_lock lock(mutex_);
  const std::uint64_t free = is_last_reserved_ ? 0 : free_with(0);
  return free - std::min(free, reserve_.small_records + reserve_.one_step + reserve_.begun);
}

}  // namespace bellwether::storage
