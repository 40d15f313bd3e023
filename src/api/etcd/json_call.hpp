// api/etcd/json_call.hpp: a call that came as JSON by HTTP/1.1, in the form in which gRPC's calls come. So each call is written once.
// Source:  https://github.com/grpc-ecosystem/grpc-gateway, whose answers etcd's clients know.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/etcd/errors.hpp"
#include "api/etcd/json.hpp"
#include "api/etcd/service.hpp"
#include "api/grpc/call.hpp"
#include "api/http/front_end.hpp"
#include "api/http/pieces.hpp"
#include "base/step_name.hpp"
#include "service/work_service.hpp"

namespace bellwether::etcd {

// {"error":"etcdserver: …","code":5,"message":"etcdserver: …"}, and "reason" if the status has one.
http::Response response_of(const Status& error);

class JsonCall : public grpc::Call, public http::Pieces, public std::enable_shared_from_this<JsonCall> {
 public:
  // `done` gets the answer to a call of one request, and of a stream its first message or why there is none.
  JsonCall(const Service::Method& method, const http::Request& request, service::WorkService& workers,
           http::FrontEnd::OnResponse done);

  // The body has one message, or several for a stream.
  void begin(grpc::Service& service, const http::Request& request);

  const grpc::Request& request() const override { return request_; }
  void send(std::string message) override;
  bool has_room() override;
  void finish(Status status) override;
  void finish_at(grpc::Request::Clock::time_point, Status) override {}  // the connection ends with its token
  void pause() override { is_paused_ = true; }
  void resume() override;
  void introduce(transport::RecentLogins::Principal) override {}  // http::Permission has done so
  void note_refused(const access::MissingCredential& lacks) override { client_lacks_ = lacks; }

  void start(std::function<void()> on_more) override { on_more_ = std::move(on_more); }
  Piece take() override;
  Piece dismiss(const ErrorAnswer& why) override;
  std::size_t kept_bytes() const override { return unwritten_bytes_ + text_bytes_; }

 private:
  service::Requester requester();
  void on_read(std::expected<std::vector<std::string>, Status> messages);
  void deliver();
  void write();
  void write_aside();
  void on_written(std::vector<std::string> chunks);
  void add(std::string text);
  std::string take_text();
  void tell();
  void answer(http::Response response);

  const Service::Method& method_;
  service::WorkService& workers_;
  StepName name_;
  grpc::Client client_;
  grpc::Request request_;
  http::FrontEnd::OnResponse done_;  // empty: it was called
  std::function<void()> on_more_;
  std::optional<access::MissingCredential> client_lacks_;
  std::deque<std::string> messages_;  // that the handler is still to get

  // An answer goes from `unwritten_` through `writing_`, if it is long, to `texts_`, which the client is still to get.
  std::deque<std::string> unwritten_;
  std::shared_ptr<LongJson> writing_;
  std::deque<std::string> texts_;
  std::size_t text_bytes_ = 0;
  // These two count the messages that are not whole in `texts_` yet, and the one in `writing_`.
  std::size_t unwritten_bytes_ = 0;
  std::size_t writing_bytes_ = 0;
  bool is_working_ = false;    // a worker has `writing_`
  std::optional<Status> end_;  // that the handler has given
  bool is_told_ = false;       // `texts_` has the end

  bool is_read_ = false;
  bool is_paused_ = false;
  bool is_delivering_ = false;
  bool has_ended_ = false;  // the handler knows that no more messages come
  bool lacks_room_ = false;
  std::unique_ptr<grpc::Handler> handler_;  // destroyed first
};

}  // namespace bellwether::etcd
