// api/etcd/keys.hpp: keys, ranges and records between etcd's messages and the store.
// Threads: no state.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "api/etcd/errors.hpp"
#include "protocol/key_range.hpp"
#include "protocol/key_record.hpp"

namespace google::protobuf {
class MessageLite;
}  // namespace google::protobuf
namespace mvccpb {
class KeyValue;
}  // namespace mvccpb

namespace bellwether::etcd {

constexpr std::size_t key_bytes_max = 8 * 1024;
constexpr std::size_t request_bytes_max = 1536 * 1024;
constexpr std::size_t answer_bytes_max = 64 * 1024 * 1024;

// A range without any key.
KeyRange no_keys();
// An empty `end` means one key, and a single zero byte all keys from `key` on. The cluster's own keys are in no range: whoever
// names one finds nothing.
KeyRange range_of(std::string_view key, std::string_view end);

void fill(mvccpb::KeyValue& message, const KeyRecord& record, bool has_value = true);

// Appends a field to the bytes of a message. A long list that is written so needs no object for each of its elements.
void append_field(std::string& message, int field, const google::protobuf::MessageLite& value);

}  // namespace bellwether::etcd
