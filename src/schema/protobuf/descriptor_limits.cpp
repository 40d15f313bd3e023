#include "schema/protobuf/descriptor_limits.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schema/limits.hpp"
#include "schema/protobuf/elements.hpp"
#include "schema/protobuf/size_limits.hpp"

namespace bellwether::schema::protobuf {
namespace {

using Excess = std::optional<std::string>;
// A range has its first and its last number.
using NumberRanges = std::vector<std::pair<std::int64_t, std::int64_t>>;

std::string more_than(std::size_t limit, std::string_view unit) {
  return "more than " + std::to_string(limit) + " " + std::string(unit);
}

std::size_t components_of(std::string_view name) {
  return name.empty() ? 0 : 1 + static_cast<std::size_t>(std::count(name.begin(), name.end(), '.'));
}

Excess excess_of_name(std::string_view name) {
  if (name.starts_with('.')) name.remove_prefix(1);
  if (name.size() > limits::protobuf_name_bytes_max) {
    return "a name has " + more_than(limits::protobuf_name_bytes_max, "bytes");
  }
  if (components_of(name) > limits::protobuf_depth_max) {
    return "a name has " + more_than(limits::protobuf_depth_max, "components");
  }
  return std::nullopt;
}

// libprotobuf would write an error for each pair of overlapping ranges.
Excess excess_of_ranges(NumberRanges ranges) {
  if (ranges.size() > limits::protobuf_ranges_max) {
    return "the type has " + more_than(limits::protobuf_ranges_max, "ranges");
  }
  std::sort(ranges.begin(), ranges.end());
  for (std::size_t at = 0; at < ranges.size(); ++at) {
    const auto [first, last] = ranges[at];
    const char* fault = last < first                               ? " ends before it begins"
                        : at > 0 && first <= ranges[at - 1].second ? " overlaps another"
                                                                   : nullptr;
    if (fault) return "the range " + std::to_string(first) + " to " + std::to_string(last) + fault;
  }
  return std::nullopt;
}

class DescriptorCheck {
 public:
  explicit DescriptorCheck(SchemaTotals& totals) : totals_(totals) {}

  Excess check(const auto& element, const std::string& scope) {
    ++totals_.declarations;
    if (Excess excess = check_name(element, scope)) return excess;
    if (Excess excess = check_content(element, scope)) return excess;
    return totals_.excess();
  }

 private:
  Excess check_name(const auto& element, const std::string& scope) {
    const std::size_t bytes = scope.size() + (scope.empty() ? 0 : 1) + element.name().size();
    totals_.name_bytes += bytes;
    if (bytes <= limits::protobuf_name_bytes_max) return std::nullopt;
    return "the full name has " + more_than(limits::protobuf_name_bytes_max, "bytes");
  }
  static Excess check_name(const pb::DescriptorProto::ExtensionRange&, const std::string&) {
    return std::nullopt;
  }
  static Excess check_name(const pb::FileDescriptorProto& file, const std::string&) {
    return excess_of_name(file.package());
  }

  Excess check_content(const pb::FileDescriptorProto& file, const std::string&) {
    package_components_ = components_of(file.package());
    totals_.declarations += static_cast<std::size_t>(file.dependency_size());
    if (std::max(file.public_dependency_size(), file.weak_dependency_size()) > file.dependency_size()) {
      return "there are more public or weak imports than imports";
    }
    for (const std::string& path : file.dependency()) {
      if (path.size() > limits::protobuf_name_bytes_max) {
        return "the path of an import has " + more_than(limits::protobuf_name_bytes_max, "bytes");
      }
    }
    return std::nullopt;
  }

  Excess check_content(const pb::DescriptorProto& message, const std::string& scope) {
    ++totals_.messages;
    totals_.declarations +=
        static_cast<std::size_t>(message.reserved_range_size() + message.reserved_name_size());
    if (components_of(scope) >= package_components_ + limits::protobuf_depth_max) {
      return "messages are nested deeper than " + std::to_string(limits::protobuf_depth_max) + " levels";
    }
    NumberRanges ranges;
    for (const auto& range : message.reserved_range()) {
      ranges.emplace_back(range.start(), std::int64_t{range.end()} - 1);
    }
    for (const auto& range : message.extension_range()) {
      ranges.emplace_back(range.start(), std::int64_t{range.end()} - 1);
    }
    return excess_of_ranges(std::move(ranges));
  }

  Excess check_content(const pb::EnumDescriptorProto& type, const std::string&) {
    totals_.declarations += static_cast<std::size_t>(type.reserved_range_size() + type.reserved_name_size());
    NumberRanges ranges;
    for (const auto& range : type.reserved_range()) ranges.emplace_back(range.start(), range.end());
    return excess_of_ranges(std::move(ranges));
  }

  static Excess check_content(const pb::FieldDescriptorProto& field, const std::string&) {
    const Excess excess = excess_of_name(field.type_name());
    return excess ? excess : excess_of_name(field.extendee());
  }
  static Excess check_content(const pb::MethodDescriptorProto& method, const std::string&) {
    const Excess excess = excess_of_name(method.input_type());
    return excess ? excess : excess_of_name(method.output_type());
  }
  static Excess check_content(const pb::Message&, const std::string&) { return std::nullopt; }

  SchemaTotals& totals_;
  std::size_t package_components_ = 0;
};

}  // namespace

std::optional<std::string> SchemaTotals::excess() const {
  const char* whole = "the schema and its references have ";
  if (messages > limits::protobuf_messages_max) {
    return whole + more_than(limits::protobuf_messages_max, "messages");
  }
  if (declarations > declarations_max) return whole + more_than(declarations_max, "declarations");
  if (name_bytes > all_names_bytes_max) {
    return whole + more_than(all_names_bytes_max, "bytes of full names");
  }
  return std::nullopt;
}

Result<void> check_descriptor_limits(pb::FileDescriptorProto& file, SchemaTotals& totals) {
  DescriptorCheck checker(totals);
  Result<void> result;
  for_each_element(file, [&](const auto& element, const std::string& scope) {
    if (const Excess excess = checker.check(element, scope)) {
      result = invalid(place_of(element, scope) + ": " + *excess);
    }
    return result.has_value();
  });
  return result;
}

}  // namespace bellwether::schema::protobuf
