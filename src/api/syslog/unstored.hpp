// api/syslog/unstored.hpp: syslog that has arrived and is not stored, and the errors after which it never will be.
#pragma once

#include <cstdint>
#include <string>

#include "protocol/error_code.hpp"

namespace bellwether::syslog {

// Returns true if a retry of the append would be refused again.
inline bool is_final(ErrorCode code) {
  return code == ErrorCode::bad_packet || code == ErrorCode::too_large || code == ErrorCode::refused ||
         code == ErrorCode::removed;
}

struct Unstored {
  // The number includes the records of an append in flight, which the cluster may still store.
  std::uint64_t records = 0;
  // With TLS the number is only an estimate.
  std::uint64_t unread_bytes = 0;
  // The text is empty unless the last append has failed.
  std::string last_error = {};

  bool is_empty() const { return records == 0 && unread_bytes == 0; }
  void add(const Unstored& other) {
    records += other.records;
    unread_bytes += other.unread_bytes;
    if (!other.last_error.empty()) last_error = other.last_error;
  }
  std::string text() const {
    return "up to " + std::to_string(records) + " received records and about " +
           std::to_string(unread_bytes) + " unread bytes";
  }
};

}  // namespace bellwether::syslog
