#include "node/reading/read_checks.hpp"

#include "base/printable.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {

std::optional<ErrorAnswer> refuse_read(const ReadRequest& request, const state::Topic& topic) {
  if (request.log_id.value_or(topic.id) != topic.id) {
    return refusal(ErrorCode::no_log,
                   "the topic " + topic.name + " was removed, and another one has its name now",
                   "read the new one from its beginning: the offsets of the old one mean nothing there");
  }
  const std::size_t partitions = topic.partitions.size();
  if (request.part && *request.part >= partitions) {
    return refusal(ErrorCode::no_log,
                   "the topic " + topic.name + " has no partition " + std::to_string(*request.part),
                   "its partitions are 0 to " + std::to_string(partitions - 1));
  }
  const bool is_offset =
      request.from && request.from->kind == ReadFrom::Kind::offset && request.from->value > 0;
  if (is_offset && !request.part && partitions > 1) {
    return refusal(ErrorCode::bad_packet,
                   "the topic " + topic.name + " has " + std::to_string(partitions) +
                       " partitions, and each has offsets of its own",
                   "name the partition that the offset is of, or give an offset for each partition");
  }
  if (!request.before.empty() && request.before.size() != (request.part ? 1 : partitions)) {
    return refusal(ErrorCode::bad_packet, "before has the wrong number of offsets",
                   "send one offset for each partition that is read");
  }
  if (request.offsets.size() > (request.part ? 1 : partitions)) {
    return refusal(ErrorCode::bad_packet, "there are more offsets than partitions to read",
                   "send one offset for each partition that is read");
  }
  return std::nullopt;
}

ErrorAnswer refuse_share_group(std::string_view group) {
  return refusal(ErrorCode::bad_packet, "the group " + printable(group) + " is a share group",
                 "only Kafka's share consumers take its jobs; read with another group, or with none");
}

}  // namespace bellwether::node
