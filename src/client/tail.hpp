// client/tail.hpp: reads a log in order from any member, and goes on at the next offset through another
// one when that member dies, leaves, or finds this reader too slow.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "client/leader_finder.hpp"
#include "client/member_connection.hpp"
#include "client/members.hpp"
#include "client/read_cursor.hpp"
#include "protocol/packets.hpp"
#include "transport/backoff.hpp"

namespace bellwether::client {

// These fields mean what they mean in a ReadRequest.
struct LogToRead {
  std::string name;
  std::optional<std::uint32_t> part = {};
  std::optional<ReadFrom> from = {};
  std::string reader = {};
  bool uncommitted = false;
};

struct TailOptions {
  // If `log` is not set, the tail reads the topic `messages`, starting at `from`.
  std::optional<LogToRead> log;
  ReadFrom from;
  bool details = false;  // as in a TailRequest
  std::optional<std::uint64_t> limit;
  bool follow = false;
  bool local = false;  // only what the asked member has itself; no other member than those named is asked
};

class Tail {
 public:
  struct Events {
    std::function<bool(const Messages&)> on_messages;  // never empty, without gap or repetition; false: stop
    // Takes the place of on_messages if the options name a log.
    std::function<bool(const LogMessages&)> on_log_messages;
    // A member has told where the reading of a named log stands.
    std::function<void(const LogReading::Passed&)> on_place;
    // A member has told the addresses of all members.
    std::function<void(const std::vector<std::string>& addresses)> on_members;
    std::function<void(const std::string& reason)> on_waiting;
  };

  Tail(Members members, TailOptions options, std::uint64_t seed, Events events);

  // Returns the offset after the last message that was handed over, or 0 if the options name a log.
  // Another call goes on where this one has ended.
  // Errors: there is no such log or part (no_such_file_or_directory); the log begins after `from`; a refusal that no
  //         other member would change; patience is over without progress (it counts from the end of the last stream
  //         that has served, so that a long tail never ends by it).
  asio::awaitable<Result<Offset>> run(std::chrono::milliseconds patience);
  // Makes run() return within a second. No event comes after this call.
  void stop();
  std::optional<Offset> next() const { return next_; }  // none: not known yet
  // Returns how far the tail has come in each part. Only a tail whose options name a log has that.
  const LogReading& reading() const { return *reading_; }
  // Returns the members that the tail has heard of, the most promising first.
  const std::vector<std::string>& members() const { return members_.candidates(); }

 private:
  enum class Step { again, finished };

  asio::awaitable<Result<Step>> read_from(std::string address);
  asio::awaitable<Result<Step>> read_stream(MemberConnection::Pointer member);
  void ask(MemberConnection& member) const;
  bool is_enough() const { return options_.limit && read_ >= *options_.limit; }
  Result<std::optional<Step>> on_packet(const MemberConnection& member, const Packet& packet);
  Result<std::optional<Step>> on_messages(const MemberConnection& member, const Messages& messages);
  Result<std::optional<Step>> on_log_messages(const MemberConnection& member, const LogMessages& messages);
  Result<std::optional<Step>> on_place(const MemberConnection& member, const ReadPlace& place);
  void on_progress();
  Step on_end(const MemberConnection& member, const std::string& reason);
  Result<std::optional<Step>> on_error(const MemberConnection& member, const ErrorAnswer& answer);
  Step go_on_elsewhere(const std::string& address, const std::string& reason);

  Members members_;
  TailOptions options_;
  Events events_;
  transport::Backoff backoff_;
  std::optional<LogReading> reading_;
  std::weak_ptr<MemberConnection> member_;
  bool is_stopped_ = false;
  bool has_place_ = false;      // on this connection
  std::optional<Offset> next_;  // none: no member has said yet which offset `from` means
  std::uint64_t read_ = 0;      // messages
  std::string reason_;          // why it last went elsewhere
  std::chrono::steady_clock::time_point last_progress_;  // messages, or the word that there are none
};

}  // namespace bellwether::client
