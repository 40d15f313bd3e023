#include "client/tail.hpp"

#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <utility>

#include "client/describe.hpp"
#include "client/routes.hpp"
#include "client/verdict.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds tail_connects_within{1000};
// A member says something every 5 s, and `no-leader` after 5 s; twice that, and a little, is silence.
constexpr milliseconds silence_max{11'000};
// A member that has told a place and kept the stream for so long has served, also if the log had nothing new.
constexpr milliseconds served_after{250};
constexpr transport::Backoff::Range waits{milliseconds(20), milliseconds(1000)};

}  // namespace

Tail::Tail(Members members, TailOptions options, std::uint64_t seed, Events events)
    : members_(std::move(members)),
      options_(std::move(options)),
      events_(std::move(events)),
      backoff_(waits, seed) {
  if (options_.log) {
    reading_.emplace(ReadRequest{.log = options_.log->name,
                                 .part = options_.log->part,
                                 .from = options_.log->from,
                                 .reader = options_.log->reader,
                                 .limit = options_.limit,
                                 .follow = options_.follow,
                                 .local = options_.local,
                                 .uncommitted = options_.log->uncommitted});
  } else if (options_.from.kind == ReadFrom::Kind::offset) {
    next_ = options_.from.value;
  }
}

asio::awaitable<Result<Offset>> Tail::run(milliseconds patience) {
  last_progress_ = steady_clock::now();
  for (;;) {
    const std::vector<std::string> candidates = members_.candidates();
    for (const std::string& address : candidates) {
      if (is_stopped_) co_return next_.value_or(0);
      const auto asked = steady_clock::now();
      has_place_ = false;
      const Result<Step> step = co_await read_from(address);
      if (!step) co_return std::unexpected(step.error());
      if (*step == Step::finished) co_return next_.value_or(0);
      const auto ended = steady_clock::now();
      const bool has_served = last_progress_ > asked || (has_place_ && ended - asked >= served_after);
      if (!has_served) continue;
      // The patience is for the others, which may be known only now. This member may be back, too.
      last_progress_ = ended;
      break;
    }
    if (steady_clock::now() - last_progress_ > patience) co_return failure(std::errc::timed_out, reason_);
    auto executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, backoff_.next());
    co_await timer.async_wait(transport::as_result);
  }
}

void Tail::stop() {
  is_stopped_ = true;
  if (const auto member = member_.lock()) member->close();
}

asio::awaitable<Result<Tail::Step>> Tail::read_from(std::string address) {
  Result<MemberConnection::Pointer> member = co_await MemberConnection::open(address, tail_connects_within);
  if (is_stopped_) co_return Step::finished;
  if (!member) co_return go_on_elsewhere(address, member.error().what);
  member_ = *member;
  Result<Step> step = co_await read_stream(*member);
  if (step && *step == Step::again) (*member)->note_useless();
  (*member)->close();
  co_return step;
}

asio::awaitable<Result<Tail::Step>> Tail::read_stream(MemberConnection::Pointer member) {
  ask(*member);
  for (;;) {
    member->expect_answer(silence_max);
    const Result<void> more = co_await member->receive();
    if (is_stopped_) co_return Step::finished;
    if (!more) co_return go_on_elsewhere(member->address(), more.error().what);
    while (std::optional<Result<Tagged>> packet = member->take_received()) {
      if (!*packet) co_return go_on_elsewhere(member->address(), packet->error().what);
      if (const auto* listed = std::get_if<MembersAnswer>(&(*packet)->packet)) {
        co_await learn_routes(&members_, member->address(), listed->members);
        if (is_stopped_) co_return Step::finished;
      }
      const Result<std::optional<Step>> step = on_packet(*member, (*packet)->packet);
      if (!step) co_return std::unexpected(step.error());
      if (*step) co_return **step;
    }
  }
}

void Tail::ask(MemberConnection& member) const {
  if (!options_.local) member.send(MembersRequest{});
  if (reading_) return member.send(reading_->request());
  TailRequest request;
  request.from = next_ ? ReadFrom{.value = *next_} : options_.from;
  if (options_.limit) request.limit = *options_.limit - read_;
  request.follow = options_.follow;
  request.local = options_.local;
  request.details = options_.details;
  member.send(std::move(request));
}

