// node/reading/decided_question.hpp: asks the leader up to which entry everything is decided, which covers whatever was acknowledged
// before (a linearizable read, consensus.md Q2). While there is no leader the question is repeated for up to 5 s.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <tl/expected.hpp>

#include "node/engine/engine.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class DecidedQuestion : public std::enable_shared_from_this<DecidedQuestion> {
 public:
  static constexpr std::chrono::seconds leader_within{5};
  using Done = std::function<void(tl::expected<Index, ErrorAnswer>)>;

  // `hint` is for the person whose question finds no leader.
  DecidedQuestion(asio::io_context& io, Engine& engine, std::string hint);

  void ask(Done done);  // once; `done` may be called before ask() returns
  void drop();          // nobody waits for the answer any more

 private:
  void ask_leader();
  void on_answer(const replication::Answer& answer);
  void on_refused(const replication::Refused& refused);
  void tell(tl::expected<Index, ErrorAnswer> answer);

  Engine& engine_;
  const std::string hint_;
  asio::steady_timer timer_;
  std::chrono::steady_clock::time_point ask_until_;
  std::optional<replication::RequestId> asked_;
  Done done_;  // empty: it was told, or nobody waits
};

}  // namespace bellwether::node
