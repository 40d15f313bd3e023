#include "library/changes.hpp"

#include <utility>

namespace bellwether::library {

Changes::Changes(std::shared_ptr<Runtime> runtime, std::string query, std::optional<ClientError> refusal)
    : runtime_(std::move(runtime)), refusal_(std::move(refusal)), query_(std::move(query)) {}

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
  auto next = query_.next(runtime_->http(), [this] { return terms_of(*runtime_, stopped_); });
  client::HttpClient::Outcome served = co_await std::move(next);
  co_return response_in(*runtime_, std::move(served), true);
}

}  // namespace bellwether::library
