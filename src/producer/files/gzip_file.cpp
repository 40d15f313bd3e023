#include "producer/files/gzip_file.hpp"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/assert.hpp"
#include "base/little_endian.hpp"
#include "producer/files/content.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::size_t gzip_chunk_bytes = std::size_t{32} * 1024;

}  // namespace

// Decompresses a gzip file of one or more members from its beginning. A copy continues at the same offset.
class Inflater {
 public:
  Inflater() {
    constexpr int only_gzip = 16;
    const int status = inflateInit2(&stream_, MAX_WBITS + only_gzip);
    BELLWETHER_ASSERT(status == Z_OK);
  }
  Inflater(Inflater& other)
      : consumed_(other.consumed_), offset_(other.offset_), has_member_(other.has_member_) {
    const int status = inflateCopy(&stream_, &other.stream_);
    BELLWETHER_ASSERT(status == Z_OK);
  }
  Inflater& operator=(const Inflater&) = delete;
  ~Inflater() { inflateEnd(&stream_); }

  std::uint64_t offset() const { return offset_; }

  // Returns fewer bytes than asked for only at the end of the content.
  Result<std::size_t> read(const OpenFile& compressed, std::span<std::byte> into) {
    std::array<std::byte, gzip_chunk_bytes / 4> input;
    std::size_t done = 0;
    while (done < into.size()) {
      const Result<std::size_t> bytes = compressed.read(consumed_, input);
      if (!bytes) return bytes;
      // gzip also ignores padding after the last member.
      const bool is_between_members = has_member_ && stream_.total_in == 0;
      if (is_between_members && (*bytes == 0 || input[0] == std::byte{0})) break;
      stream_.next_in = reinterpret_cast<Bytef*>(input.data());
      stream_.avail_in = static_cast<uInt>(*bytes);
      stream_.next_out = reinterpret_cast<Bytef*>(into.data() + done);
      stream_.avail_out = static_cast<uInt>(into.size() - done);
      const int status = inflate(&stream_, Z_NO_FLUSH);
      if (status != Z_OK && status != Z_STREAM_END)
        return failure(std::errc::bad_message, "it is damaged or incomplete");
      const std::size_t produced = into.size() - done - stream_.avail_out;
      consumed_ += *bytes - stream_.avail_in;
      offset_ += produced;
      done += produced;
      if (status != Z_STREAM_END) continue;
      has_member_ = true;
      inflateReset(&stream_);
    }
    return done;
  }

  Result<void> skip_to(const OpenFile& compressed, std::uint64_t offset) {
    std::array<std::byte, gzip_chunk_bytes> skipped;
    while (offset_ < offset) {
      const auto bytes =
          read(compressed, std::span(skipped).first(std::min(skipped.size(), offset - offset_)));
      if (!bytes) return std::unexpected(bytes.error());
      if (*bytes == 0) return failure(std::errc::bad_message, "it has become shorter");
    }
    return {};
  }

 private:
  z_stream stream_{};
  std::uint64_t consumed_ = 0;
  std::uint64_t offset_ = 0;
  bool has_member_ = false;
};

Result<GzipBeginning> beginning_of_gzip(const OpenFile& compressed) {
  GzipBeginning beginning{std::string(head_bytes_max, '\0')};
  const auto bytes = Inflater().read(compressed, std::as_writable_bytes(std::span(beginning.text)));
  if (!bytes) return std::unexpected(bytes.error());
  beginning.text.resize(*bytes);
  // MTIME follows the first four bytes of the header (RFC 1952, section 2.3).
  std::array<std::byte, 4> time{};
  return compressed.read(4, time).transform([&](std::size_t) {
    beginning.modified_s = load_little_endian<std::uint32_t>(time.data());
    return beginning;
  });
}

Result<std::shared_ptr<const GzipContent>> scan_gzip(const OpenFile& compressed, const FileInfo& info) {
  auto content = std::make_shared<GzipContent>();
  content->compressed = info;
  Inflater inflater;
  // This has the newest chunk, after as many earlier bytes as a tail covers.
  std::string window;
  while (true) {
    window.erase(0, window.size() - std::min(window.size(), tail_bytes_max));
    const std::size_t kept = window.size();
    window.resize(kept + gzip_chunk_bytes);
    const auto bytes = inflater.read(compressed, std::as_writable_bytes(std::span(window).subspan(kept)));
    if (!bytes) return std::unexpected(bytes.error());
    if (*bytes == 0) break;
    window.resize(kept + *bytes);
    if (kept == 0) content->beginning = window.substr(0, head_bytes_max);
    const std::size_t end = window.find_last_not_of('\0') + 1;
    if (end <= kept) continue;
    content->size = inflater.offset() - (window.size() - end);
    const std::size_t tail_bytes = std::min(end, tail_bytes_max);
    content->end = window.substr(end - tail_bytes, tail_bytes);
  }
  content->beginning.resize(std::min<std::uint64_t>(content->size, head_bytes_max));
  return content;
}

class GzipFiles::File : public OpenFile {
 public:
  File(GzipFiles& files, std::unique_ptr<OpenFile> compressed, std::shared_ptr<const GzipContent> content)
      : files_(files), compressed_(std::move(compressed)), content_(std::move(content)) {}

  Result<FileInfo> info() const override {
    FileInfo info = content_->compressed;
    info.size = content_->size;
    return info;
  }
  bool is_deleted() const override { return compressed_->is_deleted(); }
  bool is_hole(std::uint64_t, std::uint64_t) const override { return false; }
  void start_sync() const override { compressed_->start_sync(); }
  Result<void> sync() const override { return compressed_->sync(); }

  Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const override {
    if (offset >= content_->size || into.empty()) return 0;
    into = into.first(std::min<std::uint64_t>(into.size(), content_->size - offset));
    const auto copy_from = [&](const std::string& text, std::uint64_t at) {
      std::memcpy(into.data(), text.data() + at, into.size());
      return into.size();
    };
    if (offset + into.size() <= content_->beginning.size()) return copy_from(content_->beginning, offset);
    const std::uint64_t end_at = content_->size - content_->end.size();
    if (offset >= end_at) return copy_from(content_->end, offset - end_at);
    // The next batch begins inside this read, so a copy of the decompressor does the reading.
    std::unique_ptr<Inflater> inflater = std::move(files_.checkpoint_);
    if (!inflater || files_.checkpoint_of_ != content_ || inflater->offset() > offset)
      inflater = std::make_unique<Inflater>();
    if (const auto skipped = inflater->skip_to(*compressed_, offset); !skipped)
      return std::unexpected(skipped.error());
    files_.checkpoint_ = std::move(inflater);
    files_.checkpoint_of_ = content_;
    return Inflater(*files_.checkpoint_).read(*compressed_, into);
  }

 private:
  GzipFiles& files_;
  std::unique_ptr<OpenFile> compressed_;
  std::shared_ptr<const GzipContent> content_;
};

GzipFiles::GzipFiles() = default;
GzipFiles::~GzipFiles() = default;

std::unique_ptr<OpenFile> GzipFiles::open(std::unique_ptr<OpenFile> compressed,
                                          std::shared_ptr<const GzipContent> content) {
  return std::make_unique<File>(*this, std::move(compressed), std::move(content));
}

}  // namespace bellwether::producer::files
