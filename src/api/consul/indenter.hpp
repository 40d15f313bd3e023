// api/consul/indenter.hpp: lays out JSON for `?pretty`, with four blanks a level and a line break at its end.
// Threads: one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace bellwether::consul {

class Indenter {
 public:
  // Takes the next part of JSON that has no blanks outside of its strings. The part may end anywhere within a list or an object.
  std::string indented(std::string_view json);

 private:
  void lay_out(char letter, std::string& text);

  std::size_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  // An empty list or object stays in one line, so the line break waits for the next letter.
  bool has_just_opened_ = false;
};

}  // namespace bellwether::consul
