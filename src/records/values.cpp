#include "records/values.hpp"

#include <utility>
#include <variant>

#include "records/fields.hpp"
#include "records/unpacked.hpp"

namespace bellwether::records {

void for_each_group_of_messages(const Entry& entry,
                                const std::function<bool(const Group&, const Bytes&)>& visit) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) return;
  const Bytes all = messages_of(entry);
  std::size_t end = 0;
  for (const Group& group : batch->groups) {
    const std::size_t begin = std::exchange(end, end + group.bytes);
    if (group.part == messages_part && !visit(group, all.slice(begin, group.bytes))) return;
  }
}

std::string too_long(std::size_t bytes) {
  return "This message has " + std::to_string(bytes) +
         " bytes, which is too long for this reader; a client of Kafka can read it.";
}

void for_each_value(const Group& group, const Bytes& bytes,
                    const std::function<bool(std::string_view)>& visit) {
  if (!group.is_record_batch) {
    for (auto rest = bytes.span(); const auto value = take_plain(rest);) {
      if (!visit(*value)) return;
    }
    return;
  }
  const Unpacked unpacked(bytes, group.count);
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    const std::string_view value = unpacked.value(position).value_or("");
    const bool wants_more = value.size() <= value_bytes_max ? visit(value) : visit(too_long(value.size()));
    if (!wants_more) return;
  }
}

}  // namespace bellwether::records
