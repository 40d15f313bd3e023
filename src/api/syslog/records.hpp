// api/syslog/records.hpp: messages on their way to become one append.
// Threads: none, values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/packets.hpp"

namespace bellwether::syslog {

// Returns the record without its final LF, CR LF or NUL.
std::string_view without_line_break(std::string_view record);

class Records {
 public:
  // Returns the number of bytes that add() appends.
  static std::size_t bytes_for(std::string_view record) { return sizeof(std::uint32_t) + record.size(); }

  void add(std::string_view record);
  std::uint32_t count() const { return count_; }
  std::string_view bytes() const { return messages_; }  // each a u32, little-endian, and its bytes
  AppendRequest take();                                 // empty afterwards

 private:
  std::uint32_t count_ = 0;
  std::string messages_;
};

}  // namespace bellwether::syslog
