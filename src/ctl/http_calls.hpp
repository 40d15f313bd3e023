// ctl/http_calls.hpp: HTTP requests to the named members, one after the other until one serves.
// Threads: one.
#pragma once

#include <functional>
#include <initializer_list>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/http_client.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

using client::path_of_key;

// Says which requests go to the next member although the first copy may have been carried out.
enum class Retry { reads_only, writes_too };

// Runs the coroutine that `request` returns, on a client that asks each of `members` once.
client::HttpClient::Outcome ask_members(
    const std::vector<std::string>& members, std::chrono::milliseconds timeout,
    const std::function<asio::awaitable<client::HttpClient::Outcome>(client::HttpClient&)>& request);

// If no member serves the call, returns the last response, or else the last error.
Result<client::MemberResponse> ask_http(const std::vector<std::string>& members,
                                        std::chrono::milliseconds timeout, const client::HttpCall& call,
                                        client::HttpTerms terms = {}, Retry retry = Retry::reads_only);

// A status other than 200 and those in `expected` is an error, with the member's reason as its text.
Result<client::MemberResponse> ask_store(const Options& options, const client::HttpCall& call,
                                         std::initializer_list<int> expected = {},
                                         Retry retry = Retry::reads_only);

// A member may hold the deletion of a share group for this long, until its HTTP workers have stopped (QU20).
constexpr std::chrono::seconds http_workers_wait{7};

// Returns the JSON of a response about topics or consumer groups.
// Errors: `operation_not_permitted` for a refusal that no other member and no retry would change.
Result<std::string> json_about_logs(const client::MemberResponse& response);
// Returns terms that pass over a member that cannot serve the call at the moment, and a server that is no member.
client::HttpTerms terms_about_logs();

struct TopicFacts {
  TopicId id = no_log_id;
  std::uint32_t partitions = 0;
  std::uint64_t messages = 0;
  // This is the sum of the end offsets.
  std::uint64_t next = 0;
  std::string json;
};
constexpr std::errc no_such_topic = std::errc::no_such_file_or_directory;
// With `settings`, the topic is created or changed first.
Result<TopicFacts> ask_about_topic(const Options& options, const std::string& name,
                                   const std::string& settings = {});
// Creates the topic without the cluster's default retention, which would delete messages of the copy.
Result<TopicFacts> create_topic_for_copy(const Options& options, const std::string& name,
                                         const std::string& settings);

}  // namespace bellwether::ctl
