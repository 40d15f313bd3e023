// client/appender.hpp: appends messages to a log exactly once, in order, whoever leads. It registers one
// producer and numbers its groups from 1 (consensus.md P1 to P5). Messages that wait go together into one
// group; several groups are under way at once; after any failure all that are unacknowledged are sent
// again, in the order of their numbers, to whoever leads then. The cluster recognises a number that it has
// stored.
//
// Units:   messages are counted from 0 in the order of append(); times are steady_clock.
// Errors:  what can heal is retried for ever, with `on_waiting` telling why; the rest ends in one
//          `on_failed`.
// Threads: the one that runs the io_context; events are called on it, and may call append() and finish().
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/leader_finder.hpp"
#include "client/member_connection.hpp"
#include "client/members.hpp"
#include "client/outbox.hpp"
#include "client/rival_watch.hpp"
#include "protocol/ids.hpp"

namespace bellwether::client {

// A producer that an earlier process registered, and as which this one goes on.
struct FormerProducer {
  ProducerId producer = no_producer;
  // The cluster that registered the producer.
  std::string cluster;
  // How many messages the earlier process sent without noting an answer.
  std::uint64_t messages_in_doubt = 0;
};

// Which producer the cluster knows, and the number of the group that it expects next.
struct Registration {
  std::string cluster;
  ProducerId producer = no_producer;
  Sequence next = 1;
  // False if a FormerProducer goes on.
  bool is_new = true;
  // The cluster was recovered or restored since the former producer stored something: what it had stored from `next` on may be lost.
  bool was_restored = false;
};

struct AppenderOptions {
  // The first message makes this log. An empty name stands for `messages`.
  std::string log;
  // Without a part, the leader takes the part of the key, or for each group the one whose turn it is (LG3).
  std::optional<std::uint32_t> part;
  // Each message gets this key, of at most message_key_bytes_max.
  std::optional<std::string> key;
  // Without a partition or a key, this number selects one partition for all messages. The appender stays with that
  // partition when the topic gains others (LG12).
  std::optional<std::uint32_t> hash = {};
  // The cluster stores a group only while this session holds this key (LO5).
  std::optional<HeldLock> lock;
  // Each group has a name, so no producer is needed. Then the cluster may store a group behind one that it has refused.
  bool has_named_groups = false;
  // How many groups may be unacknowledged at once. The cluster remembers the places of a producer's last 1024 groups (P1), so
  // that the answer to a repeated one still has its offset.
  std::size_t groups_max = 64;
  // A message that is larger than this is a group of its own.
  std::size_t group_bytes_max = 256 * 1024;
  // How many bytes may be unacknowledged: several times as many as one sync of a disk takes along, so that the next
  // sync need not wait for this client.
  std::size_t window_bytes_max = 4 * 1024 * 1024;
  // What happens to unacknowledged messages when the cluster has forgotten the producer (`unknown-producer`). If true, the
  // appender sends them again as a new producer, and some may be stored twice. If false, it fails with `fate_unknown`.
  bool at_least_once = false;
  // The appender leaves a leader that has been silent for this long, or sooner if another member leads (RivalWatch). The time
  // doubles with each silent leader, up to 30 s.
  std::chrono::milliseconds answer_within{3000};
  // If set, the appender fails unless some member answers within this time after start().
  std::optional<std::chrono::milliseconds> reach_within;
  // If set, the appender fails when messages wait and none has been acknowledged for this long.
  std::optional<std::chrono::milliseconds> give_up_after;
  // The appender fails when a member refuses this program's login. Otherwise it goes on: the cluster may be getting a new secret.
  bool ends_when_refused = false;
  // Seed of the jitter in the pauses between attempts.
  std::uint64_t seed = 0;
  // Needs a caller with on_registered.
  std::optional<FormerProducer> former;
};

struct Acknowledgement {
  std::uint64_t first_message = 0;
  std::uint32_t count = 0;
  // The offset of the first message, or nullopt if the cluster has stored the messages and forgotten where.
  std::optional<Offset> offset;
  // The part of the log that has the messages. It says nothing without an offset.
  std::uint32_t part = 0;
  // The time since append() took the first message of the group.
  std::chrono::nanoseconds latency{};
  // If this text is not empty, the group is not stored, because its name belongs to other messages. Only named groups can have it.
  std::string refusal;
};

struct AppendFailure {
  enum class Kind {
    // No member answered within reach_within.
    unreachable,
    // The cluster will not take these messages, whoever leads.
    refused,
    // The cluster has forgotten this producer. Each of the `count` messages from `first_message` on may be stored or not.
    fate_unknown,
    // The producer belongs to another cluster than the one that answers.
    other_cluster,
    // Nothing was acknowledged within give_up_after. `what` is the last reason for waiting, and may be empty.
    timed_out,
  };
  Kind kind = Kind::refused;
  std::string what;
  // The oldest unacknowledged message.
  std::uint64_t first_message = 0;
  std::uint64_t count = 0;
  // How many messages were sent and had no answer: they may be stored all the same.
  std::uint64_t in_doubt = 0;
  // The code of the leader's refusal, if the failure is one.
  std::optional<ErrorCode> code = {};
};

class Appender : public std::enable_shared_from_this<Appender> {
 public:
  struct Events {
    std::function<void(const Acknowledgement&)> on_acknowledged;
    // Stored messages violate a rule of their topic. Each rule is reported once.
    std::function<void(const std::string& warning)> on_warning;
    // append() may take messages again, after it has returned false.
    std::function<void()> on_room;
    // The appender is connected to another leader than before.
    std::function<void(const std::string& address)> on_leader;
    // The leader has told the addresses of all members.
    std::function<void(const std::vector<std::string>& addresses)> on_members;
    std::function<void(const std::string& reason)> on_waiting;
    // Every message is acknowledged, and finish() was called.
    std::function<void()> on_finished;
    std::function<void(const AppendFailure&)> on_failed;
    // For a caller that writes down each group, and the producer's number, before the group is sent. After this event the
    // appender sends nothing until the caller calls go_on(). The event comes again when the cluster has forgotten the
    // producer: the appender then registers a new one, and numbers the groups without an answer anew from 1, in their order.
    std::function<void(const Registration&)> on_registered;
    // No message has waited for idle_max. This event needs give_up_after.
    std::function<void()> on_idle;
  };

