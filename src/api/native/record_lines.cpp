#include "api/native/record_lines.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "json_input/message_line.hpp"
#include "protocol/limits.hpp"
#include "records/builder.hpp"
#include "records/key_hash.hpp"

namespace bellwether::http {
namespace {

// A parsed line takes many times its size if it consists of small values.
constexpr std::size_t record_headers_max = 1'000;

}  // namespace

std::optional<Refusal> read_record_lines(std::string_view body, std::uint64_t now_ms, AppendRequest& append) {
  const bool has_partition = append.to.part.has_value();
  records::BatchBuilder batch;
  for (std::size_t number = 1; !body.empty(); ++number) {
    const std::string_view text = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(text.size() + 1, body.size()));
    if (text.find_first_not_of(" \t\r") == std::string_view::npos) continue;
    json_input::MessageLine line;
    const auto read =
        json_input::parse_line(text, record_headers_max).and_then([&](const json_input::InputJson& object) {
          return line.read(object, static_cast<std::int64_t>(now_ms));
        });
    if (!read) {
      return refuse(400, ErrorCode::bad_packet, "line " + std::to_string(number) + ": " + read.error().what,
                    R"(send lines such as {"key":"a","headers":[{"name":"b","value":"c"}],"message":"d"})");
    }
    Destination to{.part = line.partition()};
    if (const auto key = line.message().key; key && !to.part) to.hash = records::hash_of_key(*key);
    if (!has_partition && batch.count() == 0) append.to = {append.to.log, to.part, to.hash};
    if (!has_partition && (to.part != append.to.part || to.hash != append.to.hash)) {
      return refuse(400, ErrorCode::bad_packet,
                    "line " + std::to_string(number) + " has another partition or key than the first one",
                    "a request is stored in one partition: send several requests, or add ?partition=N");
    }
    batch.add(line.message());
  }
  if (batch.count() == 0) return refuse(400, ErrorCode::bad_packet, "there is no line in the body");
  if (batch.bytes() > bellwether::limits::client_body_bytes_max)
    return refuse(413, ErrorCode::too_large, "the messages are over 8 MiB",
                  "split them into several requests");
  append.count = batch.count();
  append.messages = std::move(batch).finish();
  append.is_record_batch = true;
  return std::nullopt;
}

}  // namespace bellwether::http
