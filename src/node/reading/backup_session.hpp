// node/reading/backup_session.hpp: streams to a backup the entries that follow its last one, unchanged, as
// fast as the client reads (docs/internals/protocol.md, "backup"). The response ends at the leader's commit index, so
// it has everything that was acknowledged before the request.
//
// Whenever the backup is before this member's base, it gets the archive up to there, and then the base
// (docs/internals/backups.md, RT20). Without an archive, only an empty backup can begin with the base.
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
#include "node/reading/log_session.hpp"
#include "node/reading/read_index.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class BackupSession : public LogSession, public std::enable_shared_from_this<BackupSession> {
 public:
  BackupSession(asio::io_context& io, Engine& engine, std::shared_ptr<TailReader> reader,
                const BackupRequest& request);

  void start() override;
  // A failed read has already ended the response.
  void on_readable() override {}
  void keep_alive() override {}
  void end(const std::string& reason) override;
  void abandon() override;
  bool is_done() const override { return is_done_; }

 private:
  // A chunk of the archive, which was encoded on the cleaner's thread.
  struct Chunk {
    Bytes encoded;
    Index to = 0;
    Index usable_at = 0;
    // These are the ballots of the entry before the chunk and of its last one, if the archive still knows them.
    std::optional<Ballot> previous_ballot;
    std::optional<Ballot> last_ballot;
  };

  bool send_piece() override;
  void begin(Index upto);
  bool send_entries(std::vector<EntryPtr> entries);
  bool send_state();
  bool send_chunk();
  // Returns a callback for the storage thread, which runs `on_read` on the I/O thread unless the session has
  // ended.
  template <typename Read>
  std::function<void(Result<Read>)> here(void (BackupSession::*on_read)(Read));
  void read_chunk();
  void on_chunk(Chunk chunk);
  void read_base();
  void on_base(replication::SnapshotPtr base);
  void on_state(Bytes bytes);
  void on_entries(std::vector<EntryPtr> entries);
  void wait_for_turn(std::size_t bytes_held);
  std::size_t piece_bytes_max() const;
  bool has_archive() const;
  bool knows_last_ballot() const;
  void fail_other_history();
  void fail_dropped();

  asio::io_context& io_;
  Engine& engine_;
  std::shared_ptr<ReadIndex> read_index_;

  // These two name the last entry that the backup has or was sent.
  Index last_sent_;
  Ballot last_ballot_;
  const std::uint32_t client_level_;
  Index upto_ = 0;
  // The base is set while it is being sent, and `base_sent_` counts its bytes.
  std::optional<SnapshotName> base_;
  std::uint64_t base_sent_ = 0;
  // These three hold the result of the last read until it is sent.
  Bytes state_;
  std::vector<EntryPtr> entries_;
  std::optional<Chunk> chunk_;
  // Chunks have been sent, and the base that follows them has not.
  bool is_in_gap_ = false;
  bool is_started_ = false;
  bool is_reading_ = false;
  bool is_done_ = false;
};

}  // namespace bellwether::node
