#include "api/kafka/groups/topic_regex.hpp"

#include <re2/re2.h>

#include "base/printable.hpp"

namespace bellwether::kafka {

std::expected<RegexMatchPtr, std::string> match_topics(const std::string& regex, const TopicTable& table,
                                                       const std::function<bool(std::string_view)>& may_read,
                                                       std::size_t permissions_hash) {
  if (regex.size() > limits::regex_bytes_max)
    return std::unexpected<std::string>("a regular expression may have 4 KiB");
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(limits::compiled_regex_bytes_max);
  options.set_never_capture(true);
  const RE2 compiled(regex, options);
  if (!compiled.ok())
    return std::unexpected("the regular expression is not valid in RE2's syntax: " +
                           printable(compiled.error()));
  RegexMatch match{regex, table.version(), table.newest_partition(), {}, permissions_hash};
  for (const TopicTable::Topic& topic : table.topics()) {
    if (may_read(topic.name) && RE2::FullMatch(topic.name, compiled))
      match.topics.push_back(topic.partitions.front());
  }
  return std::make_shared<const RegexMatch>(std::move(match));
}

}  // namespace bellwether::kafka
