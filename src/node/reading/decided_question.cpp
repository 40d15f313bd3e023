#include "node/reading/decided_question.hpp"

#include <utility>
#include <variant>

#include "node/report/refusals.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds asks_again_after{100};

}  // namespace

DecidedQuestion::DecidedQuestion(asio::io_context& io, Engine& engine, std::string hint)
    : engine_(engine),
      hint_(std::move(hint)),
      timer_(io),
      ask_until_(std::chrono::steady_clock::now() + leader_within) {}

void DecidedQuestion::ask(Done done) {
  done_ = std::move(done);
  ask_leader();
}

void DecidedQuestion::drop() {
  done_ = nullptr;
  timer_.cancel();
  if (asked_) engine_.forget(*std::exchange(asked_, std::nullopt));
}

void DecidedQuestion::ask_leader() {
  auto answered = [weak = weak_from_this()](const replication::Answer& answer) {
    if (const auto self = weak.lock()) self->on_answer(answer);
  };
  asked_ = engine_.requests().add(Asker{nullptr, 0, std::move(answered)});
  timer_.expires_at(ask_until_);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->tell(tl::unexpected(
        refusal(ErrorCode::no_leader, "no leader could be asked within 5 s what is decided", self->hint_)));
  });
  engine_.step()->read(*asked_);  // last, since the answer may come at once
}

void DecidedQuestion::on_answer(const replication::Answer& answer) {
  asked_.reset();
  if (const auto* refused = std::get_if<replication::Refused>(&answer)) return on_refused(*refused);
  tell(std::get<replication::ReadDone>(answer).index);
}

void DecidedQuestion::on_refused(const replication::Refused& refused) {
  const auto now = std::chrono::steady_clock::now();
  const bool is_final = refused.code == ErrorCode::removed || refused.code == ErrorCode::leaving;
  if (is_final || now + asks_again_after > ask_until_)
    return tell(tl::unexpected(explain(refused, engine_.replica())));
  timer_.expires_after(asks_again_after);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (!error && self && self->done_) self->ask_leader();
  });
}

void DecidedQuestion::tell(tl::expected<Index, ErrorAnswer> answer) {
  const Done done = std::exchange(done_, nullptr);
  drop();
  if (done) done(std::move(answer));
}

}  // namespace bellwether::node
