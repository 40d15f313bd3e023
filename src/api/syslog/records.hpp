// api/syslog/records.hpp: messages on their way to become one append.
// Threads: none, values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/packets.hpp"

namespace bellwether::syslog {

class Records {
 public:
  void add(std::string_view record);
  std::uint32_t count() const { return count_; }
  std::string_view bytes() const { return messages_; }  // each a u32, little-endian, and its bytes
  AppendRequest take();                                 // empty afterwards

 private:
  std::uint32_t count_ = 0;
  std::string messages_;
};

}  // namespace bellwether::syslog
