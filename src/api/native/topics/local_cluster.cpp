#include "api/native/topics/local_cluster.hpp"

#include <asio/post.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <variant>

#include "api/http/body_buffer.hpp"
#include "api/native/calls.hpp"
#include "base/step_name.hpp"
#include "protocol/limits.hpp"
#include "service/rights.hpp"
#include "service/topic_service.hpp"

namespace bellwether::http {
namespace {

constexpr std::size_t redrive_batched_bytes_max = 256 * bellwether::limits::kib;

ErrorAnswer request_has_ended() { return refusal(ErrorCode::leaving, "the connection has ended"); }

// For these calls the node says `refused` only where a permission is missing.
int status_of_packet(const ErrorAnswer& error) {
  return error.code == ErrorCode::refused ? 403 : status_of(error.code);
}

}  // namespace

LocalCluster::LocalCluster(const Request& request, Exchange& exchange, asio::any_io_executor executor)
    : request_(request), exchange_(std::make_shared<Exchange*>(&exchange)), executor_(std::move(executor)) {}

LocalCluster::~LocalCluster() {
  {
    const std::scoped_lock lock(mutex_);
    is_closed_ = true;
  }
  served_.notify_one();
  if (thread_.joinable()) thread_.join();
}

// ---- on the I/O thread

asio::awaitable<bool> LocalCluster::run(std::function<void()> work) {
  thread_ = std::thread([this, work = std::move(work)] {
    work();
    const std::scoped_lock lock(mutex_);
    has_finished_ = true;
    wake_request();
  });
  const StepName step = StepName::current();
  for (Exchange& exchange = **exchange_; exchange.is_open(); step.begin()) {
    Task task;
    {
      const std::scoped_lock lock(mutex_);
      if (has_finished_) co_return true;
      task = task_;
    }
    if (!task) {
      co_await exchange.sleep();
      continue;
    }
    co_await task();
    // A call that the end of the connection has cut short has no valid result.
    if (!exchange.is_open()) break;
    const std::scoped_lock lock(mutex_);
    task_ = nullptr;
    served_.notify_one();
  }
  co_return false;
}

Refusal LocalCluster::cause_of(const std::string& error) const {
  const auto found = failures_.find(error);
  return found == failures_.end() ? refuse(400, ErrorCode::bad_packet, error) : found->second;
}

asio::awaitable<void> LocalCluster::serve_call(const redrive::Call* call, Response* response) {
  Request request;
  request.method = call->method == "GET" ? Method::get : call->method == "PUT" ? Method::put : Method::post;
  request.target = call->target;
  request.client = request_.client;
  request.grant = request_.grant;
  BodyBuffer body;
  body.add(std::as_bytes(std::span(call->body)));
  request.message = body.take();
  const auto resolved = native_routes().resolve(request);
  if (const auto* refusal = std::get_if<Refusal>(&resolved)) {
    *response = response_of(*refusal);
    co_return;
  }
  // The session has checked only that the client has a token, so the route's handler has to judge the grant. A letter's
  // headers name a part of the path, and so could lead to any other route.
  const Route& route = *std::get<const Route*>(resolved);
  if (route.right != access::Right::token || !route.traits.judges_grant ||
      !std::holds_alternative<Route::Later>(route.handler)) {
    *response = response_of(refuse(404, ErrorCode::no_log, "there is no such topic or group"));
    co_return;
  }
  Manner manner;
  *response = co_await std::get<Route::Later>(route.handler)(std::move(request), manner, **exchange_);
}

asio::awaitable<void> LocalCluster::serve_read(const ReadRequest* request, Packet* packet) {
  Exchange& exchange = **exchange_;
  const StepName step = StepName::current();
  const auto stream =
      exchange.service().logs()->open_stream(*request, request_.grant, [&exchange] { exchange.wake(); });
  stream->limit_pieces(exchange.output_share());
  while (exchange.is_open()) {
    std::optional<Packet> next = stream->take();
    if (!next) {
      co_await exchange.sleep();
      step.begin();
    } else if (const auto* place = std::get_if<ReadPlace>(&*next); place == nullptr || !place->end.empty()) {
      *packet = *std::move(next);
      break;
    }
  }
}

asio::awaitable<void> LocalCluster::serve_append(const AppendRequest* request, Packet* packet) {
  Exchange& exchange = **exchange_;
  Exchange::Question question = [&](service::Service::OnAnswered done) {
    exchange.service().logs()->append(*request, request_.grant,
                                      service::OnReply<Appended>(service::to_packet(std::move(done))));
  };
  *packet = co_await exchange.ask(std::move(question));
}

// ---- on the redrive's thread

// The caller holds the mutex, so nothing is posted once the destructor has begun.
void LocalCluster::wake_request() {
  if (is_closed_) return;
  asio::post(executor_, [weak = std::weak_ptr(exchange_)] {
    if (const auto exchange = weak.lock()) (*exchange)->wake();
  });
}

bool LocalCluster::await(Task task) {
  std::unique_lock lock(mutex_);
  task_ = std::move(task);
  wake_request();
  served_.wait(lock, [this] { return !task_ || is_closed_; });
  return !is_closed_;
}

std::unexpected<Error> LocalCluster::fail(int status, const ErrorAnswer& error) {
  const std::string text = error.message + (error.hint.empty() ? "" : " (" + error.hint + ")");
  failures_[text] = {status, error};
  const std::errc code = status == 404   ? redrive::not_found
                         : status == 409 ? redrive::conflict
                                         : std::errc::io_error;
  return failure(code, text);
}

Result<std::string> LocalCluster::call(const redrive::Call& call) {
  Response response;
  if (!await([&] { return serve_call(&call, &response); })) return fail(503, request_has_ended());
  if (response.status == 200) return std::move(response.body);
  // The text is this member's own.
  const auto body = nlohmann::ordered_json::parse(response.body);
  return fail(response.status, refusal(response.refused.value_or(ErrorCode::refused),
                                       body.value("message", ""), body.value("hint", "")));
}

Result<LogMessages> LocalCluster::read(const std::string& topic, std::uint32_t partition, Offset offset,
                                       std::uint64_t limit) {
  const ReadRequest request{.log = topic,
                            .part = partition,
                            .from = ReadFrom{ReadFrom::Kind::offset, offset},
                            .limit = limit,
                            .uncommitted = true};
  Packet packet;
  if (!await([&] { return serve_read(&request, &packet); })) return fail(503, request_has_ended());
  if (auto* messages = std::get_if<LogMessages>(&packet)) return std::move(*messages);
  if (const auto* error = std::get_if<ErrorAnswer>(&packet)) return fail(status_of_packet(*error), *error);
  // The redrive commits past the rest of the partition if it gets no messages, so only a complete read may say that.
  const std::string& end = std::get<ReadPlace>(packet).end;
  if (end == "caught-up" || end == "limit") return LogMessages();
  return fail(503, refusal(ErrorCode::retry, "the read of " + topic + " has ended early: " + end));
}

Result<void> LocalCluster::append(const redrive::Target& target, std::uint32_t partition,
                                  const records::Message& message) {
  std::size_t bytes = message.key.value_or("").size() + message.value.value_or("").size();
  for (const records::Header& header : message.headers)
    bytes += header.name.size() + header.value.value_or("").size();
  // A large job gets a batch of its own, because it may fit only alone.
  if (batched_bytes_ + bytes > redrive_batched_bytes_max) {
    if (auto flushed = flush(); !flushed) return flushed;
  }
  batches_[{target.topic, partition}].add(message);
  batched_bytes_ += bytes;
  return {};
}

Result<void> LocalCluster::flush() {
  batched_bytes_ = 0;
  for (auto& [destination, batch] : std::exchange(batches_, {})) {
    if (!append_error_) {
      if (auto appended = append_batch(destination.first, destination.second, std::move(batch)); !appended)
        append_error_ = appended.error();
    }
  }
  if (append_error_) return std::unexpected(*append_error_);
  return {};
}

Result<void> LocalCluster::append_batch(const std::string& topic, std::uint32_t partition,
                                        records::BatchBuilder batch) {
  if (batch.bytes() > bellwether::limits::client_body_bytes_max)
    return fail(413, refusal(ErrorCode::too_large, "a job has more than 8 MiB",
                             "bellwetherctl redrive compresses it"));
  AppendRequest request;
  request.to = {topic, partition};
  request.is_record_batch = true;
  request.count = batch.count();
  request.messages = std::move(batch).finish();
  Packet packet;
  if (!await([&] { return serve_append(&request, &packet); })) return fail(503, request_has_ended());
  if (const auto* error = std::get_if<ErrorAnswer>(&packet)) return fail(status_of_packet(*error), *error);
  return {};
}

}  // namespace bellwether::http
