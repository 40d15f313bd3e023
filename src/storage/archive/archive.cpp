#include "storage/archive/archive.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "base/assert.hpp"
#include "storage/files/file_names.hpp"
#include "storage/files/log_error.hpp"

namespace bellwether::storage {

namespace {

constexpr std::string_view manifest_suffix = ".manifest";

std::string manifest_name(unsigned copy) { return (copy == 0 ? "a" : "b") + std::string(manifest_suffix); }

std::set<std::uint64_t> ids_in(const Manifest& manifest) {
  std::set<std::uint64_t> ids;
  for (const PackedFile& file : manifest.files) ids.insert(file.id);
  return ids;
}

}  // namespace

Result<std::unique_ptr<Archive>> Archive::open(Folder& folder, StorageId log) {
  const auto names = folder.list();
  if (!names) return std::unexpected(names.error());
  std::unique_ptr<Archive> archive(new Archive(folder, log));
  const auto belongs = [](const std::string& name) {
    return name.ends_with(manifest_suffix) || name.ends_with(packed_suffix);
  };
  if (std::ranges::none_of(*names, belongs)) return archive;

  std::array copies{archive->read_copy(0), archive->read_copy(1)};
  for (const auto& copy : copies) {
    if (!copy && copy.error().code == std::errc::not_supported) return std::unexpected(copy.error());
  }
  const auto serial_of = [&](unsigned copy) { return copies[copy] ? copies[copy]->serial : 0; };
  const unsigned newer = serial_of(0) > serial_of(1) ? 0 : 1;
  if (!copies[newer])
    return damaged_log(folder.name(),
                       "no copy of its archive's manifest is whole: " + copies[newer].error().what);
  archive->next_copy_ = 1 - newer;
  archive->last_serial_ = serial_of(newer);
  archive->are_copies_equal_ = serial_of(0) == serial_of(1);
  archive->manifest_ = std::make_shared<const Manifest>(*std::move(copies[newer]));
  // The other copy may still list a file that this one does not.
  for (const std::string& name : *names)
    archive->last_file_id_ =
        std::max(archive->last_file_id_, number_in_name(name, packed_suffix).value_or(0));
  for (const PackedFile& file : archive->manifest_->files)
    archive->last_file_id_ = std::max(archive->last_file_id_, file.id);
  return archive;
}

// A killed process or a failed sync may have left the copy in the page cache alone.
Result<Manifest> Archive::read_copy(unsigned copy) {
  const auto disk = folder_.open(manifest_name(copy));
  if (!disk) return std::unexpected(disk.error());
  if (auto synced = (*disk)->sync(); !synced) return std::unexpected(std::move(synced.error()));
  (*disk)->drop_cached();
  return read_section(**disk, 0, seed_).and_then(decode_manifest);
}

// A copy has spare bytes, so that a manifest can grow somewhat on a full disk.
Result<void> Archive::write_copy(unsigned copy, const std::string& section) {
  const Piece piece = piece_of(section);
  const auto disk = folder_.open(manifest_name(copy));
  if (disk && (*disk)->size() >= section.size())
    return (*disk)->write(0, {&piece, 1}).and_then([&] { return (*disk)->sync(); });
  const std::string spare(std::max<std::size_t>(section.size(), 2 * limits::kib), '\0');
  return replace_file(folder_, manifest_name(copy), std::array{piece, piece_of(spare)});
}

ManifestPtr Archive::manifest() const {
  const std::scoped_lock lock(mutex_);
  return manifest_;
}

// A bug has to stop the node before a wrong manifest makes it delete data.
Result<void> Archive::commit(Manifest manifest) {
  if (const ManifestPtr before = this->manifest()) {
    BELLWETHER_ASSERT(manifest.end >= before->end);
    BELLWETHER_ASSERT(manifest.cleaned_at >= before->cleaned_at);
    BELLWETHER_ASSERT(manifest.cut.index >= before->cut.index);
  }
  return replace(std::move(manifest));
}

Result<void> Archive::replace(Manifest manifest) {
  Index previous_end = 0;
  for (const PackedFile& file : manifest.files) {
    BELLWETHER_ASSERT(previous_end <= file.from && file.from < file.to && file.to <= manifest.end);
    previous_end = file.to;
  }
  BELLWETHER_ASSERT(ids_in(manifest).size() == manifest.files.size());
  manifest.serial = ++last_serial_;
  const std::string section = seal_section(encode_manifest(manifest), seed_);
  // A commit that failed may have replaced a copy without making its name durable.
  if (!are_copies_equal_.exchange(false)) {
    if (auto synced = folder_.sync(); !synced) return synced;
  }
  for (int left = 2; left > 0; --left) {
    if (auto written = write_copy(next_copy_, section); !written) return written;
    next_copy_ = 1 - next_copy_;
  }
  are_copies_equal_ = true;
  {
    const std::scoped_lock lock(mutex_);
    manifest_ = std::make_shared<const Manifest>(std::move(manifest));
    std::erase_if(damage_, [this](const auto& damaged) {
      return std::ranges::count(manifest_->files, damaged.first, &PackedFile::id) == 0;
    });
    open_files_.clear();
  }
  remove_unlisted();
  return {};
}

// What cannot be removed now is tried again after the next commit.
void Archive::remove_unlisted() {
  const std::set<std::uint64_t> listed = ids_in(*manifest());
  for (const std::string& name : folder_.list().value_or(std::vector<std::string>())) {
    const auto id = number_in_name(name, packed_suffix);
    if (id && !listed.contains(*id)) (void)folder_.remove(name);
  }
}

void Archive::leave_open(const ManifestPtr& listed_in, std::uint64_t file_id, std::unique_ptr<Disk> disk) {
  const std::scoped_lock lock(mutex_);
  if (listed_in != manifest_) return;
  if (open_files_.size() == open_files_max) open_files_.erase(open_files_.begin());
  open_files_.emplace_back(file_id, std::move(disk));
}

std::unique_ptr<Disk> Archive::take_open_file(std::uint64_t file_id) {
  const std::scoped_lock lock(mutex_);
  const auto found = std::ranges::find(open_files_, file_id, [](const auto& file) { return file.first; });
  if (found == open_files_.end()) return nullptr;
  std::unique_ptr<Disk> disk = std::move(found->second);
  open_files_.erase(found);
  return disk;
}

// Any other error, such as a lack of file descriptors, is no proof that a file is gone.
bool Archive::find_lost_files() {
  constexpr std::size_t files_at_once_max = 256;
  const ManifestPtr current = manifest();
  if (!current) return false;
  bool has_found = false;
  for (std::size_t left = std::min(current->files.size(), files_at_once_max); left > 0; --left) {
    const PackedFile& file = current->files[checked_files_++ % current->files.size()];
    const auto disk = folder_.open(packed_name(file.id));
    if (disk ? (*disk)->size() >= file.bytes : disk.error().code != std::errc::no_such_file_or_directory)
      continue;
    on_damage(file.id, folder_.name() + "/" + packed_name(file.id) +
                           (disk ? " was truncated" : " was deleted or moved"));
    has_found = true;
  }
  return has_found;
}

std::optional<std::string> Archive::find_lost_copy() {
  if (!manifest() || !are_copies_equal_) return std::nullopt;
  for (const unsigned copy : {0U, 1U}) {
    const auto disk = folder_.open(manifest_name(copy));
    if (disk || disk.error().code != std::errc::no_such_file_or_directory) continue;
    // The remaining copy must not be overwritten first.
    next_copy_ = copy;
    are_copies_equal_ = false;
    return manifest_name(copy);
  }
  return std::nullopt;
}

void Archive::on_damage(std::uint64_t file_id, const std::string& what) {
  const std::scoped_lock lock(mutex_);
  if (std::ranges::count(manifest_->files, file_id, &PackedFile::id) > 0) damage_.emplace(file_id, what);
}

std::map<std::uint64_t, std::string> Archive::damage() const {
  const std::scoped_lock lock(mutex_);
  return damage_;
}

}  // namespace bellwether::storage
