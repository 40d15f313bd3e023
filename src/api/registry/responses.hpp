// api/registry/responses.hpp: writes the JSON of the responses, and the errors that several calls share.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "protocol/packets.hpp"

namespace bellwether::registry {

struct ShownSchema {
  SchemaText stored = {};
  // This replaces the stored text in the response.
  std::optional<std::string> formatted = {};
  // An import is told why its text cannot be parsed.
  std::string parse_error = {};

  std::string_view text() const { return formatted ? *formatted : stored.text; }
};

std::string json_of_string(std::string_view text);
std::string json_of_numbers(std::span<const std::uint32_t> numbers);
std::string json_of_schema(const ShownSchema& schema);
std::string json_of_version(std::string_view subject, const Version& version, const ShownSchema& schema);
// Confluent's API has two names for the level.
std::string json_of_config(const Config& config, std::string_view level_field);
std::string json_of_mode(Mode mode);
std::string json_of_rejection(const Rejection& rejection);

std::string describe_version(std::string_view subject, VersionNumber at);
std::unexpected<Rejection> no_such_subject(std::string_view subject);
std::unexpected<Rejection> no_such_version(std::string_view subject, VersionNumber at);
std::unexpected<Rejection> no_such_id(std::string_view id);
std::unexpected<Rejection> no_such_guid(std::string_view guid);
// Translates an error of the node, with its hint.
std::unexpected<Rejection> reject_as(Code code, const ErrorAnswer& error);

// Builds one page of a JSON list.
class Listing {
 public:
  Listing(std::size_t offset, std::size_t limit) : skipped_(offset), wanted_(limit) {}

  // Calls `write` for the item's JSON unless the item is outside of the page. Returns false if no more are wanted.
  template <typename Write>
  bool add(const Write& write) {
    if (skipped_ > 0) {
      --skipped_;
      return true;
    }
    return wants_more() && append(write());
  }
  // Returns an error if the page is longer than `list_bytes_max`.
  Checked<std::string> take();

 private:
  bool wants_more() const;
  bool append(std::string_view item);

  std::size_t skipped_;
  std::size_t wanted_;
  std::string text_ = "[";
};

}  // namespace bellwether::registry
