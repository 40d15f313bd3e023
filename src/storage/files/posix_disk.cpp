#include "storage/files/posix_disk.hpp"

#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>

namespace bellwether::storage {
namespace {

// The part of `pieces` that is not written yet, handed out in vectors that one system call takes.
class Unwritten {
 public:
  explicit Unwritten(std::span<const Piece> pieces) : pieces_(pieces) { skip_empty(); }

  bool empty() const { return pieces_.empty(); }

  std::span<const iovec> next() {
    const std::size_t count = std::min(pieces_.size(), vectors_.size());
    for (std::size_t i = 0; i < count; ++i) vectors_[i] = as_vector(i == 0 ? front() : pieces_[i]);
    return {vectors_.data(), count};
  }

  void written(std::size_t bytes) {
    while (bytes > 0) {
      const std::size_t step = std::min(bytes, front().size());
      front_written_ += step;
      bytes -= step;
      skip_empty();
    }
  }

 private:
  Piece front() const { return pieces_.front().subspan(front_written_); }

  void skip_empty() {
    while (!pieces_.empty() && front().empty()) {
      pieces_ = pieces_.subspan(1);
      front_written_ = 0;
    }
  }

  static iovec as_vector(Piece piece) {
    return {const_cast<std::byte*>(piece.data()),
            piece.size()};  // pwritev only reads, its type does not say so
  }

