#include "storage/reading/archive_read.hpp"

#include <algorithm>
#include <bit>

#include "storage/files/file_window.hpp"

namespace bellwether::storage {

namespace {

constexpr std::uint64_t archive_bytes_per_turn = 4 * limits::mib;
constexpr std::uint64_t bytes_of_a_list = 4 * limits::kib;
constexpr std::size_t new_files_per_turn = 16;
// All partitions of a read hold about so many blocks.
constexpr std::size_t listed_blocks_max = 1024;
// The blocks' sizes come from a list of about 100 KiB, which does not pay for a few small blocks, or for a search by time.
constexpr std::size_t planned_blocks_min = 8;
constexpr std::uint64_t planned_bytes_min = 128 * limits::kib;

}  // namespace

Result<std::optional<UsageLine>> PackedUsages::find(Folder& folder, const PackedFile& file,
                                                    PartitionId partition) {
  // The rotation gives each partition a second bit, for its abort list.
  const auto bit_of_partition = [](PartitionId id) { return std::rotl(number(id), 1) % (2 * bits_max); };
  if (const auto known = bits_.find(file.id); known != bits_.end()) {
    if (bit_of_partition(partition) >= known->second.size() || !known->second[bit_of_partition(partition)])
      return std::nullopt;
  }
  if (!usages_.contains(file.id)) {
    auto usage = PackedReader(folder, file).usage();
    if (!usage) return std::unexpected(std::move(usage.error()));
    std::vector<bool>& bits = bits_[file.id];
    for (const UsageLine& line : usage->lines) {
      bits.resize(std::max(bits.size(), bit_of_partition(line.partition) + 1));
      bits[bit_of_partition(line.partition)] = true;
    }
    if (lines_ > lines_max) {
      usages_.clear();
      lines_ = 0;
    }
    lines_ += usage->lines.size();
    usages_.emplace(file.id, *std::move(usage));
  }
  const UsageLine* line = usages_.at(file.id).find(partition);
  return line == nullptr ? std::nullopt : std::optional(*line);
}

std::span<const std::uint64_t> PackedUsages::block_borders(PackedReader& reader) {
  const PackedFile& file = reader.file();
  if (const auto known = borders_.find(file.id); known != borders_.end()) return known->second;
  const auto blocks = reader.list(file.blocks_end);
  if (!blocks) return {};
  if (border_count_ > borders_max) {
    borders_.clear();
    border_count_ = 0;
  }
  std::vector<std::uint64_t>& borders = borders_[file.id];
  borders.reserve(blocks->size() + 1);
  for (const BlockRef& block : *blocks) borders.push_back(block.position);
  borders.push_back(file.blocks_end);
  border_count_ += borders.size();
  return borders;
}

// Starting over is rare enough, since the archive must have replaced all its files once.
void PackedUsages::forget_unlisted(const Manifest& manifest) {
  if (bits_.size() > 2 * manifest.files.size() + new_files_per_turn) *this = {};
}

ArchiveRead::ArchiveRead(Archive& archive, ManifestPtr manifest, PackedUsages& usages, BatchPicker& picker,
                         Index end)
    : archive_(archive), manifest_(std::move(manifest)), usages_(usages), picker_(picker), end_(end) {
  usages.forget_unlisted(*manifest_);
  for (WantedPartition& want : picker.wants()) {
    if (want.wants_more() && want.offset < offset_in(manifest_->next_offsets, want.partition))
      cursors_.push_back({&want});
  }
  for (Cursor& cursor : cursors_) unaimed_.push_back(&cursor);
}

ArchiveRead::Turn ArchiveRead::take_turn() {
  const Turn turn = go_on();
  if (turn != Turn::more) plan_.finish();
  return turn;
}

ArchiveRead::Turn ArchiveRead::go_on() {
  new_files_left_ = new_files_per_turn;
  for (const std::uint64_t until = read_bytes_ + archive_bytes_per_turn; !is_outdated_;) {
    if (picker_.is_full() || (unaimed_.empty() && aimed_.empty())) return Turn::done;
    if (read_bytes_ >= until) return Turn::more;
    if (unaimed_.empty()) {
      read_next_block();
    } else if (aim(*unaimed_.back())) {
      unaimed_.pop_back();
    } else {
      return Turn::more;
    }
  }
  return Turn::outdated;
}

// Returns false if that takes another turn.
bool ArchiveRead::aim(Cursor& cursor) {
  WantedPartition& want = *cursor.want;
  while (want.wants_more() && !is_outdated_) {
    if (!cursor.blocks.empty()) {
      aimed_[{cursor.file, cursor.blocks.back().extent.begin}].emplace(want.partition, &cursor);
      break;
    }
    std::optional<Found> found;
    if (!find_file(cursor, found)) return false;
    if (!found) break;
    list_blocks(cursor, *found);
  }
  return true;
}

// Finds the first file with offsets that are still wanted. Returns false if that takes another turn.
bool ArchiveRead::find_file(Cursor& cursor, std::optional<Found>& found) {
  WantedPartition& want = *cursor.want;
  const std::vector<PackedFile>& files = manifest_->files;
  if (want.offset >= offset_in(manifest_->next_offsets, want.partition)) return true;
  while (cursor.file < files.size() && files[cursor.file].latest_ms < want.since_ms) ++cursor.file;

  std::map<std::size_t, Error> unreadable;
  for (std::size_t high = files.size(); cursor.file < high;) {
    const std::size_t middle = (cursor.file + high) / 2;
    std::optional<Found> probed;
    for (std::size_t at = middle; at < high && !probed; ++at) {
      const bool is_new = !usages_.knows(files[at]);
      if (is_new && new_files_left_ == 0) return false;
      const auto line = usages_.find(archive_.folder(), files[at], want.partition);
      if (!line) unreadable.emplace(at, line.error());
      if (line && is_new) --new_files_left_;
      if (line && *line) probed = Found{at, **line};
    }
    if (probed && probed->line.next <= want.offset) {
      cursor.file = probed->file + 1;
    } else {
      if (probed) found = probed;
      high = middle;
    }
  }

  // A gap in the offsets may be in a file that cannot be read (RT7).
  const auto suspect = unreadable.lower_bound(cursor.file);
  if (suspect != unreadable.end() &&
      (!found || (found->line.first > want.offset && suspect->first < found->file))) {
    give_up(want, suspect->first, suspect->second);
    found.reset();
  }
  return true;
}

void ArchiveRead::list_blocks(Cursor& cursor, const Found& found) {
  WantedPartition& want = *cursor.want;
  read_bytes_ += bytes_of_a_list;
  const auto blocks = reader_of(found.file).list(found.line.list_at);
  if (!blocks) return give_up(want, found.file, blocks.error());
  const bool wants_bytes = picker_.limits().wants_bytes;
  const bool needs_sizes =
      wants_bytes && (blocks->size() >= planned_blocks_min || found.line.bytes >= planned_bytes_min);
  const auto borders =
      needs_sizes ? usages_.block_borders(reader_of(found.file)) : std::span<const std::uint64_t>();
  const double bytes_per_offset =
      static_cast<double>(found.line.bytes) /
      static_cast<double>(std::max<Offset>(found.line.next - found.line.first, 1));
  const std::size_t read_bytes_max =
      wants_bytes ? std::min(want.bytes_left, picker_.limits().bytes_max) : SIZE_MAX;
  std::size_t listed_bytes = 0;
  Offset next = found.line.first;
  for (const BlockRef& block : *blocks) {
    const Offset first = std::exchange(next, block.end);
    if (block.end <= want.offset || block.latest_ms < want.since_ms) continue;
    const auto end = std::ranges::upper_bound(borders, block.position);
    const auto wanted_bytes =
        static_cast<std::size_t>(bytes_per_offset * static_cast<double>(block.end - first));
    cursor.blocks.push_back(
        {{found.file, block.position, end == borders.end() ? block.position : *end}, first, wanted_bytes});
    // The plan looks at this read and the next.
    listed_bytes += wanted_bytes;
    if (listed_bytes / 2 > read_bytes_max || cursor.blocks.size() > 8 + listed_blocks_max / cursors_.size())
      break;
  }
  std::ranges::reverse(cursor.blocks);
  cursor.file = cursor.blocks.empty() ? found.file + 1 : found.file;
}

void ArchiveRead::read_next_block() {
  const auto next = aimed_.extract(aimed_.begin());
  const auto [file, position] = next.key();
  const ReadPlan::Extent extent = next.mapped().begin()->second->blocks.back().extent;
  const Bytes loaded = extent.bytes() == 0 ? Bytes() : plan_.load(extent);
  auto block = reader_of(file).block(position, loaded);
  for (const auto& [partition, cursor] : next.mapped()) {
    if (!block) give_up(*cursor->want, file, block.error());
    cursor->blocks.pop_back();
    unaimed_.push_back(cursor);
  }
  if (!block) return;

  for (StoredBatch& batch : block->batches) {
    if (picker_.is_full() || batch.index >= end_) {
      aimed_.clear();
      unaimed_.clear();
      return;
    }
    const auto cursor = next.mapped().find(batch.part);
    const std::size_t bytes = batch.bytes.size();
    if (cursor == next.mapped().end() || !picker_.admits(*cursor->second->want, batch, bytes)) continue;
    // The read budget counts only the batches, so they may keep little else alive (LG14). The plan sees to that for
    // the blocks that it has loaded.
    if (!picker_.limits().wants_bytes) {
      batch.bytes = {};
    } else if (!block->is_as_loaded) {
      batch.bytes = Bytes::copy_of(batch.bytes.text());
    }
    picker_.add(*cursor->second->want, std::move(batch), bytes);
  }
  read_bytes_ += block->bytes;
  if (read_bytes_ / 2 >= std::clamp(picker_.limits().bytes_max, limits::mib, 8 * limits::mib) &&
      plan_.is_used_up())
    picker_.end_early();
}

void ArchiveRead::list(ReadPlan::Needs& needs) {
  for (const Cursor& cursor : cursors_) {
    needs.begin_partition(*cursor.want);
    for (auto block = cursor.blocks.rbegin(); block != cursor.blocks.rend(); ++block) {
      if (block->extent.bytes() == 0 || !needs.add(block->extent, block->offset, block->wanted_bytes)) break;
    }
  }
}

// The lists are read through another descriptor, because they would interrupt the system's readahead.
Bytes ArchiveRead::read(const ReadPlan::Extent& extent) {
  const std::uint64_t id = manifest_->files[extent.file].id;
  std::unique_ptr<Disk> disk = archive_.take_open_file(id);
  if (!disk) disk = archive_.folder().open(packed_name(id)).value_or(nullptr);
  if (!disk) return {};
  Bytes bytes = read_to_send(*disk, extent.begin, extent.bytes()).value_or(Bytes());
  archive_.leave_open(manifest_, id, std::move(disk));
  return bytes;
}

void ArchiveRead::prefetch(const ReadPlan::Extent& extent) {
  reader_of(extent.file).prefetch(extent.begin, extent.bytes());
}

PackedReader& ArchiveRead::reader_of(std::size_t file) {
  const PackedFile& wanted = manifest_->files[file];
  if (!reader_ || reader_->file().id != wanted.id) reader_.emplace(archive_.folder(), wanted);
  return *reader_;
}

void ArchiveRead::give_up(WantedPartition& want, std::size_t file, const Error& error) {
  is_outdated_ = archive_.manifest() != manifest_;
  if (is_outdated_) return;
  archive_.on_damage(manifest_->files[file].id, error.what);
  picker_.give_up(want, error.what);
}

}  // namespace bellwether::storage
