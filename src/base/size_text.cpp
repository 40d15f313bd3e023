#include "base/size_text.hpp"

#include <array>
#include <cstdio>

namespace bellwether {

std::string with_unit(double value, const char* unit) {
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), value < 10 ? "%.1f %s" : "%.0f %s", value, unit);
  return text.data();
}

std::string size_in_words(std::uint64_t bytes) {
  constexpr std::array<const char*, 5> units = {"bytes", "KiB", "MiB", "GiB", "TiB"};
  if (bytes < 1024) return std::to_string(bytes) + " bytes";
  double value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < units.size(); ++unit) value /= 1024;
  return with_unit(value, units.at(unit));
}

std::string duration_in_words(std::uint64_t ms) {
  const double seconds = static_cast<double>(ms) / 1000;
  if (seconds < 120) return with_unit(seconds, "s");
  if (seconds < 120 * 60) return with_unit(seconds / 60, "min");
  if (seconds < 48 * 3600) return with_unit(seconds / 3600, "h");
  return with_unit(seconds / 86400, "days");
}

}  // namespace bellwether
