#include "client/leader_finder.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <utility>

#include "client/describe.hpp"
#include "client/routes.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::client {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds connect_within{1000};
constexpr milliseconds answer_within{1000};
// An election takes a few heartbeats of 100 ms, and asking costs little: so much can a client lose by
// waiting.
constexpr transport::Backoff::Range election_range{milliseconds(10), milliseconds(100)};
constexpr transport::Backoff::Range absence_range{milliseconds(20), milliseconds(1000)};
constexpr int redirects_max = 3;  // within one round; members that point at each other get a pause between
constexpr const char* tunnel_advice =
    " (through a tunnel, forward the leader's port too and name it; published ports need "
    "--advertise-outside)";

}  // namespace

LeaderFinder::LeaderFinder(Members& members, std::uint64_t seed,
                           std::function<void(const std::string&)> on_waiting)
    : members_(members),
      election_(election_range, seed),
      absence_(absence_range, seed),
      on_waiting_(std::move(on_waiting)) {}

asio::awaitable<Result<MemberConnection::Pointer>> LeaderFinder::connect(Patience patience) {
  while (!is_stopped_) {
    MemberConnection::Pointer leader = co_await ask_round();
    if (leader) co_return leader;  // which may refuse, for the same reason again
    if (is_refused_ && patience.ends_when_refused)
      co_return failure(std::errc::operation_not_permitted, why_);
    if (auto error = impatience(patience)) co_return std::unexpected(std::move(*error));
    waiting(why_);
    co_await pause(answered_ ? Pause::election : Pause::trouble);
  }
  co_return failure(std::errc::operation_canceled, "the search for the leader was stopped");
}

asio::awaitable<void> LeaderFinder::pause(Pause kind) {
  auto executor = co_await asio::this_coro::executor;
  asio::steady_timer timer(executor, wait_for(kind));
  co_await timer.async_wait(transport::as_result);
}

milliseconds LeaderFinder::wait_for(Pause kind) {
  return kind == Pause::election ? election_.next() : absence_.next();
}

void LeaderFinder::worked() {
  election_.reset();
  absence_.reset();
  reason_.clear();
}

void LeaderFinder::waiting(const std::string& reason) {
  if (is_stopped_ || reason == reason_) return;
  reason_ = reason;
  if (on_waiting_) on_waiting_(reason);
}

asio::awaitable<MemberConnection::Pointer> LeaderFinder::ask_round() {
  answered_ = false;
  is_refused_ = false;
  has_login_failed_ = false;
  failed_.clear();
  const std::vector<std::string> candidates = members_.candidates();
  for (const std::string& address : candidates) {
    MemberConnection::Pointer leader = co_await follow(address);
    if (leader) co_return leader;
  }
  co_return nullptr;
}

// From one member along its hints to the one that says itself that it leads.
asio::awaitable<MemberConnection::Pointer> LeaderFinder::follow(std::string address) {
  for (int redirects = 0; redirects <= redirects_max; ++redirects) {
    // Several followers may still name the same dead leader: it is tried once a round.
    if (std::find(failed_.begin(), failed_.end(), address) != failed_.end()) co_return nullptr;
    Result<MemberConnection::Pointer> member = co_await MemberConnection::open(address, connect_within);
    if (!member) {
      note_failure(address, member.error());
      co_return nullptr;
    }
    Packet question = LeaderRequest{};
    Result<Packet> answer = co_await (*member)->ask(std::move(question), answer_within);
    if (!answer) {
      (*member)->note_useless();
      note_failure(address, answer.error());
      co_return nullptr;
    }
    reached_ = true;
    answered_ = true;
    if (const auto* refused = std::get_if<ErrorAnswer>(&*answer)) {
      (*member)->note_useless();  // a service's name may lead to one that is no member yet
      why_ = address + ": " + describe(*refused);
      is_refused_ = is_refused_ || refused->code == ErrorCode::refused;
      co_return nullptr;
    }
    const auto* known = std::get_if<LeaderAnswer>(&*answer);
    if (known == nullptr || !known->leader) {
      (*member)->note_useless();
      co_await ask_why(*member);
      co_return nullptr;
    }
    const std::string next = co_await next_address(*member, *known->leader);
    if (next.empty()) co_return nullptr;
    if (next == address) {
      members_.learn_leader(address);
      ballot_ = known->ballot;
      co_return *member;
    }
    members_.learn_leader(known->leader->address);
    address = next;
  }
  co_return nullptr;
}

