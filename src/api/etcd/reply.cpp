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

void Reply::drop() {
  call_ = nullptr;
  if (on_drop) std::exchange(on_drop, nullptr)();
}

}  // namespace bellwether::etcd
