#include "node/report/disk_watch.hpp"

#include "base/size_text.hpp"
#include "node/report/disk_outlook.hpp"
#include "node/report/log.hpp"
#include "protocol/limits.hpp"
#include "replication/disk_shares.hpp"

namespace bellwether::node {

namespace {

std::string disk_warning(const DiskStatus& disk) {
  const std::string what =
      disk.free_for_messages_bytes == 0
          ? "no disk space is left for messages"
          : "only " + size_in_words(disk.free_for_messages_bytes) + " of disk space is left for messages";
  return what + "; give a topic a retention, delete one, or enlarge the disk";
}

}  // namespace

DiskWatch::DiskWatch(asio::io_context& io, const replication::Replica& replica,
                     const storage::LogStore& store, std::function<std::uint64_t()> dead_bytes)
    : replica_(replica),
      store_(store),
      dead_bytes_(std::move(dead_bytes)),
      older_(take_sizes()),
      newer_(older_),
      ticker_(io, std::chrono::milliseconds(250), [this] { look(); }) {}

void DiskWatch::measure_disk(const std::filesystem::path& directory) {
  std::error_code error;
  const auto space = std::filesystem::space(directory, error);
  if (!error) disk_bytes_ = space.capacity;
}

// The warning is repeated each hour, and whenever half of the space is gone again.
void DiskWatch::look() {
  const auto now = Clock::now();
  if (now - compared_at_ >= std::chrono::seconds(5)) find_fastest();
  const auto space = store_.space();
  const DiskOutlook outlook = space ? outlook_of(*space, dead_bytes_(), disk_bytes_) : DiskOutlook();
  if (space) report_ = {status_of(*space).free_for_messages_bytes, outlook.is_filling};
  report_.foreign_bytes = outlook.is_filling ? outlook.foreign_bytes : 0;
  report_.is_space_scarce = space && space->is_scarce();
  if (space) log_cleaning(space->used_bytes, now);
  if (!space || !outlook.is_filling) return;
  if (now < warns_again_at_ && 2 * space->free_for_messages() >= free_at_warning_) return;
  warns_again_at_ = now + std::chrono::hours(1);
  free_at_warning_ = space->free_for_messages();
  find_fastest();
  const DiskStatus disk = status_of(*space);
  std::string text = disk_warning(disk) + " (" + size_in_words(disk.used_bytes) + " used, " +
                     size_in_words(disk.dead_bytes) + " of that dead, " + size_in_words(disk.free_bytes) +
                     " free";
  if (!disk.fastest_topic.empty())
    text +=
        "; the topic " + disk.fastest_topic + " grows fastest, by " + size_in_words(bytes_per_second_) + "/s";
  log::warn(text + ")");
}

// Cleaning runs all the time under load, so what it frees is summed up and logged at most once a minute.
void DiskWatch::log_cleaning(std::uint64_t used_bytes, Clock::time_point now) {
  freed_bytes_ += last_used_bytes_ - std::min(last_used_bytes_, used_bytes);
  last_used_bytes_ = used_bytes;
  if (freed_bytes_ < limits::mib || now < logs_cleaning_at_) return;
  logs_cleaning_at_ = now + std::chrono::minutes(1);
  log::info("cleaning has freed about " + size_in_words(std::exchange(freed_bytes_, 0)) + " of disk space; " +
            size_in_words(used_bytes) + " are used");
}

DiskWatch::Sizes DiskWatch::take_sizes() const {
  return {Clock::now(), replication::appended_bytes_of(replica_.decided_state().logs())};
}

void DiskWatch::find_fastest() {
  Sizes sizes = take_sizes();
  compared_at_ = sizes.at;
  std::pair<std::uint64_t, TopicId> most{0, no_log_id};
  for (const auto& [id, bytes] : sizes.appended_bytes) {
    const std::uint64_t growth = bytes - std::min(bytes, older_.appended_bytes[id]);
    if (growth > most.first) most = {growth, id};
  }
  // Nothing grows on a full disk, so the topic that has filled it stays the fastest.
  const auto space = store_.space();
  if (most.first > 0 || !space || !space->is_nearly_full()) {
    fastest_ = most.second;
    const auto ms = static_cast<std::uint64_t>((sizes.at - older_.at) / std::chrono::milliseconds(1));
    bytes_per_second_ = most.first * 1000 / (ms + 1);
  }
  if (sizes.at - newer_.at >= std::chrono::minutes(1)) older_ = std::exchange(newer_, std::move(sizes));
}

DiskStatus DiskWatch::status_of(const storage::DiskSpace& space) const {
  const bool has_room = replica_.room() == replication::Room::enough;
  DiskStatus disk{space.used_bytes, std::min(space.used_bytes, dead_bytes_()), space.free_bytes,
                  space.kept_bytes, has_room ? space.free_for_messages() : 0};
  if (const state::Topic* topic = replica_.decided_state().logs().find(fastest_);
      topic != nullptr && bytes_per_second_ > 0) {
    disk.fastest_topic = topic->name;
    disk.fastest_bytes_per_second = bytes_per_second_;
  }
  return disk;
}

void DiskWatch::add_to(StatusAnswer& status) const {
  const auto space = store_.space();
  if (!space) return;
  DiskStatus& disk = status.disk.emplace(status_of(*space));
  if (!status.secrets.empty()) disk.fastest_topic.clear();
  if (outlook_of(*space, disk.dead_bytes, disk_bytes_).is_filling || disk.free_for_messages_bytes == 0)
    status.warnings.push_back(disk_warning(disk));
}

void DiskWatch::tell_metrics(metrics::Exposition& exposition) const {
  const auto space = store_.space();
  if (!space) return;
  const DiskStatus disk = status_of(*space);
  exposition.gauge("bellwether_disk_used_bytes", "Live and dead bytes of the log and the archive.",
                   static_cast<double>(disk.used_bytes));
  exposition.gauge("bellwether_disk_free_bytes", "Free bytes of the file system.",
                   static_cast<double>(disk.free_bytes));
  exposition.gauge("bellwether_disk_kept_bytes", "Disk space that is kept for everything but messages.",
                   static_cast<double>(disk.kept_bytes));
  exposition.gauge("bellwether_disk_free_for_messages_bytes", "Disk space that messages may still take.",
                   static_cast<double>(disk.free_for_messages_bytes));
}

}  // namespace bellwether::node
