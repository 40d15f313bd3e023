// api/native/topics/group_bodies.hpp: parses the paths and bodies of requests about consumer groups, with the errors of topic_bodies.hpp.
#pragma once

#include <optional>
#include <vector>

#include "api/native/topics/topic_bodies.hpp"

namespace bellwether::http {

constexpr std::string_view offset_fields =
    "offset,since,shift,partition,topic_id,back,dry_run,create,type,window";
constexpr std::string_view group_fields = "configs";

std::expected<std::string, Refusal> group_in_path(const Request& request);
std::expected<std::string, Refusal> reader_name_in(std::string_view encoded);

struct OffsetReset {
  enum class To { offsets, start, end, time, shift };
  To to = To::offsets;
  // The list has one offset for each partition that is reset.
  std::vector<Offset> offsets = {};
  std::uint64_t time_ms = 0;
  // The group is reset in all partitions unless this field names one.
  std::optional<std::uint32_t> partition = {};
  std::optional<TopicId> topic_id = {};
  bool may_rewind = false;
  std::int64_t shift = 0;
  bool is_dry_run = false;
  bool may_create = true;
  // The group has to be a share group, and is created as one.
  bool is_share = false;
  // This is the metadata of the one start that is reset. It is a valid state::ShareWindow (QU25).
  std::string window = {};
  // The body has "shift", "dry_run", "create" or "type", which no consumer sends with a commit.
  bool is_reset = false;
};
// `now_ms` is what a time such as 2h counts from.
std::expected<OffsetReset, Refusal> read_offset_reset(std::string_view body, std::uint64_t now_ms);
// Returns the edits for command::ConfigureGroup.
std::expected<std::string, Refusal> read_group_configs(std::string_view body);

}  // namespace bellwether::http
