#include "api/etcd/keys.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>
#include <kv.pb.h>

#include <algorithm>

namespace bellwether::etcd {
namespace {

constexpr std::string_view first_key_of_clients = "\1";

}  // namespace

KeyRange no_keys() { return {std::string(first_key_of_clients), std::string(first_key_of_clients)}; }

KeyRange range_of(std::string_view key, std::string_view end) {
  if (end.empty()) return is_own_key(key) ? no_keys() : one_key(key);
  KeyRange range{std::string(std::max(key, first_key_of_clients)), std::string(end)};
  const bool is_open = end == std::string_view("\0", 1);
  if (is_open) range.end.clear();
  return range;
}

void fill(mvccpb::KeyValue& message, const KeyRecord& record, bool has_value) {
  message.set_key(record.key);
  message.set_mod_revision(static_cast<std::int64_t>(record.modified));
  if (record.is_deleted()) return;
  message.set_create_revision(static_cast<std::int64_t>(record.created));
  message.set_version(static_cast<std::int64_t>(record.version));
  message.set_lease(static_cast<std::int64_t>(record.lease));
  if (has_value) message.set_value(record.value);
}

void append_field(std::string& message, int field, const google::protobuf::MessageLite& value) {
  using Wire = google::protobuf::internal::WireFormatLite;
  using Coded = google::protobuf::io::CodedOutputStream;
  const std::uint32_t tag = Wire::MakeTag(field, Wire::WIRETYPE_LENGTH_DELIMITED);
  const std::size_t size = value.ByteSizeLong();
  const std::size_t begin = message.size();
  message.resize(begin + Coded::VarintSize32(tag) + Coded::VarintSize64(size) + size);
  auto* at = reinterpret_cast<std::uint8_t*>(message.data() + begin);
  at = Coded::WriteTagToArray(tag, at);
  value.SerializeWithCachedSizesToArray(Coded::WriteVarint64ToArray(size, at));
}

}  // namespace bellwether::etcd
