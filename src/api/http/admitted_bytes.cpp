#include "api/http/admitted_bytes.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <variant>

#include "api/http/limits.hpp"
#include "protocol/limits.hpp"

namespace bellwether::http {

std::size_t decompressed_estimate(const Request& request, std::size_t body_bytes) {
  constexpr std::size_t usual_ratio = 8;
  const std::size_t ratio = request.header("content-encoding").empty() ? 1 : usual_ratio;
  return std::min(body_bytes * ratio, limits::body_bytes_max);
}

std::size_t bytes_to_admit(const Routes& routes, const Request& head, bool is_of_front_end,
                           bool has_own_admission) {
  constexpr std::size_t admitted_from_bytes = 16 * bellwether::limits::kib;
  // A chunked body does not announce its length.
  std::size_t bytes = bellwether::limits::mib;
  const std::string_view length = head.header("content-length");
  std::from_chars(length.data(), length.data() + length.size(), bytes);
  bytes = decompressed_estimate(head, bytes);
  if (bytes < admitted_from_bytes) return 0;
  if (has_own_admission) return bytes;
  // Renewals may come in chunks, and must not wait behind large values.
  if (is_of_front_end) return length.empty() ? 0 : bytes;
  const auto resolved = routes.resolve(head);
  const auto* route = std::get_if<const Route*>(&resolved);
  const bool appends = route != nullptr && (*route)->right == access::Right::append;
  return appends ? bytes : 0;
}

}  // namespace bellwether::http
