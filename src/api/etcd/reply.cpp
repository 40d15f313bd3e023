#include "api/etcd/reply.hpp"

#include <google/protobuf/message_lite.h>

namespace bellwether::etcd {

void Reply::finish(const google::protobuf::MessageLite& message) {
  if (call_ != nullptr) finish(Answer(message.SerializeAsString()));
}

void Reply::finish(Answer answer) {
  if (!answer) return fail(std::move(answer.error()));
  if (call_ != nullptr) call_->send(*std::move(answer));
  if (call_ != nullptr) call_->finish();
}

void Reply::fail(grpc::Status status) {
  if (call_ != nullptr) call_->finish(std::move(status));
}

void Asker::fail(grpc::Status status) const {
  if (status.code == grpc::Code::permission_denied && reply->is_open())
    audit_denial(audit_trail, *reply->call(), grant, status.denial);
  reply->fail(std::move(status));
}

void audit_denial(service::AuditTrail* trail, const grpc::Call& call, const GrantPtr& grant,
                  std::string_view why) {
  const std::string_view path = call.request().path;
  service::audit_refusal(trail, {grant, call.request().client.address, "etcd"},
                         path.substr(path.rfind('.') + 1), why);
}

void Reply::drop() {
  call_ = nullptr;
  if (on_drop) std::exchange(on_drop, nullptr)();
}

}  // namespace bellwether::etcd
