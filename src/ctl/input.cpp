#include "ctl/input.hpp"

#include <cerrno>
#include <fstream>
#include <iostream>
#include <iterator>
#include <system_error>

namespace bellwether::ctl {

Result<std::string> read_input(const std::string& path) {
  if (path.empty()) return std::string(std::istreambuf_iterator<char>(std::cin), {});
  std::ifstream file(path, std::ios::binary);
  if (file) file.peek();  // a directory can be opened, but not read
  if (!file.is_open() || file.bad())
    return failure(std::errc::io_error, path + " cannot be read: " + std::generic_category().message(errno));
  return std::string(std::istreambuf_iterator<char>(file), {});
}

}  // namespace bellwether::ctl
