#include "client/appender.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <exception>
#include <utility>
#include <vector>

#include "base/assert.hpp"
#include "base/wall_clock.hpp"
#include "client/describe.hpp"
#include "client/keyed_group.hpp"
#include "client/routes.hpp"
#include "client/verdict.hpp"
#include "records/key_hash.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::client {
namespace {

using std::chrono::steady_clock;
using Pause = LeaderFinder::Pause;

constexpr std::size_t remembered_groups = 1024;  // consensus.md P1
constexpr std::chrono::milliseconds answer_within_max{30'000};

// No producer gets there, so an append with such a number is always refused, and the refusal says which comes next.
constexpr Sequence sequence_out_of_reach = Sequence{1} << 52;

// The members may all be replaced while their leader stays; a moment later it is gone as well.
constexpr std::chrono::seconds members_asked_every{1};
constexpr std::string_view members_request =
    "\"members\"";  // the id that tells its answer from those to appends

Outbox::Limits outbox_limits_of(const AppenderOptions& options) {
  const std::size_t fitting = options.key ? keyed_group_bytes_max(*options.key) : options.group_bytes_max;
  return {options.groups_max, std::min(options.group_bytes_max, fitting), options.window_bytes_max};
}

}  // namespace

Appender::Appender(asio::any_io_executor executor, Members members, AppenderOptions options, Events events)
    : executor_(std::move(executor)),
      options_(options),
      events_(std::move(events)),
      members_(std::move(members)),
      finder_(members_, options.seed, events_.on_waiting),
      outbox_(outbox_limits_of(options)),
      answer_within_(options.answer_within) {
  BELLWETHER_ASSERT(options_.groups_max <= remembered_groups);
  if (!options_.former) return;
  producer_ = options_.former->producer;
  cluster_ = options_.former->cluster;
  is_resuming_ = true;
}

void Appender::start() {
  transport::start_coroutine(executor_, [self = shared_from_this()] { return self->run(); });
  if (options_.give_up_after) watch_progress();
}

bool Appender::append(std::string_view message) {
  const auto now = steady_clock::now();
  if (unacknowledged() == 0) progressed_at_ = now;
  was_full_ = !outbox_.append(message, now);
  if (was_full_) return false;
  flush_soon();
  return true;
}

void Appender::append_group(PendingGroup group) {
  if (unacknowledged() == 0) progressed_at_ = steady_clock::now();
  outbox_.add(std::move(group));
  flush_soon();
}

void Appender::go_on(ProducerId producer) {
  if (producer != producer_) return;
  waits_for_go_on_ = false;
  ready_ = is_serving_;
  flush();
}

void Appender::register_anew() {
  producer_ = no_producer;
  outbox_.window().start_numbering();
  if (!is_serving_) return;
  part(true, Pause::election);
  leader_->close();
}

void Appender::finish() {
  finishing_ = true;
  if (stopped_ || !is_done()) return;
  stop();
  if (events_.on_finished) events_.on_finished();
}

void Appender::stop() {
  stopped_ = true;
  progress_timer_.cancel();
  finder_.stop();
  if (rivals_) rivals_->stop();
  if (leader_) leader_->close();
}

// ---- one connection to a leader after the other

asio::awaitable<void> Appender::run() {
  while (!is_done()) {
    const bool reached = co_await reach_leader();
    if (!reached) co_return;
    co_await serve();
    if (stopped_) co_return;
    tidy_up_after_parting();
    // After an acknowledgement the next leader is looked for at once; without one that would be a tight loop.
    if (!progressed_) co_await finder_.pause(parting_->pause);
  }
}

asio::awaitable<bool> Appender::reach_leader() {
  Patience patience;
  if (options_.reach_within) patience.reach_by = steady_clock::now() + *options_.reach_within;
  patience.ends_when_refused = options_.ends_when_refused;
  Result<MemberConnection::Pointer> found = co_await finder_.connect(patience);
  if (stopped_) co_return false;
  if (!found) {
    const bool is_refused = found.error().code == std::errc::operation_not_permitted;
    fail(is_refused ? AppendFailure::Kind::refused : AppendFailure::Kind::unreachable,
         std::move(found.error().what));
    co_return false;
  }
  leader_ = std::move(*found);
  parting_.reset();
  progressed_ = false;
  co_return true;
}

asio::awaitable<void> Appender::serve() {
  watch_for_rivals();
  if (events_.on_registered) co_await check_cluster();
  if (parting_ || stopped_) co_return;
  if (producer_ == no_producer && !options_.has_named_groups) co_await register_producer();
  if (parting_ || stopped_) co_return;
  if (is_resuming_) co_await ask_for_next_sequence();
  if (parting_ || stopped_) co_return;
  is_serving_ = true;
  ready_ = !waits_for_go_on_;
  if (last_leader_ != leader_->address() && events_.on_leader) events_.on_leader(leader_->address());
  last_leader_ = leader_->address();
  ask_for_members();
  flush();
  while (!parting_ && !stopped_) {
    const Result<void> more = co_await leader_->receive();
    if (stopped_ || parting_) co_return;
    if (!more) co_return on_broken(more.error());
    take_answers();
  }
}

asio::awaitable<void> Appender::register_producer() {
  Packet request = RegisterRequest{};
  const std::optional<Packet> answer = co_await ask(std::move(request));
  if (!answer) co_return;
  const auto* registered = std::get_if<Registered>(&*answer);
  if (registered == nullptr) {
    co_return fail(AppendFailure::Kind::refused,
                   leader_->address() + " sent an unexpected response to a registration");
  }
  producer_ = registered->producer;
  tell_registration(1, true);
}

// Another cluster may have given the same id to somebody else, and would take what we send for repetitions.
asio::awaitable<void> Appender::check_cluster() {
  Packet request = StatusRequest{};
  const std::optional<Packet> answer = co_await ask(std::move(request));
  if (!answer) co_return;
  const auto* status = std::get_if<StatusAnswer>(&*answer);
  if (status == nullptr) {
    co_return fail(AppendFailure::Kind::refused,
                   leader_->address() + " sent an unexpected response to a status request");
  }
  if (!cluster_.empty() && !is_of_cluster(*status, cluster_)) {
    co_return fail(AppendFailure::Kind::other_cluster, leader_->address() + " belongs to the cluster " +
                                                           status->cluster + ", and not to " + cluster_);
  }
  cluster_ = status->cluster;
}

asio::awaitable<void> Appender::ask_for_next_sequence() {
  PendingGroup probe;
  probe.sequence = sequence_out_of_reach;
  probe.count = 1;
  probe.messages = Bytes::copy_of(std::string_view("\0\0\0\0", length_prefix_bytes));
  Packet request = request_for(probe);
  const std::optional<Packet> answer = co_await ask(std::move(request));
  if (answer)
    fail(AppendFailure::Kind::refused,
         leader_->address() + " acknowledged a batch that no producer can send");
}

// Returns nullopt if the connection has broken or the leader has refused. What follows from that is done.
asio::awaitable<std::optional<Packet>> Appender::ask(Packet request) {
  rivals_->owes_answer();
  Result<Packet> answer = co_await leader_->ask(std::move(request), answer_within_);
  if (stopped_ || parting_) co_return std::nullopt;
  rivals_->owes_nothing();
  if (!answer) {
    on_broken(answer.error());
    co_return std::nullopt;
  }
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer)) {
    on_error(*error);
    co_return std::nullopt;
  }
  co_return std::move(*answer);
}

