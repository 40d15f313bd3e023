// Client::lead(), and the Lead that it returns.
#include <atomic>
#include <utility>

#include "base/printable.hpp"
#include "library/background_task.hpp"
#include "library/candidacy.hpp"
#include "library/client_state.hpp"
#include "library/store_calls.hpp"

namespace bellwether {
namespace {

// The state that the handle shares with the client's thread.
struct HeldLead {
  HeldLead(std::unique_ptr<library::Candidacy> won, Fence won_fence,
           std::function<void(std::string_view)> tell)
      : candidacy(std::move(won)),
        fence(std::move(won_fence)),
        leadership(candidacy->ends()),
        on_lost(std::move(tell)) {}

  const std::unique_ptr<library::Candidacy> candidacy;
  const Fence fence;
  library::Leadership leadership;
  std::function<void(std::string_view)> on_lost;
  std::atomic<bool> is_released = false;
};

// A lost lead is not released until the program says so. The program may still be finishing its work, and a
// lock whose renewal has merely failed keeps other candidates away for a while longer.
asio::awaitable<void> hold_lead(std::shared_ptr<HeldLead> held, client::Cancellation ending) {
  // Client::close() returns only when holds() is false.
  const client::Cancellation::Hook hook(ending, [&held] { held->leadership.end(); });
  const std::string why = co_await held->candidacy->keep(held->leadership, ending);
  held->leadership.end();
  if (const auto on_lost = std::exchange(held->on_lost, {}); on_lost && !held->is_released)
    on_lost("this process no longer leads " + printable(held->fence.key) + ": " + why);
  while (!ending.is_cancelled()) co_await client::pause_for(std::chrono::hours(24), ending);
  co_await held->candidacy->give_up();
}

}  // namespace

class Lead::State {
 public:
  State(std::shared_ptr<library::Runtime> runtime, std::shared_ptr<HeldLead> won)
      : held(std::move(won)), task(std::move(runtime), [shared = held](client::Cancellation ending) {
          return hold_lead(shared, std::move(ending));
        }) {}
  ~State() { release(); }

  bool is_inherited() const { return task.is_inherited(); }

  void release() {
    if (is_inherited()) return;
    held->is_released = true;
    held->leadership.end();
    task.end();
  }

  const std::shared_ptr<HeldLead> held;
  const library::BackgroundTask task;
};

Expected<Lead> Client::try_lead(std::string_view key, const LeadOptions& options) {
  if (state_->is_inherited()) return library::inherited_error();
  if (auto error = library::refuse_name("key", key)) return *std::move(error);
  // To the cluster, a TTL of 0 means that the session never expires.
  if (options.ttl <= options.ttl.zero() || options.ttl > std::chrono::hours(24)) {
    return ClientError(ClientError::Kind::invalid, "a TTL of " + std::to_string(options.ttl.count()) +
                                                       " ms is not possible: take one of 10 s to 24 h");
  }
  auto candidacy = std::make_unique<library::Candidacy>(*state_->runtime, std::string(key), options.ttl);
  Expected<Fence> fence = state_->runtime->wait_for<Fence>([&] { return candidacy->take(options.wait); });
  if (!fence) return fence.error();
  auto held = std::make_shared<HeldLead>(std::move(candidacy), *std::move(fence), options.on_lost);
  return Lead(std::make_unique<Lead::State>(state_->runtime, std::move(held)));
}

Lead::Lead(std::unique_ptr<State> state) : state_(std::move(state)) {}
Lead::Lead(Lead&&) noexcept = default;
Lead::~Lead() { library::abandon_if_inherited(state_); }

Lead& Lead::operator=(Lead&& other) noexcept {
  Lead former(std::move(other));
  std::swap(state_, former.state_);
  return *this;
}

bool Lead::holds() const { return state_ && !state_->is_inherited() && state_->held->leadership.holds(); }

// Waiting on the client's thread would delay the renewals.
bool Lead::holds_after(std::chrono::milliseconds pause) const {
  return holds() && (state_->task.is_own_thread() || state_->held->leadership.holds_after(pause));
}

const Fence& Lead::fence() const { return state_->held->fence; }

void Lead::release() {
  if (state_) state_->release();
}

}  // namespace bellwether
