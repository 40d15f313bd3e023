// The registry's tests share this fixture: the front end on a node whose store responds at once.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "../../service/fake_node.hpp"
#include "../../service/held_back_work.hpp"
#include "api/registry/front_end.hpp"

namespace bellwether::registry {

using nlohmann::json;
using testing::HasSubstr;
using HttpMethod = http::Method;

struct AuditedNode : service::FakeNode {
  void audit(const std::string& line) override { lines.push_back(line); }

  std::vector<std::string> lines;
};

// A call in flight. Its status is 0 until it has a response.
struct Pending {
  std::shared_ptr<http::Response> response;
  Subscription handle;

  int status() const { return response->status; }
  json body() const { return json::parse(response->body); }
  // Returns 200, or the error code.
  int code() const { return status() < 400 ? status() : body().at("error_code").get<int>(); }
  std::string message() const { return body().value("message", ""); }
  SchemaId id() const { return body().at("id").get<SchemaId>(); }
  int version() const { return body().at("version").get<int>(); }
};

inline Pending begin_call(FrontEnd& front_end, asio::io_context& io, HttpMethod method, std::string target,
                          const std::string& body, service::GrantPtr grant = nullptr) {
  http::Request request;
  request.method = method;
  request.target = std::move(target);
  request.message = Bytes::of(std::string(http::limits::message_prefix_bytes, '\0') + body);
  request.client = "192.0.2.1";
  request.grant = std::move(grant);
  const auto response = std::make_shared<http::Response>();
  response->status = 0;
  auto handle = front_end.answer(request, io.get_executor(), [response](http::Response given) {
    EXPECT_EQ(response->status, 0) << "a second response";
    *response = std::move(given);
  });
  return {response, std::move(handle)};
}

inline json avro_field(const std::string& name, const json& type) { return {{"name", name}, {"type", type}}; }

inline json optional_field(const std::string& name, const std::string& type = "int") {
  return {{"name", name}, {"type", json::array({"null", type})}, {"default", nullptr}};
}

// Returns the request for an Avro record. Records that differ only in their `doc` are compatible.
inline json avro_record(const std::string& doc, const std::vector<json>& fields = {},
                        const std::string& name = "Order") {
  const json record = {{"type", "record"}, {"name", name}, {"doc", doc}, {"fields", fields}};
  return {{"schema", record.dump()}};
}

inline json with(json request, const json& more) {
  request.update(more);
  return request;
}

inline json reference_to(const std::string& name, const std::string& subject, int version) {
  const json reference = {{"name", name}, {"subject", subject}, {"version", version}};
  return {{"references", json::array({reference})}};
}

inline json part_record(const std::string& doc = "part") { return avro_record(doc, {}, "Part"); }

inline json record_with_part(int version, const std::string& subject = "part") {
  return with(avro_record("whole", {optional_field("part", "Part")}), reference_to("Part", subject, version));
}

class RegistryTest : public testing::Test {
 protected:
  RegistryTest() { restart({.store_bytes_max = std::uint64_t{64} << 20}); }

  void restart(const FrontEnd::Options& options) { front_end.emplace(node, io.get_executor(), options); }
  void settle() {
    do {
      io.restart();
    } while (io.poll() > 0);
  }
  Pending call(HttpMethod method, std::string target, const std::string& body = {}) {
    Pending pending = begin_call(*front_end, io, method, std::move(target), body, grant);
    settle();
    return pending;
  }
  Pending get(std::string target) { return call(HttpMethod::get, std::move(target)); }
  Pending remove(std::string target) { return call(HttpMethod::remove, std::move(target)); }
  Pending post(std::string target, const json& body) {
    return call(HttpMethod::post, std::move(target), body.dump());
  }
  Pending put(std::string target, const json& body) {
    return call(HttpMethod::put, std::move(target), body.dump());
  }
  Pending add(const std::string& subject, const json& body) {
    return post("/subjects/" + subject + "/versions", body);
  }
  std::string text(std::string target) { return get(std::move(target)).response->body; }

  // An empty subject stands for the global setting.
  int level(const std::string& subject, const std::string& name) {
    return put("/config/" + subject, {{"compatibility", name}}).code();
  }
  int mode(const std::string& subject, const std::string& name) {
    return put("/mode/" + subject + "?force=true", {{"mode", name}}).code();
  }
  void remove_for_good(const std::string& path) {
    ASSERT_EQ(remove(path).code(), 200);
    ASSERT_EQ(remove(path + "?permanent=true").code(), 200);
  }
  void use_token(const std::string& permissions) {
    grant = std::make_shared<const access::Grant>(access::Grant::read("app " + permissions).value());
  }
  Revision revision() const { return node.keys.store.revision(); }

  asio::io_context io{1};
  AuditedNode node;
  service::HeldBackWork held;
  std::optional<FrontEnd> front_end;
  service::GrantPtr grant;
};

}  // namespace bellwether::registry
