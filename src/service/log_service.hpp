// service/log_service.hpp: the table of logs for those who speak the protocols of clients, and the ways to change it. Appends from any
// member go by Service::append(), and parts are read by PartService.
// Errors:  an ErrorAnswer. With `unknown` the request may have been carried out; with any other code it was not.
// Threads: the I/O thread. Callbacks are called once, maybe at once.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "protocol/log_change.hpp"
#include "protocol/packets.hpp"
#include "service/rights.hpp"
#include "state/logs.hpp"

namespace bellwether::service {

class LogService {
 public:
  using OnAnswered = std::function<void(const Packet&)>;

  struct Leadership {
    NodeId self = nobody;
    // A leader is named only once its first entry is decided at this member, so that one epoch never has two leaders (KA2).
    NodeId leader = nobody;
    // Grows with each leader. It is -1 while the cluster is not prepared.
    std::int32_t epoch = -1;
    // This time is set while the member knows no leader and has heard no majority for more than a moment.
    std::optional<std::chrono::steady_clock::time_point> cut_off_since = {};

    bool is_here() const { return leader == self; }
    friend bool operator==(const Leadership&, const Leadership&) = default;
  };

  struct MemberState {
    bool is_in_sync = true;
    // The member has stopped in order, and has not been started since.
    bool has_stopped = false;
    // The address is empty if the member has no --advertise-outside, or was not heard since this node started.
    std::string outside_address = {};
  };

  // One record batch of Kafka's, which the caller has checked (KA4).
  struct RecordBatch {
    std::string log;
    std::uint32_t part = 0;
    std::uint32_t count = 0;
    Bytes bytes;
    // Here `producer` is the id that the client has sent, plus one, or 0 for none. The node binds it to the name in the grant.
    BatchNumber number = {};
  };

  virtual ~LogService() = default;

  // Returns what is decided at this member, which may lag. The caller shows only the logs that may_use_log() allows.
  virtual const state::Logs& logs() const = 0;
  // Returns true if level 3 is decided here, so that the log may have named logs, record batches and readers.
  virtual bool is_prepared() const = 0;
  // Returns true if the member has said that it runs a release without named logs, which does not speak Kafka's protocol either.
  virtual bool is_of_older_release(NodeId) const { return false; }
  virtual MemberState state_of(NodeId) const { return {}; }
  virtual std::uint32_t default_parts() const { return 1; }
  virtual Leadership leadership() const = 0;
  // Calls `changed` whenever leadership() has changed, until what is returned is let go of.
  [[nodiscard]] virtual std::shared_ptr<void> watch_leadership(std::function<void()> changed) = 0;
  // Answers Done once this member has all entries that were decided before the call (Q2). Without a leader it fails after 5 s.
  virtual void confirm(OnAnswered done) = 0;

  // Returns false if a batch of this size has to wait for its turn, because the disks do not keep up (KA14).
  virtual bool has_capacity_for(std::size_t) const { return true; }
  // Calls `go_on` once, later: when it is the caller's turn, or soon after `is_gone` has begun to return true.
  virtual void wait_for_capacity(std::size_t bytes, std::function<void()> go_on,
                                 std::function<bool()> is_gone) = 0;
  // Returns true while the leader refuses all messages for lack of free disk space.
  virtual bool is_out_of_space() const { return false; }

  // Answers Done once is_prepared() holds. The code `version` names the members of older releases.
  void prepare(OnAnswered done);
  // Has the leader change a log, and answers Done once logs() shows the change. `remove` and `trim` need the id from logs().
  // The codes are `no_log`, `log_exists`, `log_limit` (too many logs or parts, or fewer parts than the log has), `bad_packet` (the
  // name, or a change of `messages`), `refused` (rights), `version`, and those of any append.
  void change(ChangeLogRequest request, const GrantPtr& grant, OnAnswered done);
  // Gives the batch to this node's core, in the order of the calls, and answers Appended. It makes no log and passes nothing on.
  // An Appended without an offset says that the batch was stored long ago (KA6). The codes beside those of any append are `no_log`
  // (log or part), `sequence_gap`, `stale_epoch` and `version`. `no_log` and `sequence_gap` come only after a confirmation, while
  // later batches are judged at once.
  void append(RecordBatch batch, const GrantPtr& grant, OnAnswered done);
  // Returns the refusal for a log that is not in logs(), with the nearest name that the grant may use (LG5).
  ErrorAnswer no_such_log(std::string_view name, const GrantPtr& grant) const;

 protected:
  // These functions do what was allowed. Front ends cannot call them, so none forgets a right.
  virtual void change(ChangeLogRequest request, OnAnswered done) = 0;
  virtual void append(RecordBatch batch, OnAnswered done) = 0;
};

}  // namespace bellwether::service
