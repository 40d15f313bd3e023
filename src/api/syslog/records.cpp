#include "api/syslog/records.hpp"

#include <array>
#include <utility>

#include "base/little_endian.hpp"

namespace bellwether::syslog {

std::string_view without_line_break(std::string_view record) {
  if (record.ends_with('\n') || record.ends_with('\0')) record.remove_suffix(1);
  if (record.ends_with('\r')) record.remove_suffix(1);
  return record;
}

void Records::add(std::string_view record) {
  std::array<std::byte, sizeof(std::uint32_t)> length{};
  store_little_endian(length.data(), static_cast<std::uint32_t>(record.size()));
  messages_.append(reinterpret_cast<const char*>(length.data()), length.size());
  messages_ += record;
  ++count_;
}

AppendRequest Records::take() {
  AppendRequest request;
  request.count = std::exchange(count_, 0);
  request.messages = Bytes::of(std::exchange(messages_, {}));
  return request;
}

}  // namespace bellwether::syslog