  std::span<const Piece> pieces_;
  std::size_t front_written_ = 0;  // bytes of the first piece
  std::array<iovec, IOV_MAX> vectors_;
};

}  // namespace

Result<std::unique_ptr<PosixDisk>> PosixDisk::open(const std::filesystem::path& path) {
  return open_with(path, O_RDWR);
}

Result<std::unique_ptr<PosixDisk>> PosixDisk::open_to_read(const std::filesystem::path& path) {
  return open_with(path, O_RDONLY);
}

Result<std::unique_ptr<PosixDisk>> PosixDisk::create(const std::filesystem::path& path) {
  return open_with(path, O_RDWR | O_CREAT | O_TRUNC);
}

Result<std::unique_ptr<PosixDisk>> PosixDisk::open_with(const std::filesystem::path& path, int flags) {
  auto file = open_file(path, flags, 0600);
  if (!file) return std::unexpected(file.error());
  struct stat status {};
  if (::fstat(file->get(), &status) != 0) return system_failure("look at", path);
  const auto size = static_cast<std::uint64_t>(status.st_size);
  return std::unique_ptr<PosixDisk>(new PosixDisk(path.string(), *std::move(file), size));
}

// The kernel stamps a birth with its own clock when it makes the inode, and tells it from then on, written down or not.
// A birth counts only if the inode's last change is not before it. Otherwise it may be no time at all: btrfs did not write the birth
// into its log before Linux 6.17, so after a power cut there are zeros or the remains of something else in its place.
// Source:  statx(2); "btrfs: populate otime when logging an inode item" in Linux.
std::uint32_t PosixDisk::birth_s() const {
  struct statx status {};
  if (::statx(file_.get(), "", AT_EMPTY_PATH, STATX_BTIME | STATX_CTIME, &status) != 0) return 0;
  const std::int64_t birth_s = status.stx_btime.tv_sec;
  const bool is_told = (status.stx_mask & STATX_BTIME) != 0 && birth_s <= status.stx_ctime.tv_sec;
  return is_told && birth_s > 0 ? static_cast<std::uint32_t>(birth_s) : 0;
}

Result<std::size_t> PosixDisk::read(std::uint64_t position, std::span<std::byte> into) {
  std::size_t filled = 0;
  while (filled < into.size()) {
    const auto from = static_cast<off_t>(position + filled);
    const ssize_t count = ::pread(file_.get(), into.data() + filled, into.size() - filled, from);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure("read", name_);
    if (count == 0) break;
    filled += static_cast<std::size_t>(count);
  }
  return filled;
}

// Linux cuts each call down to the device's largest request or its readahead window (mm/readahead.c).
void PosixDisk::prefetch(std::uint64_t position, std::uint64_t bytes) {
  constexpr std::uint64_t step_bytes = 256 * 1024;
  for (std::uint64_t done = 0; done < bytes; done += step_bytes) {
    (void)::posix_fadvise(file_.get(), static_cast<off_t>(position + done),
                          static_cast<off_t>(std::min(step_bytes, bytes - done)), POSIX_FADV_WILLNEED);
  }
}

Result<void> PosixDisk::write(std::uint64_t position, std::span<const Piece> pieces) {
  Unwritten rest(pieces);
  while (!rest.empty()) {
    const auto vectors = rest.next();
    const auto at = static_cast<off_t>(position);
    const ssize_t count = ::pwritev(file_.get(), vectors.data(), static_cast<int>(vectors.size()), at);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return system_failure("write", name_);
    rest.written(static_cast<std::size_t>(count));
    position += static_cast<std::uint64_t>(count);
  }
  size_ = std::max(size_, position);
  return {};
}

Result<void> PosixDisk::reserve(std::uint64_t bytes) {
  do {
    if (is_sparse_) {
      errno = ::ftruncate(file_.get(), static_cast<off_t>(bytes)) == 0 ? 0 : errno;
    } else {
      errno = ::posix_fallocate(file_.get(), 0, static_cast<off_t>(bytes));  // it returns the error
    }
  } while (errno == EINTR);
  if (errno != 0) return system_failure("reserve disk space for", name_);
  size_ = bytes;
  return {};
}

// Into blocks that were only promised (fallocate) each sync has to write down that they hold something now. The
// zeros go through the page cache and not around it: the pages that stay there make the records' own writes
// cheaper than anything else that was tried. docs/internals/decisions.md has the figures.
Result<void> PosixDisk::write_zeros(std::uint64_t position, std::uint64_t bytes) {
  if (is_sparse_) return {};
  return fill_with_zeros(position, bytes).and_then([this] { return sync(); });
}

// The file system only marks the blocks as unwritten (fallocate(2)). It gets no block that also holds records.
Result<void> PosixDisk::clear_from(std::uint64_t position) {
  constexpr std::uint64_t block_bytes_max = std::uint64_t{64} * 1024;
  const std::uint64_t aligned = std::min(size_, (position / block_bytes_max + 1) * block_bytes_max);
  if (auto filled = fill_with_zeros(position, aligned - position); !filled || aligned == size_) return filled;
  if (::fallocate(file_.get(), FALLOC_FL_ZERO_RANGE, static_cast<off_t>(aligned),
                  static_cast<off_t>(size_ - aligned)) == 0)
    return {};
  if (errno == EIO) return system_failure("write", name_);
  // Some file systems lack this mode, such as tmpfs.
  return fill_with_zeros(aligned, size_ - aligned);
}

Result<void> PosixDisk::fill_with_zeros(std::uint64_t position, std::uint64_t bytes) {
  // Linux caches a large write in one large folio, and each later append and sync walks over all blocks of its folio.
  static constexpr std::array<std::byte, std::size_t{32} * 1024> zeros{};
  for (std::uint64_t done = 0; done < bytes; done += zeros.size()) {
    const Piece piece = Piece(zeros).first(std::min<std::size_t>(zeros.size(), bytes - done));
    if (auto written = write(position + done, {&piece, 1}); !written) return written;
  }
  return {};
}

Result<void> PosixDisk::sync() {
  if (::fdatasync(file_.get()) != 0) return system_failure("sync", name_);
  return {};
}

// Linux reports a failed write only once, so the next sync would succeed. Some sandboxes lack this call.
Result<void> PosixDisk::write_back() {
  constexpr unsigned flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  if (::sync_file_range(file_.get(), 0, 0, flags) != 0 && errno != ENOSYS)
    return system_failure("write", name_);
  return {};
}

void PosixDisk::drop_cached() { (void)::posix_fadvise(file_.get(), 0, 0, POSIX_FADV_DONTNEED); }

}  // namespace bellwether::storage
