#include "client/read_cursor.hpp"

#include <algorithm>
#include <string>

#include "protocol/limits.hpp"

namespace bellwether::client {

// After the first ReadPlace, the read resumes by offsets: "the last ten" or a group's committed offsets may change between requests.
ReadCursor::Passed ReadCursor::on_place(const ReadPlace& place) {
  request_.log_id = place.log_id;
  request_.from.reset();
  request_.reader.clear();
  std::vector<Offset>& next = request_.offsets;
  Passed passed;
  for (std::uint32_t i = 0; i < std::min(next.size(), place.next.size()); ++i) {
    if (place.next[i] > next[i]) passed.emplace_back(request_.part.value_or(i), place.next[i]);
  }
  next.resize(std::max(next.size(), place.next.size()));
  // A member that lags may tell a smaller offset than the one that it was asked for.
  for (std::size_t i = 0; i < place.next.size(); ++i) next[i] = std::max(next[i], place.next[i]);
  return passed;
}

Result<void> ReadCursor::on_messages(const LogMessages& messages) {
  if (!request_.log_id) return failure(std::errc::protocol_error, "sent messages without their offsets");
  std::vector<Offset> next = request_.offsets;
  std::uint64_t count = 0;
  for (const MessageRun& run : messages.runs) {
    if (run.part >= limits::log_parts_max || request_.part.value_or(run.part) != run.part)
      return failure(std::errc::protocol_error,
                     "sent partition " + std::to_string(run.part) + ", which was not requested");
    // The topic may have gained partitions since the last ReadPlace.
    const std::size_t i = request_.part ? 0 : run.part;
    next.resize(std::max(next.size(), i + 1));
    // A greater offset is no mistake, since a forced recovery leaves offsets out (LG13).
    if (run.offset < next[i]) {
      return failure(std::errc::protocol_error, "sent offset " + std::to_string(run.offset) +
                                                    " of partition " + std::to_string(run.part) + " where " +
                                                    std::to_string(next[i]) + " comes next");
    }
    next[i] = run.offset + run.count;
    count += run.count;
  }
  request_.offsets = std::move(next);
  if (request_.limit) *request_.limit -= std::min(count, *request_.limit);
  return {};
}

}  // namespace bellwether::client
