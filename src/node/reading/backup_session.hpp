// node/reading/backup_session.hpp: one `backup` request being answered: streams the entries of the log, as they are, behind the last
// one that the copy has, as fast as its reader takes them (docs/protocol.md, "backup"). The answer ends with the entries that the
// leader has decided when it is asked, so it has everything that was acknowledged before the request came.
//
// An empty copy that would begin with entries which this member has dropped gets the member's base in front of what is left.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/reading/decided_question.hpp"
#include "node/reading/log_session.hpp"
#include "node/reading/tail_reader.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class BackupSession : public LogSession, public std::enable_shared_from_this<BackupSession> {
 public:
  BackupSession(asio::io_context& io, Engine& engine, std::shared_ptr<TailReader> reader,
                const BackupRequest& request, Events events);

  void start() override;
  std::uint64_t sent_bytes() const override { return sent_bytes_; }
  void on_readable() override {}  // the read that had failed has ended the answer
  void keep_alive() override {}
  void end(const std::string& reason) override;
  void abandon() override;
  bool is_done() const override { return is_done_; }

 private:
  bool send_piece() override;
  void begin(Index upto);
  bool send_entries(std::vector<EntryPtr> entries);
  bool send_state();
  // Runs `on_read` on this thread with what a thread of the store has read, unless this session is over by then.
  template <typename Read>
  std::function<void(Result<Read>)> here(void (BackupSession::*on_read)(Read));
  void read_base();
  void on_base(replication::SnapshotPtr base);
  void on_state(Bytes bytes);
  void on_entries(std::vector<EntryPtr> entries);
  void wait_for_turn(std::size_t bytes_held);
  std::size_t piece_bytes_max() const;
  void fail_dropped();
  void fail(const ErrorAnswer& error) { answer_last(Packet(error)); }
  void answer_last(const Packet& packet);

  asio::io_context& io_;
  Engine& engine_;
  std::shared_ptr<TailReader> reader_;
  Events events_;
  std::shared_ptr<DecidedQuestion> question_;

  Index last_sent_;     // or what the copy had
  Ballot last_ballot_;  // of that entry
  const std::uint32_t client_level_;
  Index upto_ = 0;
  std::optional<SnapshotName> base_;  // that is being sent
  std::uint64_t base_sent_ = 0;       // bytes of it
  Bytes state_;                       // the piece of the base that was read last
  std::vector<EntryPtr> entries_;     // that were read last
  std::uint64_t sent_bytes_ = 0;
  bool is_started_ = false;
  bool is_reading_ = false;
  bool is_done_ = false;
};

}  // namespace bellwether::node
