#include "api/syslog/records.hpp"

#include <array>
#include <utility>

#include "base/little_endian.hpp"

namespace bellwether::syslog {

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
