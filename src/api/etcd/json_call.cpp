#include "api/etcd/json_call.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json_text.hpp"
#include "protocol/limits.hpp"

namespace bellwether::etcd {
namespace {

constexpr std::size_t waiting_bytes_max = 256 * 1024;
// An answer with more text than this is sent in chunks of this size at most.
constexpr std::size_t chunk_bytes_max = 512 * 1024;
// These two count the bytes of a message. Some clients of streams take each chunk for one message, so a batch of events is not cut.
constexpr std::size_t answer_piece_bytes = 128 * 1024;
constexpr std::size_t stream_piece_bytes = 512 * 1024;
// A chunk has room for an event with the largest value and the one before it.
constexpr std::size_t line_chunk_bytes_max = 5 * 1024 * 1024;
constexpr std::string_view line_front = "{\"result\":";
constexpr std::string_view line_end = "}\n";
constexpr const char* json_type = "application/json";

// Somebody without a grant was let in all the same: the node is open to him.
transport::Standing standing_of(const http::Request& request) {
  transport::Standing standing;
  if (!request.grant) return standing;
  standing.kind = transport::Standing::Kind::program;
  standing.grant = *request.grant;
  return standing;
}

// One field can have all of a transaction's answer, so a piece may be too long to be sent, or freed, in one go.
std::vector<std::string> chunks_of(std::string text, std::size_t bytes_max) {
  std::vector<std::string> chunks;
  for (std::size_t at = 0; text.size() > bytes_max && at < text.size(); at += bytes_max)
    chunks.push_back(text.substr(at, bytes_max));
  if (chunks.empty()) chunks.push_back(std::move(text));
  return chunks;
}

// In a stream an error has another form, whether it comes first or later.
std::string error_line(const Status& status) {
  return "{\"error\":{\"grpc_code\":" + std::to_string(static_cast<int>(status.code)) +
         ",\"http_code\":" + std::to_string(http_status_of(status.code)) + ",\"message\":\"" +
         json_escaped(status.text) + "\"}}\n";
}

}  // namespace

http::Response response_of(const Status& error) {
  const std::string text = "\"" + json_escaped(error.text) + "\"";
  const std::string code = std::to_string(static_cast<int>(error.code));
  const std::string reason = error.reason.empty() ? "" : ",\"reason\":\"" + json_escaped(error.reason) + "\"";
  return {.status = http_status_of(error.code),
          .type = json_type,
          .body = "{\"error\":" + text + ",\"code\":" + code + ",\"message\":" + text + reason + "}",
          .allowed = {}};
}

JsonCall::JsonCall(const Service::Method& method, const http::Request& request, service::WorkService& workers,
                   http::FrontEnd::OnResponse done)
    : method_(method),
      workers_(workers),
      client_{request.client, request.is_by_tls, standing_of(request)},
      request_{std::string(method.path), {}, {}, client_, request.trace},
      done_(std::move(done)) {}

service::Requester JsonCall::requester() {
  return {&client_, [weak = weak_from_this()] { return weak.expired(); }};
}

void JsonCall::begin(grpc::Service& service, const http::Request& request) {
  if (request.header("grpc-metadata-hasleader") == "true") request_.metadata.add("hasleader", "true");
  request_.metadata.add("host", request.header("host").substr(0, bellwether::limits::address_bytes_max));
  handler_ = service.open(*this);
  name_ = StepName::current();
  if (end_) return;  // it may not do this, whatever the body says
  const std::string_view body = request.body();
  const auto read = [&method = method_, body] { return messages_of(body, method.request, method.is_stream); };
  if (workers_.takes_at_once(cost_of_reading_json(body))) return on_read(read());
  workers_.put_aside([read, keeps_body = request.message] { return read(); },
                     [this, weak = weak_from_this()](auto messages) {
                       if (const auto self = weak.lock()) on_read(std::move(messages));
                     },
                     requester());
}

void JsonCall::on_read(std::expected<std::vector<std::string>, Status> messages) {
  if (!messages) return finish(std::move(messages.error()));
  std::ranges::move(*messages, std::back_inserter(messages_));
  is_read_ = true;
  deliver();
}

// The handler may ask for a pause, or finish the call, with each message.
void JsonCall::deliver() {
  if (!is_read_ || std::exchange(is_delivering_, true)) return;
  while (!messages_.empty() && !is_paused_ && !end_ && has_room()) {
    const std::string message = std::move(messages_.front());
    messages_.pop_front();
    handler_->on_message(message);
  }
  if (messages_.empty() && !is_paused_ && !end_ && !std::exchange(has_ended_, true)) handler_->on_end();
  is_delivering_ = false;
}

void JsonCall::resume() {
  is_paused_ = false;
  deliver();
}

// ---- answers

void JsonCall::send(std::string message) {
  if (end_) return;
  unwritten_bytes_ += message.size();
  unwritten_.push_back(std::move(message));
  write();
}

void JsonCall::finish(Status status) {
  if (end_) return;
  end_ = std::move(status);
  tell();
}

// The next piece is written while the socket takes the last one (docs/internals/calm.md, CA7).
void JsonCall::write() {
  while (!is_working_ && (writing_ || !unwritten_.empty()) && text_bytes_ < waiting_bytes_max) {
    if (writing_) {
      write_aside();
      continue;
    }
    std::string message = std::move(unwritten_.front());
    unwritten_.pop_front();
    // The text has two or three times the bytes of the message.
    if (workers_.takes_at_once({.bytes = 2 * message.size()})) {
      unwritten_bytes_ -= message.size();
      std::string json = json_of(message, method_.response);
      if (method_.is_stream) json.insert(0, line_front).append(line_end);
      add(std::move(json));
    } else {
      writing_bytes_ = message.size();
      writing_ = std::make_shared<LongJson>(std::move(message), method_.response,
                                            method_.is_stream ? stream_piece_bytes : answer_piece_bytes);
    }
  }
  tell();
}

void JsonCall::write_aside() {
  is_working_ = true;
  auto work = [json = writing_, is_stream = method_.is_stream] {
    const bool is_first = !json->has_begun();
    std::string text = json->next();
    if (is_stream && is_first) text.insert(0, line_front);
    if (is_stream && json->is_over()) text += line_end;
    return chunks_of(std::move(text), is_stream ? line_chunk_bytes_max : chunk_bytes_max);
  };
  auto done = [this, weak = weak_from_this()](std::vector<std::string> chunks) {
    if (const auto self = weak.lock()) on_written(std::move(chunks));
  };
  workers_.put_aside(std::move(work), std::move(done), requester());
}

void JsonCall::on_written(std::vector<std::string> chunks) {
  is_working_ = false;
  if (writing_->is_over()) {
    writing_.reset();
    unwritten_bytes_ -= writing_bytes_;
  }
  for (std::string& chunk : chunks) add(std::move(chunk));
  write();
}

// Small texts are sent together, and a large one is not copied.
void JsonCall::add(std::string text) {
  text_bytes_ += text.size();
  if (!texts_.empty() && texts_.back().size() + text.size() <= waiting_bytes_max) {
    texts_.back() += text;
  } else {
    texts_.push_back(std::move(text));
  }
}

std::string JsonCall::take_text() {
  if (texts_.empty()) return {};
  std::string text = std::move(texts_.front());
  texts_.pop_front();
  text_bytes_ -= text.size();
  return text;
}

void JsonCall::answer(http::Response response) {
  response.client_lacks = std::move(client_lacks_);
  if (const auto done = std::exchange(done_, nullptr)) done(std::move(response));
}

// Gives the connection what there is to send. An answer that is whole from the start has a status and a length.
void JsonCall::tell() {
  if (!method_.is_stream && !end_) return;
  if (end_ && !writing_ && unwritten_.empty() && !std::exchange(is_told_, true)) {
    const bool is_error = end_->code != Code::ok;
    if (is_error && method_.is_stream) add(error_line(*end_));
    if (done_ && texts_.size() <= 1 && (is_error || !method_.is_stream)) {
      http::Response response = response_of(*end_);
      if (!texts_.empty() || !is_error) response.body = take_text();
      return answer(std::move(response));
    }
  }
  if (texts_.empty() && !is_told_) return;
  if (done_) {
    http::Response response{.status = 200, .type = json_type, .body = {}, .allowed = {}};
    response.pieces = shared_from_this();
    answer(std::move(response));
  } else if (on_more_) {
    on_more_();
  }
}

http::Pieces::Piece JsonCall::dismiss(const ErrorAnswer& why) {
  if (!method_.is_stream || writing_ || !texts_.empty()) return Pieces::dismiss(why);
  return {.text = error_line(errors::invalid_token), .is_last = true};
}

bool JsonCall::has_room() {
  const bool has_some = unwritten_bytes_ + text_bytes_ < waiting_bytes_max;
  lacks_room_ = lacks_room_ || !has_some;
  return has_some;
}

http::Pieces::Piece JsonCall::take() {
  name_.begin();
  Piece piece{take_text(), false};
  piece.is_last = is_told_ && texts_.empty();
  if (piece.text.empty() || piece.is_last) return piece;
  if (writing_ || !unwritten_.empty()) write();
  if (!end_ && std::exchange(lacks_room_, false) && has_room()) {
    handler_->on_room();
    deliver();
  }
  return piece;
}

}  // namespace bellwether::etcd
