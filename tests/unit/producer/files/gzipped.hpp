// Compresses the files of the tests.
#pragma once

#include <zlib.h>

#include <string>

namespace bellwether::producer::files {

inline std::string gzipped(std::string text) {
  // A small window and little memory keep thousands of histories quick. 16 selects the gzip format.
  constexpr int window_bits = 10 + 16;
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, window_bits, 1, Z_DEFAULT_STRATEGY);
  std::string compressed(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(compressed.data());
  stream.avail_out = static_cast<uInt>(compressed.size());
  deflate(&stream, Z_FINISH);
  compressed.resize(stream.total_out);
  deflateEnd(&stream);
  return compressed;
}

}  // namespace bellwether::producer::files
