// api/dashboard/files.hpp: the dashboard, a page that a browser gets at /: the files of src/api/dashboard/page, embedded in the
// program when it is built.
// Threads: no state.
#pragma once

#include <span>
#include <string_view>

namespace bellwether::dashboard {

struct File {
  std::string_view path;  // that it is asked for by: / is the page itself
  std::string_view type;
  std::string_view text;
};

std::span<const File> files();
const File* find(std::string_view path);  // null: there is no such file

}  // namespace bellwether::dashboard
