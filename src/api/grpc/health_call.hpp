// api/grpc/health_call.hpp: the client's side of one call of grpc.health.v1.Health/Check, without I/O.
// Source:  gRPC over HTTP/2, and the gRPC Health Checking Protocol.
// Threads: one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

struct nghttp2_session;

namespace bellwether::grpc {

class HealthCall {
 public:
  static constexpr std::size_t health_response_bytes_max = 64 * 1024;

  // An empty `service` means the whole server.
  HealthCall(const std::string& authority, std::string_view service, bool uses_tls);
  ~HealthCall();
  HealthCall(const HealthCall&) = delete;
  HealthCall& operator=(const HealthCall&) = delete;

  std::string take_output();
  // Empty input stands for the end of the connection.
  void add(std::string_view input);
  bool is_over() const { return is_over_; }
  // Returns an empty text if the server has responded SERVING.
  std::string problem() const;

 private:
  struct Callbacks;

  nghttp2_session* session_ = nullptr;
  std::string request_;
  std::string response_;
  std::string grpc_status_;
  std::string grpc_message_;
  std::size_t received_bytes_ = 0;
  bool is_over_ = false;
};

}  // namespace bellwether::grpc