void Appender::on_next_sequence(Sequence next, bool was_restored) {
  is_resuming_ = false;
  outbox_.window().number_from(next);
  tell_registration(next, false, was_restored);
}

void Appender::tell_registration(Sequence next, bool is_new, bool was_restored) {
  if (!events_.on_registered) return;
  waits_for_go_on_ = true;
  Registration registration;
  registration.cluster = cluster_;
  registration.producer = producer_;
  registration.next = next;
  registration.is_new = is_new;
  registration.was_restored = was_restored;
  events_.on_registered(registration);
}

void Appender::on_broken(const Error& error) {
  if (error.code == std::errc::timed_out) answer_within_ = std::min(2 * answer_within_, answer_within_max);
  finder_.waiting(error.what);
  members_.doubt(leader_->address());
  part(false, Pause::election);
}

void Appender::part(bool stored_nothing, Pause pause) {
  ready_ = false;
  is_serving_ = false;
  parting_ = Parting{stored_nothing, pause};
}

void Appender::tidy_up_after_parting() {
  rivals_->stop();
  leader_->close();
  if (parting_->stored_nothing && refusal_speaks_for_all()) {
    outbox_.window().send_again();
  } else {
    outbox_.window().connection_lost();
  }
}

// A leader that refuses a numbered group takes none behind it (P4), unless an earlier copy of that group is stored. Named groups do not
// depend on each other.
bool Appender::refusal_speaks_for_all() const {
  const Window& window = outbox_.window();
  return window.in_flight() <= 1 || (!options_.has_named_groups && !window.oldest().fate_unknown);
}

// ---- groups go out

