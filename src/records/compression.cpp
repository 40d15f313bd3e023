#include "records/compression.hpp"

#define XXH_INLINE_ALL
#include <lz4frame.h>
#include <snappy.h>
#include <xxhash.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <memory>
#include <span>

#include "base/little_endian.hpp"
#include "records/fields.hpp"

namespace bellwether::records {
namespace {

// A thread keeps its buffer and its zstd context for the next batch, unless they have grown beyond this size.
constexpr std::size_t kept_bytes_max = 4 * limits::mib;
constexpr int with_gzip_header = 16;
constexpr std::string_view java_mark("\x82SNAPPY\0", 8);

auto is_not(std::string_view compression) {
  return failure(std::errc::bad_message, "its bytes are not valid " + std::string(compression));
}
auto grows_beyond(std::size_t bytes_max) {
  const bool is_round = bytes_max % limits::mib == 0;
  return failure(std::errc::message_size, "it decompresses to more than " +
                                              (is_round ? std::to_string(bytes_max / limits::mib) + " MiB"
                                                        : std::to_string(bytes_max) + " bytes"));
}

// The result of one call to a streaming decompressor.
struct Advance {
  std::size_t read = 0;
  std::size_t written = 0;
  bool ends_frame = false;
  bool has_failed = false;
};

// Calls `advance(packed, out, room)` until all input is consumed, and returns the output, which is the front of
// `plain`. The input must end at a frame boundary.
template <typename Call>
Result<std::string_view> drain(std::string_view name, std::string_view packed, std::size_t bytes_max,
                               std::string& plain, Call advance) {
  std::size_t filled = 0;
  for (;;) {
    // The buffer may grow to one byte more than the limit, so that output beyond the limit is detected.
    if (filled == plain.size())
      plain.resize(std::min(bytes_max + 1, std::max(2 * filled, 4 * packed.size() + limits::kib)));
    const Advance done = advance(packed, plain.data() + filled, plain.size() - filled);
    if (done.has_failed) return is_not(name);
    packed.remove_prefix(done.read);
    filled += done.written;
    if (filled > bytes_max) return grows_beyond(bytes_max);
    if (done.ends_frame && packed.empty()) break;
    if (done.read == 0 && done.written == 0) return is_not(name);
  }
  return std::string_view(plain).substr(0, filled);
}

Result<std::string_view> undo_gzip(std::string_view packed, std::size_t bytes_max, std::string& plain) {
  z_stream zlib{};
  if (inflateInit2(&zlib, MAX_WBITS + with_gzip_header) != Z_OK) throw std::bad_alloc();
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ender(&zlib, inflateEnd);
  return drain("gzip", packed, bytes_max, plain, [&](std::string_view in, char* out, std::size_t room) {
    // The cast is safe because zlib only reads its input.
    zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    zlib.avail_in = static_cast<uInt>(in.size());
    zlib.next_out = reinterpret_cast<Bytef*>(out);
    zlib.avail_out = static_cast<uInt>(room);
    const int status = inflate(&zlib, Z_NO_FLUSH);
    const Advance done{in.size() - zlib.avail_in, room - zlib.avail_out, status == Z_STREAM_END,
                       status != Z_STREAM_END && status != Z_OK};
    if (done.ends_frame) inflateReset(&zlib);
    return done;
  });
}

Result<std::string_view> undo_lz4(std::string_view packed, std::size_t bytes_max, std::string& plain) {
  LZ4F_dctx* context = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) != 0) throw std::bad_alloc();
  const std::unique_ptr<LZ4F_dctx, LZ4F_errorCode_t (*)(LZ4F_dctx*)> ender(context,
                                                                           LZ4F_freeDecompressionContext);
  return drain("lz4", packed, bytes_max, plain, [&](std::string_view in, char* out, std::size_t room) {
    std::size_t read = in.size();
    const std::size_t status = LZ4F_decompress(context, out, &room, in.data(), &read, nullptr);
    return Advance{read, room, status == 0, LZ4F_isError(status) != 0};
  });
}

