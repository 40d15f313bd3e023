/// @file
/// What Client::append() and Client::follow() take and return.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bellwether/error.hpp"
#include "bellwether/steps.hpp"

namespace bellwether {

class Lead;

/// How a message is appended. The client copies what it needs before the call returns.
struct AppendOptions {
  /// Messages with one key go to one part of the log, and so stay in their order.
  std::optional<std::string_view> key = {};
  /// The part of the log. Without a part and a key, the leader takes the part whose turn it is.
  std::optional<std::uint32_t> part = {};
  /// A name for this message, of 1 to 255 printable ASCII characters, as HTTP's `Idempotency-Key`. A later append of the same message
  /// with this name stores nothing and returns the first one's offset, also in another process. So it may be retried after `unknown`.
  /// Another message or key with this name fails as `refused`.
  /// send() takes no such name, and named messages that are under way together keep no order.
  std::string_view once = {};
  /// The cluster stores the message only if this lead still holds. Otherwise the call fails as `not_leading`.
  const Lead* while_leading = nullptr;
  /// The caller's trace, as W3C's header of this name has it. Nodes with `--traces` add their spans to it.
  std::string_view traceparent = {};
};

/// Where a message was stored.
struct Stored {
  /// The part of the log that has the message.
  std::uint32_t part = 0;
  /// The offset in that part. It is absent if the answer was lost and the cluster has since forgotten the place, but not the message.
  std::optional<std::uint64_t> offset = {};
};

/// A message as a reader gets it. Its views are valid until the reader takes the next message.
struct StoredMessage {
  /// A header, which only clients of Kafka write.
  struct Header {
    /// The name. A message may have several headers of one name.
    std::string_view name;
    /// The value, which is empty if the header has none.
    std::string_view value;
  };

  /// The bytes of the message. They are empty if a client of Kafka wrote no value.
  std::string_view text;
  /// The key, if the message has one.
  std::optional<std::string_view> key;
  /// The headers, in their order.
  std::vector<Header> headers;
  /// The part of the log that has the message.
  std::uint32_t part = 0;
  /// The offset in that part.
  std::uint64_t offset = 0;
  /// When the leader took the message.
  std::chrono::system_clock::time_point time;
};

/// What is read of a log. At most one of `reader`, `offset`, `last` and `since` says where to begin. Without any, that is the oldest message.
struct FollowOptions {
  /// The name under which the cluster remembers how far this reader has come.
  std::string reader = {};
  /// The first offset, in a log of one part or with `part`.
  std::optional<std::uint64_t> offset = {};
  /// Begins so many messages before the end. With 0 only new messages come.
  std::optional<std::uint64_t> last = {};
  /// Begins with the first message that the cluster took at this time or later.
  std::optional<std::chrono::system_clock::time_point> since = {};
  /// Reads only this part. Without it all parts are read, in the order in which the cluster stored their messages.
  std::optional<std::uint32_t> part = {};
  /// Ends behind the last message that is stored, instead of waiting for more.
  bool stops_at_end = false;
};

/// The messages of a log, in order, without a gap and without a double, whichever member dies.
///
/// A message counts as done when the next one is asked for, so a `break` or an exception leaves the present one undone. The cluster
/// learns it within about 50 ms. A reader that is killed therefore gets the message again that it was handling, and those of its last 50 ms.
/// One thread at a time may use a Following, but any may call stop().
class BELLWETHER_API Following {
 public:
  /// Takes over the reading.
  Following(Following&&) noexcept;
  /// Ends this reading, and takes over the other one.
  Following& operator=(Following&&) noexcept;
  /// Tells the cluster which messages are done, and waits up to 5 s for its answer.
  ~Following();

  /// Waits for the next message. Returns null at the end, after stop() and after Client::close(). A log that is not there yet is waited
  /// for. After the error `unavailable` another call goes on where this one was.
  const StoredMessage* next() { return try_next().value(); }
  /// Is next(), with the error as a value.
  Expected<const StoredMessage*> try_next();

  /// Counts the message that next() has returned last as done, too, and waits until the cluster has the reader's place on its disks.
  void done() { try_done().value(); }
  /// Is done(), with the error as a value.
  Expected<void> try_done();

  /// Makes next() return null from now on, also in another thread that waits in it.
  void stop();

  /// Makes next() return its last message once more, unless that is done.
  void again();

  /// Lets a `for` loop call next(). The loop begins with a message that an earlier one has left undone.
  Steps<Following, StoredMessage> begin() {
    again();
    return Steps<Following, StoredMessage>(*this);
  }
  /// Ends that loop when next() returns null.
  std::default_sentinel_t end() { return {}; }

 private:
  friend class Client;
  class State;
  explicit Following(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace bellwether
