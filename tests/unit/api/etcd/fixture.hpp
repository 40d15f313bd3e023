// What the tests of etcd's calls share: a node whose store is there at once, asked by JSON or as gRPC asks.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <memory>
#include <optional>
#include <regex>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../service/fake_node.hpp"
#include "access/keyring.hpp"
#include "api/etcd/json_gateway.hpp"
#include "api/etcd/service.hpp"
#include "api/http/body_buffer.hpp"
#include "base/base64.hpp"

namespace bellwether::etcd {

// A call by gRPC, without a connection.
class FakeCall : public grpc::Call {
 public:
  FakeCall(grpc::Service& service, std::string path, const grpc::Metadata& metadata = {},
           transport::Standing standing = {})
      : client_{"127.0.0.1", true, std::move(standing)}, request_{std::move(path), metadata, {}, client_} {
    handler = service.open(*this);
  }

  const grpc::Request& request() const override { return request_; }
  void send(std::string message) override {
    if (!ended) sent.push_back(std::move(message));
  }
  bool has_room() override { return room > sent.size(); }
  void finish(grpc::Status status) override {
    if (!ended) ended = std::move(status);
  }
  void finish_at(grpc::Request::Clock::time_point time, grpc::Status status) override {
    ends_at = time;
    status_at_end = std::move(status);
  }
  void pause() override { is_paused = true; }
  void resume() override { is_paused = false; }
  void note_refused(const access::MissingCredential& lacks) override { lacking.push_back(lacks.text()); }
  void introduce(transport::RecentLogins::Principal principal) override { introduced = std::move(principal); }

  template <typename Message>
  void ask(const Message& message) {
    handler->on_message(message.SerializeAsString());
  }
  // Returns all that came since the last time.
  template <typename Message>
  std::vector<Message> take() {
    std::vector<Message> messages;
    for (const std::string& bytes : std::exchange(sent, {})) {
      EXPECT_TRUE(messages.emplace_back().ParseFromString(bytes));
    }
    return messages;
  }

 private:
  grpc::Client client_;
  grpc::Request request_;

 public:
  std::size_t room = 1'000;  // for so many messages
  std::vector<std::string> sent;
  std::optional<grpc::Status> ended;
  std::optional<grpc::Request::Clock::time_point> ends_at;
  grpc::Status status_at_end;
  bool is_paused = false;
  std::vector<std::string> lacking;
  std::optional<transport::RecentLogins::Principal> introduced;
  std::unique_ptr<grpc::Handler> handler;
};

class EtcdTest : public testing::Test {
 protected:
  explicit EtcdTest(const std::shared_ptr<const access::Keyring>& keyring = nullptr)
      : service(std::make_shared<Service>(node, io.get_executor(), Service::Options{keyring, 1'000'000})),
        gateway(node, service) {}

  // The response, or one with the status 0 if it is not there yet.
  http::Response call(http::Method method, std::string target, std::string_view body = {}) {
    http::Request request;
    request.method = method;
    request.target = std::move(target);
    http::BodyBuffer buffer;
    buffer.add(std::as_bytes(std::span(body)));
    request.message = buffer.take();
    request.grant = grant;
    answered = std::make_shared<http::Response>();
    answered->status = 0;
    waiting = gateway.answer(request, io.get_executor(),
                             [to = answered](http::Response response) { *to = std::move(response); });
    return *answered;
  }
  // The answer's text behind its status, with nothing in the header but the revision.
  std::string post(const std::string& path, std::string_view body) {
    const http::Response response = call(http::Method::post, "/v3" + path, body);
    const std::string text = response.pieces ? response.pieces->take().text : response.body;
    return std::to_string(response.status) + " " + without_ids(text);
  }
  static std::string without_ids(const std::string& text) {
    static const std::regex ids(R"re("cluster_id":"\d+","member_id":"\d+",)re");
    static const std::regex term(R"re(,"raft_term":"\d+")re");
    return std::regex_replace(std::regex_replace(text, ids, ""), term, "");
  }

  asio::io_context io{1};
  service::FakeNode node;
  std::shared_ptr<Service> service;
  JsonGateway gateway;
  std::shared_ptr<const access::Grant> grant;
  std::shared_ptr<http::Response> answered;
  std::shared_ptr<void> waiting;
};

}  // namespace bellwether::etcd
