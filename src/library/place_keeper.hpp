// library/place_keeper.hpp: tells the cluster how far a reader has come, behind the program's thread and never ahead of it (LG10).
// Threads: the public functions are for any thread; the client's thread makes the calls.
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

class PlaceKeeper : public std::enable_shared_from_this<PlaceKeeper> {
 public:
  // Each move of a reader is a write to the disks of a majority, so a busy reader makes one only this often.
  static constexpr std::chrono::milliseconds saves_every{50};

  // A wait gives up or goes on when the client is closed. A loop that close() ends still has to leave its place.
  enum class OnClose { give_up, go_on };

  PlaceKeeper(Runtime& runtime, const std::string& reader, std::string log);

  // Says that all messages of the part before `next` are done. Fails if the cluster has refused to move this reader.
  Expected<void> note(LogId log_id, std::uint32_t part, Offset next);
  // Waits until the cluster has all that is noted. The client's thread must not call this.
  Expected<void> wait_until_saved(std::chrono::milliseconds within, OnClose on_close);
  // Gives up what is not saved. Only the client's thread may call this.
  void abandon();

 private:
  asio::awaitable<void> keep();
  asio::awaitable<Expected<void>> save(LogId log_id, client::OffsetCommits::Offsets next);
  void on_waiting(const std::string& why);

  Runtime& runtime_;
  const std::string log_;

  // These belong to the client's thread.
  std::shared_ptr<client::HttpClient> http_;
  client::Cancellation abandoned_;
  client::Cancellation hurry_;
  client::OffsetCommits commits_;

  std::mutex mutex_;
  std::condition_variable changed_;
  LogId log_id_ = no_log_id;
  client::OffsetCommits::Offsets noted_;
  // So many messages are noted, and so many of these are saved.
  std::uint64_t notes_ = 0;
  std::uint64_t saved_notes_ = 0;
  std::uint64_t awaited_notes_ = 0;
  bool is_keeping_ = false;
  std::string waiting_for_;
  std::optional<ClientError> refusal_;
};

}  // namespace bellwether::library
