// node/reading/read_session.hpp: one `read` request being answered: streams the decided messages of a named log, of one part or of all
// in the cluster's order, as fast as its reader takes them (docs/protocol.md, "read"). It first has the leader confirm what is
// decided (Q2), unless it is local, or only goes on following a log whose id it knows.
//
//   asking ──┬────────────────────────────┬──▶ sending ──▶ done
//            ├──▶ finding_time ───────────┤
//            └──▶ counting ──▶ skipping ──┘
//
// The last N messages of several parts are among the last N offsets of each. The session counts the messages there, since a gap
// (LG13) has none, and then passes over all but N.
// Threads: the I/O thread. A worker unpacks record batches.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/reading/group_queue.hpp"
#include "node/reading/log_session.hpp"
#include "node/reading/tail_reader.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"
#include "service/service.hpp"

namespace bellwether::state {
class Reader;
}

namespace bellwether::node {

class ReadSession : public LogSession, public std::enable_shared_from_this<ReadSession> {
 public:
  // The service is that of a member, and the grant may read the log.
  ReadSession(service::Service& service, std::shared_ptr<TailReader> reader, ReadRequest request,
              service::GrantPtr grant, Events events);

  void start() override;
  std::uint64_t sent_bytes() const override { return sent_bytes_; }
  bool is_woken_by_own_parts() const override { return true; }
  void on_readable() override;
  void keep_alive() override;
  void end(const std::string& reason) override;
  void abandon() override;
  bool is_done() const override { return phase_ == Phase::done; }

 private:
  using Clock = std::chrono::steady_clock;
  enum class Phase { asking, finding_time, counting, skipping, sending, done };
  enum class Pause { none, for_answer, for_messages, for_repair };
  struct Cursor {
    PartId part{};
    std::uint32_t number = 0;
    Offset next = 0;
    // The part's end when the session began. While the session follows, it is the latest end that it has seen.
    Offset end = 0;
    // The request or its reader has named the offset to begin at. Otherwise it begins with what is kept when the first piece is read.
    bool is_named = false;
  };

  // Returns a callback that does nothing once the session is over.
  template <typename Function>
  auto while_running(Function function);

  bool needs_leader() const;
  void ask_for_places();
  // `places` is null unless the request names a reader that the cluster knows.
  void begin(const state::Reader* places);
  std::optional<ErrorAnswer> refuse_log(const state::NamedLog* log) const;
  void add_cursors(const state::NamedLog& log);
  void begin_with_last(std::uint64_t count);
  void go_to_last(std::uint64_t count);
  void begin_sending();
  void find_time();
  void on_times(const std::vector<service::PartTime>& times);

  bool send_piece() override;
  bool is_following() const { return request_.follow && phase_ == Phase::sending; }
  bool has_unread() const;
  void on_all_read();
  void wait_for_messages();
  bool notice_changes();
  std::vector<service::PartFrom> parts_to_read() const;
  Cursor& cursor_of(PartId part);
  void read();
  void on_read(const std::vector<service::PartFrom>& asked, service::PartsRead read);
  void take(StoredGroup group);
  void wait_for_repair(const std::string& damage);
  void go_on();
  GroupQueue::Room room() const;
  void make_piece();
  void send(LogMessages messages);
  ReadPlace place() const;
  void send_place();

  void fail_dropped(const Cursor& cursor, Offset first);
  void fail_removed();
  void fail(const ErrorAnswer& error);
  void answer_last(const Packet& packet);

  service::Service& service_;
  const std::shared_ptr<TailReader> reader_;
  const ReadRequest request_;
  const service::GrantPtr grant_;
  const Events events_;
  Phase phase_ = Phase::asking;
  Pause pause_ = Pause::for_answer;
  LogId log_ = no_log_id;
  // By the numbers of their parts.
  std::vector<Cursor> cursors_;
  GroupQueue groups_;
  // The last read counts in the budget for reads until the connection has taken its messages (LG14).
  std::shared_ptr<void> lease_;
  std::shared_ptr<void> waiting_;
  // The parts have woken the session, which has not read them since.
  bool was_woken_ = false;
  // While counting, the messages that were seen; while skipping, those that are still to be passed over.
  std::uint64_t counted_ = 0;
  std::uint64_t sent_count_ = 0;
  std::uint64_t sent_bytes_ = 0;
  Clock::time_point last_sent_;
  std::optional<Clock::time_point> repaired_by_;
};

}  // namespace bellwether::node
