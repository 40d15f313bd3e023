#include "ctl/output.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "base/hex.hpp"

namespace bellwether::ctl {

namespace {

bool is_stdout_json = false;

}  // namespace

std::string with_controls_escaped(std::string_view json) {
  std::string escaped;
  for (const char byte : json) {
    const bool is_c1 = (byte & 0xe0) == 0x80 && escaped.ends_with('\xc2');
    if (is_c1) escaped.pop_back();
    if (is_c1 || byte == '\x7f') {
      escaped += "\\u" + hex_of(static_cast<unsigned char>(byte), 4);
    } else {
      escaped += byte;
    }
  }
  return escaped;
}

void treat_stdout_as_json() { is_stdout_json = true; }

Written write_to_stdout(std::string_view text) {
  std::string escaped;
  if (is_stdout_json &&
      (text.find('\xc2') != std::string_view::npos || text.find('\x7f') != std::string_view::npos))
    text = escaped = with_controls_escaped(text);
  while (!text.empty()) {
    const ssize_t written = ::write(STDOUT_FILENO, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno == EPIPE ? Written::reader_gone : Written::failed;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return Written::all;
}

bool stdout_has_colour() {
  const char* no_colour = std::getenv("NO_COLOR");
  const bool is_wanted = no_colour == nullptr || *no_colour == '\0';
  return is_wanted && ::isatty(STDOUT_FILENO) == 1;
}

}  // namespace bellwether::ctl
