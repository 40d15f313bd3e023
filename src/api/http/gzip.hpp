// api/http/gzip.hpp: bytes as gzip and back, piece by piece.
// Source:  RFC 1952, by zlib.
// Errors:  bytes that are no gzip, or more than one may become.
// Threads: one for each object.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace bellwether::http {

class Compressor {
 public:
  Compressor();
  ~Compressor();
  Compressor(const Compressor&) = delete;
  Compressor& operator=(const Compressor&) = delete;

  std::string add(std::string_view bytes);  // as much as there is; the rest comes later
  std::string flush();                      // all that was added can be read from what has come out
  std::string finish();                     // nothing may be added any more

 private:
  struct Stream;
  std::unique_ptr<Stream> stream_;
};

std::string compress(std::string_view bytes);

class Decompressor {
 public:
  enum class Step { goes_on, done, too_large, no_gzip };

  Decompressor(std::string_view bytes, std::size_t plain_bytes_max);  // the bytes outlive it
  ~Decompressor();
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  Step step(std::string& plain);  // some 256 KiB more of it

 private:
  struct Stream;
  std::unique_ptr<Stream> stream_;
  std::size_t plain_bytes_max_;
};

}  // namespace bellwether::http