// An lz4 frame consists of a magic number, a descriptor that begins with flags, the checksum of the
// descriptor, and length-prefixed blocks (LZ4 Frame Format Description).
namespace lz4 {

constexpr std::string_view mark = "\x04\x22\x4d\x18";
constexpr unsigned dictionary = 0x01;
constexpr unsigned content_checksum = 0x04;
constexpr unsigned content_size = 0x08;
constexpr unsigned block_checksums = 0x10;
constexpr unsigned independent_blocks = 0x20;

bool has(std::string_view frame, unsigned flag) {
  return frame.size() > mark.size() && (static_cast<unsigned char>(frame[mark.size()]) & flag) != 0;
}

std::size_t descriptor_bytes(std::string_view frame) { return has(frame, content_size) ? 10 : 2; }

// Returns the length of the first frame, or 0 if that frame has no end mark or needs a dictionary.
std::size_t frame_bytes(std::string_view frame) {
  constexpr std::size_t word_bytes = 4;
  constexpr std::uint32_t length_bits = 0x7fff'ffff;
  if (has(frame, dictionary)) return 0;
  for (std::size_t at = mark.size() + descriptor_bytes(frame) + 1; at + word_bytes <= frame.size();) {
    const auto* word = std::as_bytes(std::span(frame)).data() + at;
    const std::uint32_t length = load_little_endian<std::uint32_t>(word) & length_bits;
    at += word_bytes + length;
    if (has(frame, length == 0 ? content_checksum : block_checksums)) at += word_bytes;
    if (length == 0) return at;
  }
  return 0;
}

}  // namespace lz4

Result<std::string_view> undo_zstd(std::string_view packed, std::size_t bytes_max, std::string& plain) {
  thread_local std::unique_ptr<ZSTD_DCtx, std::size_t (*)(ZSTD_DCtx*)> context(nullptr, ZSTD_freeDCtx);
  if (!context) context.reset(ZSTD_createDCtx());
  if (!context) throw std::bad_alloc();
  auto result =
      drain("zstd", packed, bytes_max, plain, [&](std::string_view in, char* out, std::size_t room) {
        ZSTD_inBuffer from{in.data(), in.size(), 0};
        ZSTD_outBuffer to{out, room, 0};
        const std::size_t status = ZSTD_decompressStream(context.get(), &to, &from);
        return Advance{from.pos, to.pos, status == 0, ZSTD_isError(status) != 0};
      });
  // After a failure the context is in the middle of a frame.
  if (!result || ZSTD_sizeof_DCtx(context.get()) > kept_bytes_max) context.reset();
  return result;
}

Result<void> append_snappy_block(std::string& plain, std::string_view block, std::size_t bytes_max) {
  std::size_t length = 0;
  // The declared length is untrusted, so memory is allocated only if the block could really expand that far.
  if (!snappy::GetUncompressedLength(block.data(), block.size(), &length) ||
      length > block.size() * growth_max(Compression::snappy)) {
    return is_not("snappy");
  }
  const std::size_t filled = plain.size();
  if (length > bytes_max - filled) return grows_beyond(bytes_max);
  plain.resize(filled + length);
  if (!snappy::RawUncompress(block.data(), block.size(), plain.data() + filled)) return is_not("snappy");
  return {};
}

// Java's stream format has a header (a magic number and two version numbers), followed by blocks that are
// each prefixed with a big-endian length.
Result<std::string_view> undo_snappy(std::string_view packed, std::size_t bytes_max, std::string& plain) {
  constexpr std::int64_t java_header_bytes = 16;
  plain.clear();
  if (!packed.starts_with(java_mark)) {
    if (auto done = append_snappy_block(plain, packed, bytes_max); !done)
      return std::unexpected(done.error());
    return plain;
  }
  FieldReader stream(packed);
  while (!stream.rest().empty()) {
    if (stream.rest().starts_with(java_mark)) {
      stream.bytes(java_header_bytes);
      continue;
    }
    const std::string_view block = stream.bytes(stream.fixed<std::int32_t>());
    if (auto done = append_snappy_block(plain, block, bytes_max); !done) return std::unexpected(done.error());
  }
  if (!stream.is_good()) return is_not("snappy");
  return plain;
}

Result<std::string_view> undo(Compression compression, std::string_view packed, std::size_t bytes_max,
                              std::string& plain) {
  switch (compression) {
    case Compression::gzip:
      return undo_gzip(packed, bytes_max, plain);
    case Compression::snappy:
      return undo_snappy(packed, bytes_max, plain);
    case Compression::lz4:
      return undo_lz4(packed, bytes_max, plain);
    case Compression::zstd:
      return undo_zstd(packed, bytes_max, plain);
    case Compression::none:
      break;
  }
  return failure(std::errc::bad_message, "its compression is unknown");
}

