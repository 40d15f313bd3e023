// client/offset_commits.hpp: commits the offsets of a consumer group in one topic (docs/http.md, "Consumer groups").
// Threads: the one that runs the io_context, with one commit at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/http_client.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::client {

std::string path_of_group(std::string_view group);

class OffsetCommits {
 public:
  // The next offset of each partition, or nullopt where nothing is to be committed.
  using Offsets = std::vector<std::optional<Offset>>;
  // Says what happens to the commit if somebody has moved the group past the offset.
  enum class IfPassed { succeeds, fails };

  OffsetCommits(std::string_view group, const std::string& topic, IfPassed if_passed)
      : path_(path_of_group(group) + "/" + topic), if_passed_(if_passed) {}

  // Returns the outcome of the first request that has failed, or else a response with the status 200. A
  // commit never moves an offset back, so retries are safe. `topic_id` keeps the offsets of a removed topic
  // away from a later one of the same name.
  asio::awaitable<HttpClient::Outcome> commit(HttpClient& http, HttpTerms terms, TopicId topic_id,
                                              Offsets next);

 private:
  std::string path_;
  IfPassed if_passed_;
  Offsets committed_;
};

}  // namespace bellwether::client