  static constexpr std::chrono::seconds idle_max{60};

  Appender(asio::any_io_executor executor, Members members, AppenderOptions options, Events events);

  void start();

  // Callers that make their own groups use this instead of append(), and bound by themselves how much is under way.
  void append_group(PendingGroup group);
  // The caller has written down what on_registered told.
  void go_on(ProducerId producer);
  // The caller cannot continue the former producer's numbers, and so wants a new producer instead of go_on().
  void register_anew();

  // Takes a message of at most message_bytes_max. Returns false if there is no room for the message now; on_room tells when
  // there is.
  bool append(std::string_view message);
  // Says that no more messages will come.
  void finish();
  // Gives up the unacknowledged messages. No event comes after this call.
  void stop();

  std::uint64_t appended() const { return outbox_.appended(); }
  std::uint64_t unacknowledged() const { return outbox_.unacknowledged(); }
  bool is_finishing() const { return finishing_; }
  const Outbox& outbox() const { return outbox_; }
  const Members& members() const { return members_; }

 private:
  // Why a connection to a leader has ended, and what follows from it.
  struct Parting {
    // True if the leader has certainly stored none of the groups that it did not acknowledge.
    bool stored_nothing;
    LeaderFinder::Pause pause;
  };

  asio::awaitable<void> run();
  asio::awaitable<bool> reach_leader();
  asio::awaitable<void> register_producer();
  asio::awaitable<void> check_cluster();
  asio::awaitable<void> ask_for_next_sequence();
  asio::awaitable<std::optional<Packet>> ask(Packet request);
  asio::awaitable<void> serve();

  void take_answers();
  void on_answer(const Tagged& answer);
  void ask_for_members();
  void on_members(const MembersAnswer& answer);
  void on_appended(const Appended& answer, std::string refusal = {});
  void on_error(const ErrorAnswer& answer);
  void on_gap(const ErrorAnswer& answer);
  void on_forgotten(const ErrorAnswer& answer);
  void on_next_sequence(Sequence next, bool was_restored);
  void tell_registration(Sequence next, bool is_new, bool was_restored = false);
  void on_broken(const Error& error);
  void part(bool stored_nothing, LeaderFinder::Pause pause);
  void tidy_up_after_parting();
  bool refusal_speaks_for_all() const;

  void flush_soon();
  void flush();
  AppendRequest request_for(const PendingGroup& group) const;
  void send_unsent();
  void watch_for_rivals();
  void on_rival(const std::string& address);
  void watch_for_answers();
  void watch_progress();
  void fail(AppendFailure::Kind kind, std::string what, std::optional<ErrorCode> code = {});
  bool is_done() const { return stopped_ || (finishing_ && unacknowledged() == 0); }

  asio::any_io_executor executor_;
  AppenderOptions options_;
  Events events_;
  Members members_;
  LeaderFinder finder_;
  Outbox outbox_;
  asio::steady_timer progress_timer_{executor_};
  // The time of the last acknowledgement, or of the first message after an idle period.
  std::chrono::steady_clock::time_point progressed_at_ = std::chrono::steady_clock::now();

  ProducerId producer_ = no_producer;
  // Set only if the caller has on_registered.
  std::string cluster_;
  // True until the cluster has told the former producer's next number.
  bool is_resuming_ = false;
  bool waits_for_go_on_ = false;
  // True once leader_ has answered all questions that come before the first group.
  bool is_serving_ = false;
  MemberConnection::Pointer leader_;
  std::shared_ptr<RivalWatch> rivals_;
  // True once the producer is registered, so that groups may go to leader_.
  bool ready_ = false;
  // Once this is set, the appender neither reads from leader_ nor sends to it.
  std::optional<Parting> parting_;
  std::string last_leader_;
  // Grows while leaders stay silent.
  std::chrono::milliseconds answer_within_;
  std::chrono::steady_clock::time_point members_asked_at_;
  // True once leader_ has acknowledged something on this connection.
  bool progressed_ = false;
  Violations reported_violations_ = 0;

  bool flush_posted_ = false;
  bool was_full_ = false;
  bool finishing_ = false;
  bool stopped_ = false;
};

}  // namespace bellwether::client
