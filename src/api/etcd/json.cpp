#include "api/etcd/json.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cstdint>
#include <memory>

#include "base/assert.hpp"
#include "base/json_bounds.hpp"

namespace bellwether::etcd {
namespace {

namespace util = google::protobuf::util;

constexpr const char* types = "type.googleapis.com";

util::TypeResolver& resolver() {
  static const std::unique_ptr<util::TypeResolver> all(
      util::NewTypeResolverForDescriptorPool(types, google::protobuf::DescriptorPool::generated_pool()));
  return *all;
}

std::string url_of(std::string_view type) { return std::string(types).append("/").append(type); }

bool is_blank(char letter) { return letter == ' ' || letter == '\n' || letter == '\r' || letter == '\t'; }

// Returns the text without the escapes for the ends of lines.
std::string without_line_breaks(std::string_view json) {
  std::string text;
  for (std::size_t at = json.find('\\'); at != json.npos; at = json.find('\\')) {
    const std::string_view escape = json.substr(at, 2);
    text += json.substr(0, escape == "\\n" || escape == "\\r" ? at : at + escape.size());
    json.remove_prefix(at + escape.size());
  }
  return text.append(json);
}

// Returns where the JSON object or list ends that begins the text; its whole size if that is nowhere.
std::size_t end_of_first(std::string_view text) {
  std::size_t depth = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '"') {
      at = end_of_json_string(text, at);
      if (at == text.npos) break;
    } else if (letter == '{' || letter == '[') {
      ++depth;
    } else if (letter == '}' || letter == ']') {
      if (depth <= 1) return at + 1;
      --depth;
    }
  }
  return text.size();
}

}  // namespace

std::expected<std::string, Status> message_of(std::string_view json, std::string_view type) {
  if (std::ranges::all_of(json, is_blank)) return std::string();  // a message without fields
  util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::string message;
  const auto read = util::JsonToBinaryString(&resolver(), url_of(type), std::string(json), &message, options);
  if (read.ok()) return message;
  // Go's decoder of base64 passes over line breaks, which Python's encodebytes() makes. Protobuf's does not.
  const std::string joined = without_line_breaks(json);
  if (joined.size() < json.size()) return message_of(joined, type);
  return std::unexpected(Status{Code::invalid_argument, std::string(read.message())});
}

std::string json_of(const std::string& message, std::string_view type) {
  util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  const auto written = util::BinaryToJsonString(&resolver(), url_of(type), message, &json, options);
  BELLWETHER_ASSERT(written.ok());  // the message is of our own making
  return json;
}

// Some fields of a message, one behind the other, are a message of the same type.
std::string LongJson::next() {
  using google::protobuf::internal::WireFormatLite;
  const std::string_view rest = std::string_view(message_).substr(at_);
  google::protobuf::io::CodedInputStream fields(reinterpret_cast<const std::uint8_t*>(rest.data()),
                                                static_cast<int>(rest.size()));
  std::size_t size = 0;
  std::uint32_t last = 0;  // the tag of the last field of this piece
  std::uint32_t next = fields.ReadTag();
  while (size < rest.size() && size < piece_bytes_) {
    last = next;
    BELLWETHER_ASSERT(WireFormatLite::SkipField(&fields, last));
    size = static_cast<std::size_t>(fields.CurrentPosition());
    next = fields.ReadTag();
  }
  std::string json = json_of(std::string(rest.substr(0, size)), type_);
  json.pop_back();  // the object's end
  if (is_within_list_) {
    json.replace(0, json.find('[') + 1, ",");  // its begin, and the name of the list
  } else if (at_ > 0) {
    json.front() = ',';
  }
  is_within_list_ = size < rest.size() && next == last;
  if (is_within_list_) json.pop_back();  // the list's end
  at_ += size;
  if (at_ < message_.size()) return json;
  // To free a long message takes milliseconds, so the thread does it that writes the last piece.
  std::string().swap(message_);
  return std::move(json) + "}";
}

// Protobuf's parser bounds the depth by itself.
std::expected<std::vector<std::string>, Status> messages_of(std::string_view body, std::string_view type,
                                                            bool is_stream) {
  constexpr JsonBounds bounds{
      .values_max = 8 * 1024, .plain_bytes_max = 256 * 1024, .refuses_single_quotes = true};
  if (excess_of(body, bounds) != JsonExcess::none) return std::unexpected(Status(errors::too_large));
  std::vector<std::string> messages;
  for (const std::string_view text : is_stream ? split(body) : std::vector{body}) {
    auto message = message_of(text, type);
    if (!message) return std::unexpected(std::move(message.error()));
    messages.push_back(*std::move(message));
  }
  return messages;
}

// The parser needs about a microsecond for each value, however short. A long body is large work without a count.
Cost cost_of_reading_json(std::string_view body) {
  constexpr std::size_t counted_bytes_max = 64 * 1024;
  const auto begins_value = [](char letter) { return letter == ',' || letter == '{' || letter == '['; };
  const auto values = std::ranges::count_if(body.substr(0, counted_bytes_max), begins_value);
  return {.records = static_cast<std::uint64_t>(values), .bytes = body.size()};
}

std::vector<std::string_view> split(std::string_view body) {
  std::vector<std::string_view> messages;
  while (true) {
    while (!body.empty() && is_blank(body.front())) body.remove_prefix(1);
    if (body.empty()) return messages;
    const std::size_t end = end_of_first(body);
    messages.push_back(body.substr(0, end));
    body.remove_prefix(end);
  }
}

}  // namespace bellwether::etcd
