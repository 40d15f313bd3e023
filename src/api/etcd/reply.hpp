// api/etcd/reply.hpp: who has asked, and the way back. The store may answer when the call is over: such an answer is dropped.
// Threads: the I/O thread.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "api/etcd/headers.hpp"
#include "api/grpc/call.hpp"
#include "service/client_addresses.hpp"
#include "service/rights.hpp"
#include "service/token_audit.hpp"
#include "service/work_service.hpp"

namespace google::protobuf {
class MessageLite;
}  // namespace google::protobuf

namespace bellwether::etcd {

using service::GrantPtr;
template <typename Message>
using Ptr = std::shared_ptr<const Message>;  // a request, which has to be there until the store has answered

// The bytes of a response, or the reason why there is none.
using Answer = std::expected<std::string, grpc::Status>;

class Reply {
 public:
  explicit Reply(grpc::Call& call)
      : address(call.request().client.address),
        call_(&call),
        connection_(&call.request().client),
        trace_(call.request().trace) {}

  // Sends the only answer of a unary call.
  void finish(const google::protobuf::MessageLite& message);
  void finish(Answer answer);
  void fail(grpc::Status status);
  void drop();  // the call is over
  bool is_open() const { return call_ != nullptr; }
  // Returns null once the call is over.
  grpc::Call* call() const { return call_; }
  // The job has to keep this Reply alive, as a function does that holds the Asker.
  service::Requester requester() const {
    return {connection_, [this] { return !is_open(); }, trace_};
  }

  const std::string address;
  // See Answers::from_store().
  Stamp stamp;
  // Only MemberList needs the origin, so other calls leave it empty.
  service::ClientOrigin origin;
  // A call that waits for long keeps its state here, and is told when it is over.
  std::function<void()> on_drop;

 private:
  grpc::Call* call_;
  const void* connection_;
  TraceParent trace_;
};

struct Asker {
  std::shared_ptr<Reply> reply;
  GrantPtr grant;
  bool is_by_tls = false;
  service::AuditTrail* audit_trail = nullptr;

  service::Actor actor() const { return {grant, reply->address, "etcd"}; }
  void finish(const google::protobuf::MessageLite& message) const { reply->finish(message); }
  void finish(Answer answer) const {
    answer ? reply->finish(std::move(answer)) : fail(std::move(answer.error()));
  }
  void fail(grpc::Status status) const;
};

// Writes the audit line of a call that lacks a permission. `why` may be empty.
void audit_denial(service::AuditTrail* trail, const grpc::Call& call, const GrantPtr& grant,
                  std::string_view why);

}  // namespace bellwether::etcd
