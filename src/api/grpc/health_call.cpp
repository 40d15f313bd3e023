#include "api/grpc/health_call.hpp"

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "api/grpc/message_reader.hpp"
#include "base/assert.hpp"

namespace bellwether::grpc {
namespace {

// The request and the response have one field each, so they need no generated code. These are their tags.
constexpr char service_tag = 0x0a;
constexpr char status_tag = 0x08;

std::string health_request_for(std::string_view service) {
  std::string message(1, service_tag);
  std::size_t length = service.size();
  for (; length >= 0x80; length >>= 7) message += static_cast<char>(length | 0x80);
  message += static_cast<char>(length);
  message += service;
  return prefix_of_message(message.size()) + message;
}

}  // namespace

struct HealthCall::Callbacks {
  static HealthCall& call(void* user) { return *static_cast<HealthCall*>(user); }
  static std::string_view text(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
  }

  static ssize_t read_request(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t size_max,
                              std::uint32_t* flags, nghttp2_data_source*, void* user) {
    std::string& request = call(user).request_;
    const std::size_t size = request.copy(reinterpret_cast<char*>(into), size_max);
    if (request.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                       void* user) {
    if (text(name, name_size) == "grpc-status") call(user).grpc_status_ = text(value, value_size);
    if (text(name, name_size) == "grpc-message") call(user).grpc_message_ = text(value, value_size);
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size,
                     void* user) {
    call(user).response_ += text(data, size);
    return 0;
  }
  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t, void* user) {
    call(user).is_over_ = true;
    return 0;
  }
};

HealthCall::HealthCall(const std::string& authority, std::string_view service, bool uses_tls)
    : request_(health_request_for(service)) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  BELLWETHER_ASSERT(callbacks != nullptr);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_close);
  nghttp2_session_client_new(&session_, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  BELLWETHER_ASSERT(session_ != nullptr);

  const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &no_push, 1);
  std::vector<std::pair<std::string, std::string>> headers = {{":method", "POST"},
                                                              {":scheme", uses_tls ? "https" : "http"},
                                                              {":authority", authority},
                                                              {":path", "/grpc.health.v1.Health/Check"},
                                                              {"content-type", "application/grpc"},
                                                              {"te", "trailers"}};
  std::vector<nghttp2_nv> fields;
  for (auto& [name, value] : headers) {
    fields.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                      reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
  }
  const nghttp2_data_provider body{{}, Callbacks::read_request};
  is_over_ = nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &body, nullptr) < 0;
}

HealthCall::~HealthCall() { nghttp2_session_del(session_); }

std::string HealthCall::take_output() {
  std::string output;
  while (true) {
    const std::uint8_t* data = nullptr;
    const auto size = nghttp2_session_mem_send(session_, &data);
    if (size <= 0) return output;
    output += Callbacks::text(data, static_cast<std::size_t>(size));
  }
}

void HealthCall::add(std::string_view input) {
  received_bytes_ += input.size();
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(input.data());
  if (input.empty() || received_bytes_ > health_response_bytes_max ||
      nghttp2_session_mem_recv(session_, bytes, input.size()) < 0 || nghttp2_session_want_read(session_) == 0)
    is_over_ = true;
}

std::string HealthCall::problem() const {
  if (grpc_status_.empty()) return "no gRPC response; check the port and GRPCUseTLS";
  if (grpc_status_ != "0") return "the call failed with status " + grpc_status_ + " " + grpc_message_;
  MessageReader reader;
  std::string_view rest = response_;
  const std::string_view message = reader.next(rest).value_or("");
  constexpr char serving = 1;
  constexpr char not_serving = 2;
  const char status = message.size() >= 2 && message[0] == status_tag ? message[1] : '\0';
  if (status == serving) return {};
  return status == not_serving ? "the status is NOT_SERVING" : "the status is UNKNOWN";
}

}  // namespace bellwether::grpc
