#include "library/changes.hpp"

#include <utility>

namespace bellwether::library {
namespace {

constexpr std::chrono::seconds query_waits_for{60};
// A member that is stopping or full answers every query at once, and must not be asked without a pause.
constexpr std::chrono::milliseconds pause_without_news{50};

}  // namespace

Changes::Changes(std::shared_ptr<Runtime> runtime, std::string query, std::optional<ClientError> refusal)
    : runtime_(std::move(runtime)), query_(std::move(query)), refusal_(std::move(refusal)) {}

Expected<std::optional<Served>> Changes::next() {
  if (is_inherited()) return inherited_error();
  if (refusal_) return *refusal_;
  Expected<Served> served =
      is_stopped_ ? closed_error() : runtime_->wait_for<Served>([this] { return wait(); });
  if (is_stopped_ || runtime_->is_closed()) return std::optional<Served>();
  if (!served) return served.error();
  return std::optional(*std::move(served));
}

void Changes::stop() {
  is_stopped_ = true;
  runtime_->post([stopped = stopped_] { stopped.cancel(); });
}

asio::awaitable<Expected<Served>> Changes::wait() {
  const client::Cancellation::Hook hook(runtime_->closing(), [this] { stopped_.cancel(); });
  for (;;) {
    Expected<Served> served = closed_error();
    client::HttpCall call{.target = query_};
    if (member_.empty()) {
      served = co_await ask_store(*runtime_, std::move(call), stopped_);
      if (!served) co_return served;
      if (client::header_of(*served, "X-Consul-Index").empty()) co_return foreign_answer_error(*served);
    } else {
      call.target += "&index=" + index_ + "&wait=" + std::to_string(query_waits_for.count()) + "s";
      client::HttpTerms terms = client::terms_of_waiting(member_, query_waits_for, stopped_);
      client::HttpClient::Outcome held = co_await runtime_->http().call(std::move(call), std::move(terms));
      if (held && !client::header_of(*held, "X-Consul-Index").empty()) served = *std::move(held);
    }
    member_ = served ? served->member : std::string();
    const std::string index = served ? client::header_of(*served, "X-Consul-Index") : index_;
    if (index != std::exchange(index_, index)) co_return served;
    co_await client::pause_for(pause_without_news, stopped_);
  }
}

}  // namespace bellwether::library
