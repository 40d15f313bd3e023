#include "api/http/gzip.hpp"

#include <zlib.h>

#include <algorithm>
#include <array>

#include "base/assert.hpp"

namespace bellwether::http {
namespace {

// Text of logs becomes a fifth of it, at 100 MB/s and more. With a window of 8 KiB a stream that follows for days keeps
// 48 KiB, not 256, and loses little.
constexpr int level = 1;
constexpr int window_bits = 13;
constexpr int memory_level = 5;
constexpr int as_gzip = 16;  // added to the window's bits
constexpr std::size_t piece_bytes = 16 * 1024;
constexpr std::size_t step_bytes = 256 * 1024;
constexpr int members_a_step = 64;  // they may be empty: a step for each of 400,000 would cost seconds

Bytef* input_of(std::string_view bytes) {  // zlib does not write there
  return reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
}

}  // namespace

// ---- there

struct Compressor::Stream {
  Stream() {
    const int status =
        deflateInit2(&zlib, level, Z_DEFLATED, window_bits + as_gzip, memory_level, Z_DEFAULT_STRATEGY);
    BELLWETHER_ASSERT(status == Z_OK);
  }
  ~Stream() { deflateEnd(&zlib); }

  std::string run(std::string_view bytes, int flush) {
    std::string out;
    std::array<char, piece_bytes> piece;
    zlib.next_in = input_of(bytes);
    zlib.avail_in = static_cast<uInt>(bytes.size());
    do {
      zlib.next_out = reinterpret_cast<Bytef*>(piece.data());
      zlib.avail_out = piece.size();
      deflate(&zlib, flush);
      out.append(piece.data(), piece.size() - zlib.avail_out);
    } while (zlib.avail_out == 0);
    return out;
  }

  z_stream zlib{};
};

Compressor::Compressor() : stream_(std::make_unique<Stream>()) {}
Compressor::~Compressor() = default;

std::string Compressor::add(std::string_view bytes) { return stream_->run(bytes, Z_NO_FLUSH); }
std::string Compressor::flush() { return stream_->run({}, Z_SYNC_FLUSH); }
std::string Compressor::finish() { return stream_->run({}, Z_FINISH); }

std::string compress(std::string_view bytes) {
  Compressor compressor;
  std::string out = compressor.add(bytes);
  return out + compressor.finish();
}

// ---- and back

struct Decompressor::Stream {
  explicit Stream(std::string_view bytes) {
    zlib.next_in = input_of(bytes);
    zlib.avail_in = static_cast<uInt>(bytes.size());
    const int status = inflateInit2(&zlib, MAX_WBITS + as_gzip);
    BELLWETHER_ASSERT(status == Z_OK);
  }
  ~Stream() { inflateEnd(&zlib); }

  z_stream zlib{};
};

Decompressor::Decompressor(std::string_view bytes, std::size_t plain_bytes_max)
    : stream_(std::make_unique<Stream>(bytes)), plain_bytes_max_(plain_bytes_max) {}
Decompressor::~Decompressor() = default;

Decompressor::Step Decompressor::step(std::string& plain) {
  auto& zlib = stream_->zlib;
  const std::size_t before = plain.size();
  // One byte more than there may be: whether it comes tells the two apart.
  const std::size_t room = std::min(step_bytes, plain_bytes_max_ + 1 - before);
  plain.resize(before + room);
  zlib.next_out = reinterpret_cast<Bytef*>(plain.data() + before);
  zlib.avail_out = static_cast<uInt>(room);
  int status = inflate(&zlib, Z_NO_FLUSH);
  const auto has_next = [&] { return status == Z_STREAM_END && zlib.avail_in > 0 && zlib.avail_out > 0; };
  for (int members = 1; members < members_a_step && has_next(); ++members) {
    inflateReset(&zlib);
    status = inflate(&zlib, Z_NO_FLUSH);
  }
  plain.resize(before + room - zlib.avail_out);
  if (plain.size() > plain_bytes_max_) return Step::too_large;
  if (status == Z_STREAM_END) {
    if (zlib.avail_in == 0) return Step::done;
    return inflateReset(&zlib) == Z_OK ? Step::goes_on : Step::no_gzip;  // another member follows
  }
  const bool needs_more = zlib.avail_in == 0 && zlib.avail_out > 0;  // of what does not come
  return status == Z_OK && !needs_more ? Step::goes_on : Step::no_gzip;
}

}  // namespace bellwether::http
