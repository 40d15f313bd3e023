#include "node/joining/inquiry.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <exception>
#include <utility>
#include <variant>

#include "client/member_connection.hpp"
#include "transport/coroutine.hpp"
#include "transport/replicas.hpp"

namespace bellwether::node {

Inquiry::Inquiry(asio::io_context& io, std::vector<std::string> addresses, std::chrono::milliseconds within,
                 OnDone on_done)
    : io_(io), addresses_(std::move(addresses)), within_(within), on_done_(std::move(on_done)) {}

void Inquiry::start() {
  began_ = std::chrono::steady_clock::now();
  if (addresses_.empty()) {
    asio::post(io_, [self = shared_from_this()] { self->on_done_(self->findings_); });
    return;
  }
  for (const auto& address : addresses_) begin(ask_all_at(address));
}

void Inquiry::begin(asio::awaitable<void> part) {
  under_way_ += 1;
  auto ended = [self = shared_from_this()](const std::exception_ptr& exception) {
    if (exception) transport::report_exception(exception, "asking who is there");
    self->end_one();
  };
  transport::start_coroutine(io_.get_executor(), std::move(part), std::move(ended));
}

asio::awaitable<void> Inquiry::ask_all_at(std::string address) {
  // A name that takes longer to look up mostly belongs to a dead machine. Without this limit it would hold up each start for
  // the whole time.
  const auto replicas = co_await transport::replicas_at(address, within_ / 2);
  for (const auto& replica : replicas) begin(ask_one(address, replica));
}

asio::awaitable<void> Inquiry::ask_one(std::string address, std::string replica) {
  Packet question = StatusRequest{};
  const auto answer = co_await client::ask_once(replica, std::move(question), time_left());
  if (!answer) co_return;
  if (const auto* error = std::get_if<ErrorAnswer>(&*answer);
      error != nullptr && error->code == ErrorCode::no_leader && error->leader)
    deciding_.push_back(error->leader->address);
  const auto* status = std::get_if<StatusAnswer>(&*answer);
  if (status == nullptr) co_return;
  if (replica == address) replica.clear();
  Finding finding{std::move(address), *status, std::move(replica)};
  findings_.push_back(std::move(finding));
}

std::chrono::milliseconds Inquiry::time_left() const {
  const auto left = began_ + within_ - std::chrono::steady_clock::now();
  return std::max(std::chrono::ceil<std::chrono::milliseconds>(left), std::chrono::milliseconds(1));
}

void Inquiry::end_one() {
  if (--under_way_ == 0) on_done_(findings_);
}

}  // namespace bellwether::node
