#include "api/http/forwarded.hpp"

#include <poll.h>

#include "service/store_service.hpp"

namespace bellwether::http {
namespace {

// The kernel reports the peer's close even while earlier bytes are unread (poll(2), POLLRDHUP).
bool is_closed_by_peer(int descriptor) {
  pollfd polled{.fd = descriptor, .events = POLLRDHUP, .revents = 0};
  return ::poll(&polled, 1, 0) > 0;
}

std::unexpected<Response> stopping() {
  return std::unexpected(
      response_of(refuse(503, ErrorCode::leaving, "this member is stopping", "ask another one")));
}

}  // namespace

std::expected<service::ForwardedWrites::Ticket, Response> admit_forwarded(const Request& request,
                                                                          int descriptor,
                                                                          service::Service& service) {
  if (!request.has("bellwether-forwarded")) return nullptr;
  if (service.store() != nullptr && service.store()->is_ending()) return stopping();
  if (request.method == Method::get) return nullptr;
  // A member that was frozen finds requests that their agents have given up. Such a write would undo later ones.
  if (is_closed_by_peer(descriptor))
    return std::unexpected(response_of(refuse(503, ErrorCode::retry, "the agent has given this request up")));
  if (auto ticket = service.forwarded_writes().admit()) return ticket;
  return stopping();
}

}  // namespace bellwether::http