// All messages of one step of the caller go together, without waiting for more than that.
void Appender::flush_soon() {
  if (flush_posted_) return;
  flush_posted_ = true;
  asio::post(executor_, [self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

// While no leader is connected, messages rather gather in one group than fill the window with small ones.
void Appender::flush() {
  if (stopped_ || !ready_) return;
  outbox_.seal();
  const bool was_idle = outbox_.window().in_flight() == 0;
  send_unsent();
  if (was_idle) watch_for_answers();
}

AppendRequest Appender::request_for(const PendingGroup& group) const {
  const std::optional<std::string>& key = group.key ? group.key : options_.key;
  AppendRequest request;
  request.producer = producer_;
  request.sequence = options_.has_named_groups ? 0 : group.sequence;
  request.key = group.name;
  request.count = group.count;
  request.lock = options_.lock;
  if (!group.traceparent.empty()) request.trace = read_traceparent(group.traceparent);
  request.to.log = options_.log;
  request.to.part = group.part ? group.part : options_.part;
  request.is_record_batch = group.is_record_batch || key.has_value();
  request.messages = key ? keyed_group(group.messages, *key, wall_clock_ms()) : group.messages;
  if (request.to.part) return request;
  request.to.hash = group.hash ? group.hash : options_.hash;
  if (key) request.to.hash = records::hash_of_key(*key);
  return request;
}

void Appender::send_unsent() {
  while (const PendingGroup* group = outbox_.window().send_next()) leader_->send(request_for(*group));
}

void Appender::watch_for_answers() {
  if (outbox_.window().in_flight() > 0) {
    leader_->expect_answer(answer_within_);
    rivals_->owes_answer();
  } else {
    leader_->answered();
    rivals_->owes_nothing();
  }
}

// Messages and acknowledgements do not touch the timer. It fires often enough to see any new wait in time.
void Appender::watch_progress() {
  const auto now = steady_clock::now();
  const bool is_idle = unacknowledged() == 0;
  if (!stopped_ && is_idle && now - progressed_at_ >= idle_max && events_.on_idle) events_.on_idle();
  if (stopped_) return;
  const auto deadline = (is_idle ? now : progressed_at_) + *options_.give_up_after;
  if (now >= deadline) return fail(AppendFailure::Kind::timed_out, finder_.reason());
  progress_timer_.expires_at(std::min<steady_clock::time_point>(deadline, now + idle_max));
  progress_timer_.async_wait([self = shared_from_this()](std::error_code) { self->watch_progress(); });
}

void Appender::watch_for_rivals() {
  rivals_ = std::make_shared<RivalWatch>(executor_, members_, leader_->address(), finder_.leader_ballot(),
                                         [self = weak_from_this()](const std::string& address) {
                                           if (const auto appender = self.lock()) appender->on_rival(address);
                                         });
  rivals_->start();
}

void Appender::on_rival(const std::string& address) {
  if (stopped_ || parting_) return;
  finder_.waiting(leader_->address() + " is silent, and " + address + " leads by now");
  members_.learn_leader(address);
  part(false, Pause::election);
  leader_->close();
}

// ---- answers come in

void Appender::take_answers() {
  while (!parting_ && !stopped_) {
    const std::optional<Result<Tagged>> answer = leader_->take_received();
    if (!answer) break;
    if (!*answer) return on_broken(answer->error());
    on_answer(**answer);
  }
  if (parting_ || stopped_) return;
  flush();
  watch_for_answers();
}

void Appender::on_answer(const Tagged& answer) {
  if (const auto* members = std::get_if<MembersAnswer>(&answer.packet)) return on_members(*members);
  if (answer.id == members_request) return;  // refused: the members known so far have to do
  const Window& window = outbox_.window();
  if (const auto* error = std::get_if<ErrorAnswer>(&answer.packet)) {
    // Named groups keep no order, so a name that was used before fails only its own group.
    if (error->is_reused_key() && options_.has_named_groups && window.in_flight() > 0)
      return on_appended({}, describe_refusal(leader_->address(), *error));
    return on_error(*error);
  }
  const auto* appended = std::get_if<Appended>(&answer.packet);
  // A name that was stored without a digest gets the original response, whatever the group holds now.
  const bool fits = appended != nullptr && window.in_flight() > 0 &&
                    (options_.has_named_groups || appended->count == window.oldest().count);
  if (fits) return on_appended(*appended);
  fail(AppendFailure::Kind::refused, leader_->address() + " sent an unexpected response");
}

void Appender::ask_for_members() {
  members_asked_at_ = steady_clock::now();
  leader_->send(MembersRequest{}, members_request);
}

void Appender::on_members(const MembersAnswer& answer) {
  std::vector<std::string> addresses;
  for (const MemberStatus& member : answer.members) addresses.push_back(member.address);
  members_.learn_all(addresses);
  if (!is_advertised(leader_->address(), answer.members)) {
    auto learn = [self = shared_from_this(), dialled = leader_->address(), listed = answer.members] {
      return learn_routes(&self->members_, dialled, listed);
    };
    transport::start_coroutine(executor_, std::move(learn));
  }
  if (events_.on_members) events_.on_members(addresses);
}

void Appender::on_appended(const Appended& answer, std::string refusal) {
  const PendingGroup group = outbox_.window().acknowledge();
  progressed_ = true;
  answer_within_ = options_.answer_within;
  finder_.worked();
  // A partition's own number selects it among any number of partitions. The hash only falls, so that responses from
  // before and after a change of the topic cannot make it alternate.
  if (options_.hash && answer.offset) options_.hash = std::min(*options_.hash, answer.part);

  Acknowledgement acknowledgement;
  acknowledgement.first_message = group.first_message;
  acknowledgement.count = group.count;
  acknowledgement.offset = answer.offset;
  acknowledgement.part = answer.part;
  acknowledgement.refusal = std::move(refusal);
  const auto now = steady_clock::now();
  progressed_at_ = now;
  acknowledgement.latency = now - group.since;
  const Violations unreported = answer.violations & ~reported_violations_;
  reported_violations_ |= unreported;
  if (unreported != 0 && events_.on_warning) events_.on_warning(warning_of(unreported));
  if (events_.on_acknowledged) events_.on_acknowledged(acknowledgement);
  if (std::exchange(was_full_, false) && events_.on_room) events_.on_room();
  if (finishing_) return finish();
  if (now - members_asked_at_ >= members_asked_every) ask_for_members();
}

void Appender::on_error(const ErrorAnswer& answer) {
  const Verdict verdict = verdict_on(answer.code);
  const std::string what = describe_refusal(leader_->address(), answer);
  if (verdict == Verdict::final) return fail(AppendFailure::Kind::refused, what, answer.code);
  if (is_resuming_ && answer.expected)
    return on_next_sequence(*answer.expected, verdict == Verdict::forgotten);
  finder_.waiting(what);
  if (verdict == Verdict::forgotten) return on_forgotten(answer);
  if (verdict == Verdict::gap) return on_gap(answer);
  if (answer.leader) members_.learn_leader(answer.leader->address);
  if (verdict == Verdict::elsewhere) return part(true, Pause::election);
  progressed_ = false;  // the same member would say the same again at once
  part(verdict == Verdict::again || verdict == Verdict::later, Pause::trouble);
}

// Only groups behind the oldest can be missed by the leader that acknowledged what is before it.
void Appender::on_gap(const ErrorAnswer& answer) {
  const Window& window = outbox_.window();
  const bool ours = answer.expected && !window.empty() && *answer.expected >= window.oldest().sequence;
  if (ours) return part(true, Pause::election);
  fail(AppendFailure::Kind::refused,
       describe_refusal(leader_->address(), answer) +
           "; but earlier batches were acknowledged: the cluster has lost them",
       answer.code);
}

// consensus.md P5. What was never sent before is known not to be stored, and may go under a new producer. So may everything
// without an answer if the cluster was restored and says from which number on nothing is stored (P10).
void Appender::on_forgotten(const ErrorAnswer& answer) {
  const Window& window = outbox_.window();
  const bool has_what_is_missing =
      answer.expected && !window.empty() && *answer.expected >= window.oldest().sequence;
  if (has_what_is_missing) return part(true, Pause::election);
  const std::uint64_t in_doubt =
      is_resuming_ ? options_.former->messages_in_doubt : outbox_.window().messages_of_unknown_fate();
  const bool may_double = in_doubt > 0 && !answer.expected;
  if (may_double && !options_.at_least_once) {
    return fail(AppendFailure::Kind::fate_unknown, describe_refusal(leader_->address(), answer), answer.code);
  }
  producer_ = no_producer;
  is_resuming_ = false;
  outbox_.window().start_numbering();
  part(true, Pause::trouble);
}

void Appender::fail(AppendFailure::Kind kind, std::string what, std::optional<ErrorCode> code) {
  const Window& window = outbox_.window();
  AppendFailure failure;
  failure.kind = kind;
  failure.what = std::move(what);
  failure.code = code;
  failure.first_message = outbox_.appended() - outbox_.unacknowledged();
  failure.in_doubt =
      code && refusal_speaks_for_all() ? window.messages_of_unknown_fate() : window.messages_in_doubt();
  failure.count = kind == AppendFailure::Kind::fate_unknown ? window.messages_of_unknown_fate()
                                                            : outbox_.unacknowledged();
  stop();
  if (events_.on_failed) events_.on_failed(failure);
}

}  // namespace bellwether::client
