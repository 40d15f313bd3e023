// schema/json/decimal.hpp: a JSON number with its exact value. As doubles, neighbouring 64-bit bounds would
// be equal, and 0.3 would be no multiple of 0.1.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bellwether::schema::json {

class Decimal {
 public:
  // The largest double has 309 digits.
  static constexpr std::size_t digits_max = 400;
  static constexpr std::int64_t exponent_max = 1'000'000;

  // The text has JSON's syntax. Returns nullopt if the number exceeds one of the limits.
  static std::optional<Decimal> parse(std::string_view text);

  // Returns the one spelling that all equal numbers share. It is part of the canonical form, so it must never
  // change.
  std::string text() const;

  bool is_integer() const { return exponent_ >= 0; }
  int sign() const { return digits_.empty() ? 0 : is_negative_ ? -1 : 1; }
  Decimal negated() const;
  // Returns nullopt if the result would have more than 18 digits.
  std::optional<std::int64_t> floor() const;
  // The divisor is positive. If it has more than 18 significant digits, only zero and the divisor itself are
  // recognized.
  bool is_multiple_of(const Decimal& divisor) const;

  bool operator==(const Decimal&) const = default;
  std::strong_ordering operator<=>(const Decimal& other) const;

 private:
  // Returns the position of the decimal point, counted from the front of the digits.
  std::int64_t point() const { return static_cast<std::int64_t>(digits_.size()) + exponent_; }

  // The value is digits × 10^exponent. The digits have no zero at either end, so zero has none at all.
  bool is_negative_ = false;
  std::string digits_;
  std::int64_t exponent_ = 0;
};

}  // namespace bellwether::schema::json
