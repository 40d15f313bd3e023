// api/consul/filter.hpp: the parameter `filter`, an expression that leaves items out of a list (docs/services.md, "Filters").
// Source:  https://developer.hashicorp.com/consul/api-docs/features/filtering
// Errors:  400 for what is no expression or names no field, 501 for regular expressions.
// Threads: a value that never changes.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <variant>

#include "api/http/response.hpp"

namespace bellwether::consul {

class Filter {
 public:
  static constexpr std::size_t bytes_max = 8 * 1024;
  // A filter has at most so many parentheses and `not` within each other.
  static constexpr std::size_t depth_max = 32;

  struct Expression;

  // This filter keeps everything.
  Filter() = default;
  // `sample` is the JSON of an item with all fields, and with one item in each of its lists of objects.
  static std::variant<Filter, http::Response> read(std::string_view text, const std::string& sample);

  bool keeps_all() const { return expression_ == nullptr; }
  bool keeps(const std::string& json) const;

 private:
  std::shared_ptr<const Expression> expression_;
};

}  // namespace bellwether::consul
