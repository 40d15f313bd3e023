// api/etcd/json.hpp: messages between protobuf's bytes and JSON, as etcd's gateway writes them: the names of the fields as they are
// declared, 64-bit numbers as strings, bytes as base64, and nothing for a field that is zero or empty.
// Source:  https://protobuf.dev/programming-guides/json/
// Threads: no state.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/etcd/errors.hpp"
#include "base/cost.hpp"

namespace bellwether::etcd {

// `type` is the full name of the message. Errors: the text is no JSON of such a message. Unknown fields are passed over.
std::expected<std::string, Status> message_of(std::string_view json, std::string_view type);
std::string json_of(const std::string& message, std::string_view type);

// The same for a long message, which is written piece by piece, so that no more than a piece of its text is in memory.
class LongJson {
 public:
  // A piece ends behind the first field with which it has so many bytes of the message.
  LongJson(std::string message, std::string_view type, std::size_t piece_bytes)
      : message_(std::move(message)), type_(type), piece_bytes_(piece_bytes) {}
  std::string next();
  bool has_begun() const { return at_ > 0; }
  bool is_over() const { return message_.empty(); }

 private:
  std::string message_;
  const std::string type_;
  const std::size_t piece_bytes_;
  std::size_t at_ = 0;           // where the next piece begins
  bool is_within_list_ = false;  // the next piece goes on with the list in which the last one has ended
};

// Returns the messages in the body of a request. Only that of a stream may have several. Errors: as message_of(), and a body
// with more values than any request within etcd's limits has.
std::expected<std::vector<std::string>, Status> messages_of(std::string_view body, std::string_view type,
                                                            bool is_stream);
Cost cost_of_reading_json(std::string_view body);

// The body of a request can have several messages, one behind another. Returns the text of each; the last one may be no JSON.
std::vector<std::string_view> split(std::string_view body);

}  // namespace bellwether::etcd