// Returns the dialled address if this member is the leader, and an empty string if its hint is of no use. Behind a
// published port or a tunnel, only the id tells whether the member is the leader that it names.
asio::awaitable<std::string> LeaderFinder::next_address(MemberConnection::Pointer member, LeaderInfo leader) {
  const std::string dialled = member->address();
  if (leader.address == dialled && members_.cluster().empty()) co_return dialled;
  const std::optional<StatusAnswer> status = co_await identify(member);
  if (!status) co_return std::string();
  if (status->id == leader.id) co_return dialled;
  const std::string next = members_.route_to(leader.address);
  why_ = next + " is named as the leader, but does not confirm it";
  if (next == dialled || !is_advertised(dialled, status->members)) {
    why_ = dialled + " is a follower, and the leader, member " + std::to_string(number(leader.id)) +
           ", cannot be reached at " + next + tunnel_advice;
  }
  if (next != dialled) co_return next;
  member->note_useless();
  co_return std::string();
}

// Returns nullopt, and notes why, if the member does not respond or belongs to another cluster.
asio::awaitable<std::optional<StatusAnswer>> LeaderFinder::identify(MemberConnection::Pointer member) {
  const std::string dialled = member->address();
  Packet question = StatusRequest{};
  const Result<Packet> answer = co_await member->ask(std::move(question), answer_within);
  const auto* status = answer ? std::get_if<StatusAnswer>(&*answer) : nullptr;
  if (status == nullptr) {
    why_ = answer ? dialled + " is not a member yet" : answer.error().what;
    co_return std::nullopt;
  }
  if (members_.is_seed(dialled)) {
    if (!members_.cluster().empty() || !is_advertised(dialled, status->members))
      members_.expect_cluster(status->cluster);
  } else if (!members_.cluster().empty() && !is_of_cluster(*status, members_.cluster())) {
    why_ = "from this machine " + dialled + " leads to another cluster" + tunnel_advice;
    members_.doubt(dialled);
    co_return std::nullopt;
  }
  co_await learn_routes(&members_, dialled, status->members);
  co_return *status;
}

asio::awaitable<void> LeaderFinder::ask_why(MemberConnection::Pointer member) {
  const std::optional<StatusAnswer> status = co_await identify(member);
  if (!status) co_return;
  for (const MemberStatus& known : status->members) members_.learn(known.address);
  why_ = "no leader yet: " + describe_no_leader(*status);
}

std::optional<Error> LeaderFinder::impatience(const Patience& patience) const {
  const auto now = std::chrono::steady_clock::now();
  const bool unreached = !reached_ && patience.reach_by && now >= *patience.reach_by;
  const bool over = patience.finish_by && now >= *patience.finish_by;
  if (!unreached && !over) return std::nullopt;
  std::string tried;
  for (const std::string& address : members_.candidates()) tried += (tried.empty() ? "" : ", ") + address;
  const std::string head = reached_ ? "no leader was found through " : "no member can be reached at ";
  return Error{std::make_error_code(std::errc::timed_out), head + tried + "; last: " + why_};
}

void LeaderFinder::note_failure(const std::string& address, const Error& error) {
  failed_.push_back(address);
  members_.doubt(address);
  // A failed login explains the wait better than another member that is down.
  const bool is_login = error.code == std::errc::protocol_error || error.code == login_pending;
  if (!answered_ && (is_login || !has_login_failed_)) why_ = error.what;
  has_login_failed_ = has_login_failed_ || is_login;
}

}  // namespace bellwether::client
