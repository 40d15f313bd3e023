#include "client/offset_commits.hpp"

#include <algorithm>

#include "base/join.hpp"

namespace bellwether::client {

// A slash may be part of a group's name.
std::string path_of_group(std::string_view group) {
  std::string path = "/v1/groups/";
  for (const char letter : percent_encoded(group)) path += letter == '/' ? "%2F" : std::string(1, letter);
  return path;
}

asio::awaitable<HttpClient::Outcome> OffsetCommits::commit(HttpClient& http, HttpTerms terms,
                                                           TopicId topic_id, Offsets next) {
  const auto put = [&](const std::string& fields) {
    return http.call({"PUT", path_, "{" + fields + ",\"topic_id\":" + std::to_string(number(topic_id)) + "}"},
                     terms);
  };
  committed_.resize(next.size());
  // One request for all partitions is tried first. The cluster refuses it if the topic has more partitions,
  // or if the group is further in one of them.
  if (next.size() > 1 && std::ranges::all_of(next, [](const auto& offset) { return offset.has_value(); })) {
    std::string list;
    for (const auto& offset : next) add_to_list(list, std::to_string(*offset), ",");
    auto request = put("\"offset\":[" + list + "]");
    HttpClient::Outcome outcome = co_await std::move(request);
    if (!outcome) co_return outcome;
    if (outcome->status == 200) committed_ = next;
  }
  for (std::size_t partition = 0; partition < next.size(); ++partition) {
    if (next[partition] == committed_[partition] || !next[partition]) continue;
    auto request =
        put("\"partition\":" + std::to_string(partition) + ",\"offset\":" + std::to_string(*next[partition]));
    HttpClient::Outcome outcome = co_await std::move(request);
    if (!outcome) co_return outcome;
    // If the group is further, the refusal says how to move it back.
    const bool is_passed =
        outcome->status == 409 && outcome->body.find(R"(\"back\":true)") != std::string::npos;
    if (outcome->status != 200 && !(is_passed && if_passed_ == IfPassed::succeeds)) co_return outcome;
    committed_[partition] = next[partition];
  }
  MemberResponse done;
  done.status = 200;
  co_return done;
}

}  // namespace bellwether::client
