// library/offset_committer.hpp: commits a consumer group's offsets in the background, and only for messages
// that the program has processed (LG10).
// Threads: the client's thread sends the requests; any thread may call the public functions.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client/cancellation.hpp"
#include "client/offset_commits.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

class OffsetCommitter : public std::enable_shared_from_this<OffsetCommitter> {
 public:
  // Each commit is a write to the disks of a majority, so a busy consumer commits only this often.
  static constexpr std::chrono::milliseconds commit_interval{50};

  // Says whether closing the client ends a wait. A loop that close() ends still has to commit its offsets.
  enum class OnClose { give_up, go_on };

  OffsetCommitter(Runtime& runtime, const std::string& group, std::string topic);

  // Marks the partition's messages before `next` as processed. Fails if the cluster has refused a commit.
  Expected<void> mark(TopicId topic_id, std::uint32_t partition, Offset next);
  // Waits until all marked offsets are committed. The client's thread must not call this.
  Expected<void> wait_until_committed(std::chrono::milliseconds within, OnClose on_close);
  // Drops the uncommitted offsets. Only the client's thread may call this.
  void abandon();

 private:
  asio::awaitable<void> run();
  asio::awaitable<Expected<void>> commit(TopicId topic_id, client::OffsetCommits::Offsets next);
  void on_waiting(const std::string& why);

  Runtime& runtime_;
  const std::string topic_;

  // These belong to the client's thread.
  std::shared_ptr<client::HttpClient> http_;
  client::Cancellation abandoned_;
  client::Cancellation hurry_;
  client::OffsetCommits commits_;

  std::mutex mutex_;
  std::condition_variable changed_;
  TopicId topic_id_ = no_log_id;
  client::OffsetCommits::Offsets marked_;
  // The numbers of messages that are marked, that are committed, and that a thread waits for.
  std::uint64_t marks_ = 0;
  std::uint64_t committed_marks_ = 0;
  std::uint64_t awaited_marks_ = 0;
  bool is_running_ = false;
  std::string waiting_for_;
  std::optional<ClientError> refusal_;
};

}  // namespace bellwether::library
