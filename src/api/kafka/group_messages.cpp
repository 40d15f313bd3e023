#include "api/kafka/group_messages.hpp"

namespace bellwether::kafka {

void JoinGroupRequest::Protocol::fields(Wire& io) {
  io.field(name);
  io.field(subscription);
}

void JoinGroupRequest::fields(Wire& io) {
  io.field(group);
  io.field(session_timeout_ms);
  if (io.from(1)) io.field(rebalance_timeout_ms);
  io.field(member.id);
  if (io.from(5)) io.field(member.instance);
  io.field(kind);
  io.field(protocols);
  if (io.from(8)) io.constant(std::string_view());  // reason
}

void JoinGroupAnswer::Member::fields(Wire& io) {
  io.field(id);
  if (io.from(5)) io.field(instance);
  io.field(subscription);
}

void JoinGroupAnswer::fields(Wire& io) {
  if (io.from(2)) io.constant(std::int32_t{0});  // throttle time
  io.field(code);
  io.field(generation);
  if (io.from(7)) io.field(kind);
  io.field(protocol);
  io.field(leader);
  if (io.from(9)) io.field(skips_assignment);
  io.field(member);
  io.field(members);
}

void SyncGroupRequest::Assignment::fields(Wire& io) {
  io.field(member);
  io.field(bytes);
}

void SyncGroupRequest::fields(Wire& io) {
  io.field(group);
  io.field(generation);
  io.field(member.id);
  if (io.from(3)) io.field(member.instance);
  if (io.from(5)) io.field(kind);
  if (io.from(5)) io.field(protocol);
  io.field(assignments);
}

void SyncGroupAnswer::fields(Wire& io) {
  if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
  io.field(code);
  if (io.from(5)) io.field(kind);
  if (io.from(5)) io.field(protocol);
  io.field(assignment);
}

void HeartbeatRequest::fields(Wire& io) {
  io.field(group);
  io.field(generation);
  io.field(member.id);
  if (io.from(3)) io.field(member.instance);
}

void HeartbeatAnswer::fields(Wire& io) {
  if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
  io.field(code);
}

void LeaveGroupRequest::Member::fields(Wire& io) {
  io.field(name.id);
  io.field(name.instance);
  if (io.from(5)) io.constant(std::string_view());  // reason
}

void LeaveGroupRequest::fields(Wire& io) {
  io.field(group);
  if (io.from(3)) return io.field(members);
  members.resize(1);
  io.field(members.front().name.id);
}

void LeaveGroupAnswer::Member::fields(Wire& io) {
  io.field(name.id);
  io.field(name.instance);
  io.field(code);
}

void LeaveGroupAnswer::fields(Wire& io) {
  if (io.upto(2) && code == Code::none && !members.empty()) code = members.front().code;
  if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
  io.field(code);
  if (io.from(3)) io.field(members);
}

// Every version of a subscription begins with its number and the names, and none is flexible.
std::optional<std::vector<std::string_view>> logs_in_subscription(const Bytes& subscription) {
  Wire io = Wire::reading(subscription, {});
  std::vector<std::string_view> logs;
  io.constant(std::int16_t{0});
  io.field(logs);
  if (!io.problem().empty()) return std::nullopt;
  return logs;
}

}  // namespace bellwether::kafka
