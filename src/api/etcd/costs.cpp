#include "api/etcd/costs.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace bellwether::etcd {
namespace {

bool has_few_fields(std::string_view message) {
  using Wire = google::protobuf::internal::WireFormatLite;
  constexpr int fields_max = 16;
  google::protobuf::io::CodedInputStream fields(reinterpret_cast<const std::uint8_t*>(message.data()),
                                                static_cast<int>(message.size()));
  for (int count = 0; count < fields_max; ++count) {
    const std::uint32_t tag = fields.ReadTag();
    if (tag == 0) return true;
    if (Wire::GetTagWireType(tag) == Wire::WIRETYPE_START_GROUP || !Wire::SkipField(&fields, tag)) break;
  }
  return false;
}

}  // namespace

Cost cost_of_showing(const Outcome& outcome) {
  Cost cost;
  for (const ToldRecord& told : outcome.records) {
    cost += cost_of_showing(*told.record);
    if (is_counted_out(cost)) break;
  }
  return cost;
}

// The parser only copies the large value of a put.
Cost cost_of_parsing(std::string_view message, bool is_flat) {
  constexpr std::size_t short_bytes_max = 1024;
  if (is_flat && message.size() > short_bytes_max && has_few_fields(message)) return copying(message.size());
  return {.bytes = message.size()};
}

}  // namespace bellwether::etcd
