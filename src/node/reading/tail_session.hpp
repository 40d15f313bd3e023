// node/reading/tail_session.hpp: one `tail` request being answered: streams decided messages from some place on, as fast as its
// reader takes them (docs/protocol.md, "tail"). It first asks the leader what is decided (read index), unless it is local or
// follows from an offset on. Without `follow` it ends there, and the last messages are those before that.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "node/engine/engine.hpp"
#include "node/reading/decided_question.hpp"
#include "node/reading/log_session.hpp"
#include "node/reading/message_slices.hpp"
#include "node/reading/tail_reader.hpp"
#include "node/reading/unpacked_stretch.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class TailSession : public LogSession, public std::enable_shared_from_this<TailSession> {
 public:
  TailSession(asio::io_context& io, Engine& engine, std::shared_ptr<TailReader> reader,
              const TailRequest& request, Events events);

  void start() override;
  std::uint64_t sent_bytes() const override { return sent_bytes_; }
  void on_readable() override;
  void keep_alive() override;  // tells a follower that nothing was lost, if it heard nothing for a while
  void end(const std::string& reason) override;
  void abandon() override;
  bool is_done() const override { return done_; }

 private:
  bool send_piece() override;
  void ask_leader();
  void begin(Offset end);  // of what is decided
  void begin_at(Offset first);
  Index end_on_disk() const;  // of the decided entries that are durable here
  void find_time();
  void on_time_found(Index searched_to, Result<std::optional<Offset>> found);
  std::optional<Offset> find_time_in_memory(Index from) const;
  void fail(const ErrorAnswer& error);
  void fail_dropped(Offset offset);
  void answer_last(const Packet& packet);

  bool wants_details() const { return request_.details && !request_.text; }
  bool is_paused() const;
  Offset bound() const;  // as far as this session may go now
  bool send_next();      // false: it has to wait for the disk or a worker
  Offset offset_behind(Index index) const;
  // The entry that brings message next_, and its own first message's offset; none: neither memory nor what was
  // fetched last holds it.
  std::optional<std::pair<Index, Offset>> place() const;
  EntryPtr entry_at(Index index) const;
  void fetch();
  void keep_fetched(storage::EntriesFrom entries);
  std::size_t piece_bytes_max() const;
  void on_fetched(Result<storage::EntriesFrom> entries);
  bool wait_for_repair(const Error& damage);  // false: there is no use in it, or no time left
  void fail_unreadable(const Error& error);
  bool walk_to_next(Index index, Offset entry_offset);
  bool unpack_at_once(const Entry& entry, Offset entry_offset, Offset from);
  void unpack_on_worker(EntryPtr entry, Offset entry_offset);
  void drop_unpacked_if_sent();
  std::size_t held_bytes() const { return fetched_bytes_ + unpacked_.bytes(); }
  Messages collect(Index index, Offset entry_offset);
  std::size_t kept_alive_by(Index first, Index end) const;
  void send(Messages messages);
  void send_as_text(const Messages& messages);
  void send_long_text(Messages messages, std::size_t bytes);
  void send_place();  // no message, but the next offset and who leads

  Engine& engine_;
  std::shared_ptr<TailReader> reader_;
  TailRequest request_;
  Events events_;
  asio::steady_timer timer_;
  std::shared_ptr<DecidedQuestion> question_;
  std::chrono::steady_clock::time_point last_sent_;
  Offset first_ = 0;  // where it begins, once it is started
  Offset next_ = 0;
  // How far this session has come in which entry, so that no piece searches an entry of a million messages from its front.
  Index walked_in_ = 0;
  MessagePlace walked_to_;
  std::optional<Offset> until_;   // where it ends by itself
  storage::EntriesFrom fetched_;  // entries that memory no longer holds
  std::size_t fetched_bytes_ = 0;
  UnpackedStretch unpacked_;
  bool is_unpacking_ = false;  // on a worker
  bool started_ = false;       // knows where it begins and ends
  bool fetching_ = false;
  bool is_escaping_ = false;                                          // on a worker
  std::optional<std::chrono::steady_clock::time_point> repaired_by_;  // it waits for what it could not fetch
  std::uint64_t sent_bytes_ = 0;
  bool done_ = false;
};

}  // namespace bellwether::node