// The output buffers have the codecs' own bounds, so compressing fails only for lack of memory.
std::string as_gzip(std::string_view plain) {
  z_stream zlib{};
  if (deflateInit2(&zlib, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + with_gzip_header, MAX_MEM_LEVEL - 1,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    throw std::bad_alloc();
  const std::unique_ptr<z_stream, int (*)(z_stream*)> ender(&zlib, deflateEnd);
  std::string out(deflateBound(&zlib, plain.size()), '\0');
  zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
  zlib.avail_in = static_cast<uInt>(plain.size());
  zlib.next_out = reinterpret_cast<Bytef*>(out.data());
  zlib.avail_out = static_cast<uInt>(out.size());
  if (deflate(&zlib, Z_FINISH) != Z_STREAM_END) throw std::bad_alloc();
  return out.substr(0, zlib.total_out);
}

std::string as_snappy(std::string_view plain) {
  constexpr std::size_t block_bytes = 32 * limits::kib;
  constexpr std::int32_t java_version = 1;
  std::string out(java_mark);
  append_big_endian<std::int32_t>(out, java_version);
  append_big_endian<std::int32_t>(out, java_version);
  std::string block;
  for (std::size_t at = 0; at < plain.size(); at += block_bytes) {
    snappy::Compress(plain.data() + at, std::min(block_bytes, plain.size() - at), &block);
    append_big_endian<std::uint32_t>(out, static_cast<std::uint32_t>(block.size()));
    out += block;
  }
  return out;
}

std::string as_lz4(std::string_view plain) {
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.blockMode = LZ4F_blockIndependent;
  std::string out(LZ4F_compressFrameBound(plain.size(), &preferences), '\0');
  const std::size_t size =
      LZ4F_compressFrame(out.data(), out.size(), plain.data(), plain.size(), &preferences);
  if (LZ4F_isError(size) != 0) throw std::bad_alloc();
  return out.substr(0, size);
}

std::string as_zstd(std::string_view plain) {
  std::string out(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size =
      ZSTD_compress(out.data(), out.size(), plain.data(), plain.size(), ZSTD_CLEVEL_DEFAULT);
  if (ZSTD_isError(size) != 0) throw std::bad_alloc();
  return out.substr(0, size);
}

}  // namespace

std::string compress(Compression compression, std::string_view plain) {
  switch (compression) {
    case Compression::gzip:
      return as_gzip(plain);
    case Compression::snappy:
      return as_snappy(plain);
    case Compression::lz4:
      return as_lz4(plain);
    case Compression::zstd:
      return as_zstd(plain);
    case Compression::none:
      break;
  }
  return std::string(plain);
}

Result<std::string> decompress(Compression compression, std::string_view packed, std::size_t bytes_max) {
  std::string plain;
  const auto filled = undo(compression, packed, bytes_max, plain);
  if (!filled) return std::unexpected(filled.error());
  plain.resize(filled->size());
  return plain;
}

Result<std::size_t> visit_decompressed(Compression compression, std::string_view packed,
                                       std::size_t bytes_max,
                                       const std::function<Result<std::size_t>(std::string_view)>& visit) {
  thread_local std::string plain;
  auto result = undo(compression, packed, bytes_max, plain).and_then(visit);
  if (plain.capacity() > kept_bytes_max) std::string().swap(plain);
  return result;
}

std::size_t growth_max(Compression compression) {
  switch (compression) {
    // Two bits can encode 258 bytes.
    case Compression::gzip:
      return 1032;
    // Three bytes can encode 64 bytes.
    case Compression::snappy:
      return 22;
    // Each additional byte of a match length adds 255 bytes of output.
    case Compression::lz4:
      return 255;
    // A run-length block of four bytes can expand to 2 MiB.
    case Compression::zstd:
      return 512 * limits::kib;
    case Compression::none:
      break;
  }
  return 1;
}

Result<void> check_lz4_for_java(std::string_view packed) {
  const auto refusal = [](const std::string& what) {
    return failure(std::errc::bad_message, what + ", which Kafka's Java client cannot read");
  };
  if (!packed.starts_with(lz4::mark) || lz4::frame_bytes(packed) != packed.size())
    return refusal("its lz4 is not one frame without a dictionary");
  if (!lz4::has(packed, lz4::independent_blocks))
    return refusal("the blocks of its lz4 frame depend on each other");
  return {};
}

std::string with_mended_lz4_header(std::string_view frame) {
  std::string mended(frame);
  const std::size_t checksum_at = lz4::mark.size() + lz4::descriptor_bytes(frame);
  if (checksum_at < frame.size()) {
    const auto checksum = XXH32(frame.data() + lz4::mark.size(), lz4::descriptor_bytes(frame), 0);
    mended[checksum_at] = static_cast<char>(checksum >> 8);
  }
  return mended;
}

}  // namespace bellwether::records