Result<std::optional<Tail::Step>> Tail::on_packet(const MemberConnection& member, const Packet& packet) {
  if (reading_) {
    if (const auto* messages = std::get_if<LogMessages>(&packet)) return on_log_messages(member, *messages);
    if (const auto* place = std::get_if<ReadPlace>(&packet)) return on_place(member, *place);
  } else if (const auto* messages = std::get_if<Messages>(&packet)) {
    return on_messages(member, *messages);
  } else if (const auto* end = std::get_if<End>(&packet)) {
    if (!next_) next_ = end->next;
    return on_end(member, end->reason);
  }
  if (const auto* error = std::get_if<ErrorAnswer>(&packet)) return on_error(member, *error);
  if (const auto* answer = std::get_if<MembersAnswer>(&packet)) {
    std::vector<std::string> addresses;
    for (const MemberStatus& known : answer->members) addresses.push_back(known.address);
    for (const std::string& address : addresses) members_.learn(address);
    if (events_.on_members) events_.on_members(addresses);
  }
  return std::nullopt;
}

Result<std::optional<Tail::Step>> Tail::on_messages(const MemberConnection& member,
                                                    const Messages& messages) {
  on_progress();
  if (!next_) next_ = messages.offset;
  if (messages.count == 0) return std::nullopt;
  // A greater offset follows the gap of a restore or a forced recovery (LG13).
  if (messages.offset < *next_) {
    return failure(std::errc::protocol_error, member.address() + " sent offset " +
                                                  std::to_string(messages.offset) + " where " +
                                                  std::to_string(*next_) + " comes next");
  }
  next_ = messages.offset + messages.count;
  read_ += messages.count;
  const bool wants_more = events_.on_messages(messages);
  if (!wants_more || is_enough()) return Step::finished;
  return std::nullopt;
}

Result<std::optional<Tail::Step>> Tail::on_log_messages(const MemberConnection& member,
                                                        const LogMessages& messages) {
  on_progress();
  const Result<void> fits = reading_->on_messages(messages);
  if (!fits) return failure(fits.error().code, member.address() + " " + fits.error().what);
  const bool wants_more = events_.on_log_messages(messages);
  if (!wants_more || reading_->has_reached_limit()) return Step::finished;
  return std::nullopt;
}

Result<std::optional<Tail::Step>> Tail::on_place(const MemberConnection& member, const ReadPlace& place) {
  const LogReading::Passed passed = reading_->on_place(place);
  if (events_.on_place) events_.on_place(passed);
  if (!place.end.empty()) return on_end(member, place.end);
  // Each answer begins with a place, also one that fails right behind it. Only a later place says that there is nothing new.
  if (std::exchange(has_place_, true)) on_progress();
  return std::nullopt;
}

void Tail::on_progress() {
  last_progress_ = steady_clock::now();
  backoff_.reset();
  reason_.clear();
}

Tail::Step Tail::on_end(const MemberConnection& member, const std::string& reason) {
  if (reason == "caught-up" || reason == "limit") return Step::finished;
  return go_on_elsewhere(member.address(), member.address() + " ended the stream: " + reason);
}

Result<std::optional<Tail::Step>> Tail::on_error(const MemberConnection& member, const ErrorAnswer& answer) {
  if (!reading_ && answer.code == ErrorCode::offset_dropped && answer.first_offset) {
    const std::string first = std::to_string(*answer.first_offset);
    return failure(std::errc::result_out_of_range,
                   "offset " + std::to_string(next_.value_or(0)) + " is no longer kept; the log begins at " +
                       first + " at " + member.address() +
                       ": read it from there on, or ask a member that keeps more");
  }
  if (answer.code == ErrorCode::no_log)
    return failure(std::errc::no_such_file_or_directory, describe_refusal(member.address(), answer));
  if (verdict_on(answer.code) == Verdict::final) return refusal(member.address(), answer);
  return go_on_elsewhere(member.address(), describe_refusal(member.address(), answer));
}

Tail::Step Tail::go_on_elsewhere(const std::string& address, const std::string& reason) {
  members_.doubt(address);
  if (reason != reason_ && events_.on_waiting) events_.on_waiting(reason);
  reason_ = reason;
  return Step::again;
}

}  // namespace bellwether::client
