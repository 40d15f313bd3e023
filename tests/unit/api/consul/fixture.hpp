// What the tests of Consul's calls share: a node whose store is there at once, without a cluster.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../service/fake_node.hpp"
#include "api/consul/front_end.hpp"
#include "api/http/body_buffer.hpp"

namespace bellwether::consul {

using service::FakeNode;

class FrontEndTest : public testing::Test {
 protected:
  using Method = http::Method;

  // The response, or one with the status 0 if it is not there yet.
  http::Response call(Method method, std::string target, std::string_view body = {}) {
    http::Request request;
    request.method = method;
    request.target = std::move(target);
    http::BodyBuffer buffer;
    buffer.add(std::as_bytes(std::span(body)));
    request.message = buffer.take();
    request.client = client;
    request.grant = grant;
    request.headers = headers;
    answered = std::make_shared<http::Response>();
    answered->status = 0;
    waiting = front_end.answer(request, io.get_executor(),
                               [to = answered](http::Response response) { *to = std::move(response); });
    return *answered;
  }
  http::Response get(std::string target) { return call(Method::get, std::move(target)); }
  http::Response put(std::string target, std::string_view body) {
    return call(Method::put, std::move(target), body);
  }

  // Returns the body, also if it comes in pieces.
  static std::string whole(const http::Response& response) {
    std::string text = response.body;
    for (bool is_over = !response.pieces; !is_over;) {
      const auto piece = response.pieces->take();
      text += piece.text;
      is_over = piece.is_last;
    }
    return text;
  }

  // Returns the JSON as another library indents it.
  static std::string indented(const std::string& json) {
    return nlohmann::ordered_json::parse(json).dump(4) + "\n";
  }

  static std::string header(const http::Response& response, std::string_view name) {
    for (const http::Header& header : response.headers) {
      if (header.name == name) return header.value;
    }
    return "(none)";
  }

  std::string client = "127.0.0.1";
  std::shared_ptr<const access::Grant> grant;
  std::vector<http::Header> headers;
  asio::io_context io{1};
  FakeNode node;
  FrontEnd front_end{node, std::chrono::seconds(10)};
  std::shared_ptr<http::Response> answered;
  std::shared_ptr<void> waiting;
};

}  // namespace bellwether::consul
