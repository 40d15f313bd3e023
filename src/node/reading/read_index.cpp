#include "node/reading/read_index.hpp"

#include <utility>
#include <variant>

#include "node/report/refusals.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds retry_after{100};

}  // namespace

ReadIndex::ReadIndex(asio::io_context& io, Engine& engine, std::string hint)
    : engine_(engine),
      hint_(std::move(hint)),
      timer_(io),
      deadline_(std::chrono::steady_clock::now() + timeout) {}

void ReadIndex::ask(Done done) {
  done_ = std::move(done);
  ask_leader();
}

void ReadIndex::cancel() {
  done_ = nullptr;
  timer_.cancel();
  if (asked_) engine_.forget(*std::exchange(asked_, std::nullopt));
}

void ReadIndex::ask_leader() {
  auto answered = [weak = weak_from_this()](const replication::Answer& answer) {
    if (const auto self = weak.lock()) self->on_answer(answer);
  };
  asked_ = engine_.requests().add(Asker{nullptr, 0, std::move(answered)});
  timer_.expires_at(deadline_);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->finish(std::unexpected(
        refusal(ErrorCode::no_leader, "no leader has confirmed the commit index within 5 s", self->hint_)));
  });
  // This call comes last, because the core may respond at once.
  engine_.step()->read(*asked_);
}

void ReadIndex::on_answer(const replication::Answer& answer) {
  asked_.reset();
  if (const auto* refused = std::get_if<replication::Refused>(&answer)) return on_refused(*refused);
  finish(std::get<replication::ReadDone>(answer).index);
}

void ReadIndex::on_refused(const replication::Refused& refused) {
  const auto now = std::chrono::steady_clock::now();
  const bool is_final = refused.code == ErrorCode::removed || refused.code == ErrorCode::leaving;
  if (is_final || now + retry_after > deadline_)
    return finish(std::unexpected(explain(refused, engine_.replica())));
  timer_.expires_after(retry_after);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (!error && self && self->done_) self->ask_leader();
  });
}

void ReadIndex::finish(std::expected<Index, ErrorAnswer> answer) {
  const Done done = std::exchange(done_, nullptr);
  cancel();
  if (done) done(std::move(answer));
}

}  // namespace bellwether::node
