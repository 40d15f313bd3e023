// api/kafka/authorized_operations.hpp: a token's permissions as Kafka's bit sets of operations (KIP-430).
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>

#include "service/rights.hpp"

namespace bellwether::kafka::operations {

// A client that has not requested the operations gets this value.
constexpr std::int32_t omitted = std::numeric_limits<std::int32_t>::min();

// The positions of the bits are the codes of Kafka's AclOperation.
constexpr std::int32_t read = 1 << 3;
constexpr std::int32_t write = 1 << 4;
constexpr std::int32_t create = 1 << 5;
constexpr std::int32_t remove = 1 << 6;
constexpr std::int32_t alter = 1 << 7;
constexpr std::int32_t describe = 1 << 8;
constexpr std::int32_t describe_configs = 1 << 10;
constexpr std::int32_t alter_configs = 1 << 11;
constexpr std::int32_t idempotent_write = 1 << 12;

// The caller must have checked that the token may see the group.
inline std::int32_t on_group(const service::GrantPtr& grant, std::string_view name) {
  const bool may_use = !service::refuse(grant, service::OfGroup{name});
  return describe | describe_configs | (may_use ? read | remove | alter_configs : 0);
}

// The caller must have checked that the token may see the topic.
inline std::int32_t on_topic(const service::GrantPtr& grant, std::string_view name) {
  std::int32_t allowed = describe | describe_configs;
  if (!service::refuse(grant, service::OfTopic{access::Right::view, name})) allowed |= read;
  if (!service::refuse(grant, service::OfTopic{access::Right::append, name})) allowed |= write | create;
  if (!service::refuse(grant, service::OfTopic{access::Right::manage, name}))
    allowed |= create | remove | alter | alter_configs;
  return allowed;
}

inline std::int32_t on_cluster(const service::GrantPtr& grant) {
  std::int32_t allowed = describe | describe_configs;
  if (!service::refuse(grant, access::Right::append)) allowed |= idempotent_write;
  if (!service::refuse(grant, service::OfTopic{access::Right::manage, {}})) allowed |= create;
  return allowed;
}

}  // namespace bellwether::kafka::operations
