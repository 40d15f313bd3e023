#include "base/file_text.hpp"

#include <iconv.h>

#include <cstdint>
#include <cstring>

#include "base/utf8.hpp"

namespace bellwether {
namespace {

// iconv takes the byte order from the mark, and drops the mark.
bool convert_to_utf8(std::string& bytes, const char* encoding, std::string& text) {
  iconv_t converter = ::iconv_open("UTF-8", encoding);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) return false;
  // Two bytes of UTF-16 become at most three.
  text.resize(bytes.size() / 2 * 3);
  char* input = bytes.data();
  char* output = text.data();
  std::size_t input_left = bytes.size();
  std::size_t output_left = text.size();
  ::iconv(converter, &input, &input_left, &output, &output_left);
  ::iconv_close(converter);
  text.resize(text.size() - output_left);
  return input_left == 0;
}

}  // namespace

Result<std::string> text_of_file(std::string bytes) {
  const WideMark* mark = wide_mark_of(bytes);
  if (mark == nullptr) {
    bytes.erase(0, bytes.size() - without_utf8_mark(bytes).size());
    return bytes;
  }
  std::string text;
  const bool is_converted = convert_to_utf8(bytes, mark->encoding, text);
  ::explicit_bzero(bytes.data(), bytes.size());
  if (is_converted) return text;
  ::explicit_bzero(text.data(), text.size());
  return failure(std::errc::invalid_argument, std::string("begins as ") + mark->encoding +
                                                  ", but cannot be read as such: save it as UTF-8");
}

}  // namespace bellwether
