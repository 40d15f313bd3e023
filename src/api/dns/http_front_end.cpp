#include "api/dns/http_front_end.hpp"

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::dns {
namespace {

// The query views the message of the HTTP request, which `kept` shares.
asio::awaitable<void> respond_by_http(std::shared_ptr<Responder> responder, Request query,
                                      [[maybe_unused]] Bytes kept, http::FrontEnd::OnResponse done) {
  std::string message = (co_await responder->respond(query, true)).value_or("");
  if (message.empty()) {
    done(http::response_of(http::refuse(400, ErrorCode::bad_packet, "the body is not a DNS query")));
  } else {
    done({.status = 200, .type = std::string(message_type), .body = std::move(message), .allowed = {}});
  }
}

}  // namespace

Subscription HttpFrontEnd::answer(const http::Request& request, asio::any_io_executor executor,
                                  OnResponse done) {
  name_.begin();
  const std::string_view named =
      http::query_value(http::target_of(request).query, "transport").value_or("tcp");
  if (request.method != http::Method::post) {
    http::Refusal refusal = http::refuse(405, ErrorCode::unknown_type, "this call takes POST");
    refusal.allowed = "POST";
    done(http::response_of(refusal));
  } else if (named != "udp" && named != "tcp") {
    done(http::response_of(http::refuse(400, ErrorCode::bad_packet, "the transport is udp or tcp")));
  } else {
    std::error_code unknown;
    const Request query{.message = request.body(),
                        .client = asio::ip::make_address(request.client, unknown),
                        .destination = asio::ip::make_address(request.destination, unknown),
                        .transport = named == "udp" ? Transport::udp : Transport::tcp,
                        .is_admitted = true};
    transport::start_coroutine(executor,
                               respond_by_http(responder_, query, request.message, std::move(done)));
  }
  return nullptr;
}

}  // namespace bellwether::dns
