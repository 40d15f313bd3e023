#include "api/etcd/health.hpp"

#include <health.pb.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "api/etcd/service.hpp"

namespace bellwether::etcd {
namespace {

using ::grpc::health::v1::HealthCheckResponse;

// The empty name stands for the whole server.
bool is_served(std::string_view name) {
  return name.empty() || std::ranges::any_of(Service::methods(), [name](const Service::Method& method) {
           return method.path.substr(1, method.path.rfind('/') - 1) == name;
         });
}

HealthCheckResponse answer_for(bool is_serving) {
  HealthCheckResponse response;
  response.set_status(is_serving ? HealthCheckResponse::SERVING : HealthCheckResponse::NOT_SERVING);
  return response;
}

}  // namespace

bool is_ready(service::Service& service) {
  return std::ranges::all_of(service.readiness(), &service::Service::Check::passed);
}

void HealthCalls::check(const Ptr<::grpc::health::v1::HealthCheckRequest>& request, const Asker& asker) {
  if (!is_served(request->service())) return asker.fail({Code::not_found, "unknown service"});
  asker.finish(answer_for(is_ready(service_)));
}

HealthWatch::HealthWatch(grpc::Call& call, asio::any_io_executor executor, service::Service& service)
    : call_(call), service_(service), timer_(std::move(executor)) {}

void HealthWatch::on_message(std::string_view message) {
  if (std::exchange(has_asked_, true)) return;
  // No name of a service is as long, so a longer request is not worth parsing.
  constexpr std::size_t message_bytes_max = 1024;
  ::grpc::health::v1::HealthCheckRequest request;
  if (message.size() <= message_bytes_max && request.ParseFromString(std::string(message)) &&
      is_served(request.service()))
    return look();
  // The protocol keeps such a call open, since other servers add services while they run.
  HealthCheckResponse response;
  response.set_status(HealthCheckResponse::SERVICE_UNKNOWN);
  call_.send(response.SerializeAsString());
}

void HealthWatch::look() {
  const bool is_serving = is_ready(service_);
  if (told_ != is_serving) call_.send(answer_for(is_serving).SerializeAsString());
  told_ = is_serving;
  timer_.expires_after(looks_every);
  timer_.async_wait([this, life = std::weak_ptr<int>(life_)](const std::error_code& error) {
    if (!error && !life.expired()) look();
  });
}

}  // namespace bellwether::etcd
