// api/etcd/requests.hpp: makes a request of the bytes of a message, by a worker if these are many (docs/internals/calm.md, CA1).
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/etcd/costs.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/reply.hpp"
#include "api/grpc/call.hpp"
#include "service/work_service.hpp"

namespace bellwether::etcd {

template <typename Request>
using Parsed = std::expected<Ptr<Request>, Status>;

template <typename Request>
Parsed<Request> parse(std::string_view message) {
  constexpr std::size_t unknown_bytes_max = 64 * 1024;
  auto request = std::make_shared<Request>();
  if (!request->ParseFromArray(message.data(), static_cast<int>(message.size())))
    return std::unexpected(
        Status{Code::internal, "the message is not a valid " + std::string(request->GetTypeName())});
  // The I/O thread would have to free the unknown fields one by one.
  if (message.size() > unknown_bytes_max) request->DiscardUnknownFields();
  return request;
}

// A stream takes no messages as long as there is a reason for a pause.
class Pauses {
 public:
  explicit Pauses(grpc::Call& call) : call_(call) {}
  void begin() {
    if (reasons_++ == 0) call_.pause();
  }
  void end() {
    if (--reasons_ == 0) call_.resume();
  }

 private:
  grpc::Call& call_;
  int reasons_ = 0;
};

// Calls `take` with the next request of a stream. The stream pauses while a worker parses, so that its requests keep their order.
// `make_requester` returns the Requester, which has to be gone when `pauses` is.
template <typename Request, typename Take, typename MakeRequester>
void parse_in_order(service::WorkService& workers, std::string_view message, Pauses& pauses, Take take,
                    const MakeRequester& make_requester) {
  if (workers.takes_at_once(cost_of_parsing(message, false))) return take(parse<Request>(message));
  pauses.begin();
  auto done = [&pauses, take = std::move(take)](const Parsed<Request>& request) {
    take(request);
    pauses.end();
  };
  workers.put_aside([copy = std::string(message)] { return parse<Request>(copy); }, std::move(done),
                    make_requester());
}

}  // namespace bellwether::etcd
