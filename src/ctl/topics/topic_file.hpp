// ctl/topics/topic_file.hpp: a topic as JSON lines. The first line has its settings, and each further one a message as
// `tail --json` prints it (docs/topics.md).
// Errors:  name the line and what is wrong in it.
#pragma once

#include <cstdint>
#include <functional>
#include <istream>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "protocol/plain_json.hpp"
#include "records/message.hpp"

namespace bellwether::ctl {

// An export marks its first and last lines with trailing spaces, so that `import` notices a missing end. A field or a line of its own
// would break the programs that read exports.
constexpr std::string_view export_start_mark = " ";
constexpr std::string_view export_end_mark = "  ";

// `topic` is a response to GET /v1/topics/NAME.
std::string settings_line(const std::string& topic);
// A message that is not `in_batch` has no timestamp of its own, and consumers see the time of its append.
void add_exported_line(std::string& text, MessageLines& lines, const Stamp& stamp,
                       const TopicMessage& message, bool in_batch);

struct TopicFile {
  // This body of a PUT creates the topic. Its number of partitions is at least `partitions_used`.
  std::string settings;
  // The topic gets these further configs after its messages. protocol/topic_configs.hpp has their format.
  std::string configs;
  // This is 0 without a line of settings.
  std::uint32_t partitions = 0;
  std::uint32_t partitions_used = 0;
  std::uint64_t messages = 0;
  // The input has the first line of an export, but not its last.
  bool is_incomplete = false;
};

// A line without any time gets `now_ms`.
using VisitLine =
    std::function<Result<void>(std::optional<std::uint32_t> partition, const records::Message&)>;
Result<TopicFile> read_topic_file(std::istream& in, std::int64_t now_ms, const VisitLine& visit);

}  // namespace bellwether::ctl
