#include "api/grpc/stream_call.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "api/grpc/grpc_text.hpp"
#include "api/grpc/limits.hpp"
#include "api/grpc/multiplexer.hpp"

namespace bellwether::grpc {
namespace {

constexpr std::size_t path_bytes_told_max = 200;

Bytes borrowed(std::string message, const std::shared_ptr<Service>& lender) {
  struct Loan {
    Loan(std::string text, std::weak_ptr<Service> from)
        : message(std::move(text)), service(std::move(from)) {}
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;
    ~Loan() {
      if (const auto still_there = service.lock()) still_there->take_back(std::move(message));
    }
    std::string message;
    std::weak_ptr<Service> service;
  };
  const auto loan = std::make_shared<Loan>(std::move(message), lender);
  return {loan, std::as_bytes(std::span(loan->message))};
}

}  // namespace

StreamCall::StreamCall(Multiplexer& connection, const Client& client, std::int32_t stream)
    : connection_(connection), stream_(stream), request_{{}, {}, {}, client} {}

// ---- the request

void StreamCall::add_header(std::string_view name, std::string_view value) {
  // python-etcd3 sends its token twice, and two copies of a long JWT would exceed the limit.
  if (name == "token" && !has_repeated_token_ && request_.metadata.find(name) == value) {
    has_repeated_token_ = true;
    return;
  }
  header_bytes_ += name.size() + value.size() + limits::bytes_beside_header;
  if (header_bytes_ > connection_.header_bytes_max()) return;
  if (name == ":path") {
    request_.path = value;
  } else if (name == ":method") {
    is_post_ = value == "POST";
    is_head_ = value == "HEAD";
  } else if (name == "content-type") {
    is_grpc_ = grpc::is_grpc(value);
  } else if (name == "grpc-timeout") {
    timeout_ = read_timeout(value);
    has_bad_timeout_ = !timeout_;
  } else if (!name.starts_with(':') || name == ":authority") {
    // :authority takes the place of HTTP/1.1's Host (RFC 9113, section 8.3.1).
    request_.metadata.add(name == ":authority" ? "host" : name, value);
    count_input();
  }
}

void StreamCall::begin(Service* service) {
  if (header_bytes_ > connection_.header_bytes_max()) return refuse(431, "the headers are too long\n");
  if (!is_post_ || !is_grpc_)
    return refuse(415, "over HTTP/2 this port serves only gRPC; use HTTP/1.1 (curl --http1.1)\n");
  if (has_bad_timeout_) return finish({Code::invalid_argument, "grpc-timeout is not a time"});
  if (timeout_) {
    request_.deadline = connection_.now() + std::chrono::duration_cast<Clock::duration>(*timeout_);
    finish_at(*request_.deadline, {Code::deadline_exceeded, "the client's deadline has passed"});
  }
  if (service != nullptr) handler_ = service->open(*this);
  if (!is_paused_) forget_metadata();
  if (handler_ || is_over()) return;
  const std::string path = std::exchange(request_.path, {});  // strangers must not name what is counted
  finish({Code::unimplemented, "there is no method " + path.substr(0, path_bytes_told_max)});
}

// A call can last for weeks, and a few bytes of HPACK can stand for all that a client may send as metadata.
void StreamCall::forget_metadata() {
  const Metadata gone = std::exchange(request_.metadata, {});  // an assignment alone would keep its memory
  count_input();
}

void StreamCall::refuse(int status, std::string_view text) {
  forget_metadata();
  std::string().swap(request_.path);
  plain_status_ = status;
  if (is_head_) text = {};
  output_.push_copy(text);
  connection_.on_queued(text.size());
  status_.emplace();
  connection_.on_output(*this);
}

// ---- its messages

bool StreamCall::is_input_waiting() const { return is_paused_ || output_.bytes() >= limits::room_bytes; }

void StreamCall::take(std::string_view bytes) {
  const std::size_t size = bytes.size();
  if (is_over()) return connection_.on_consumed(*this, size);
  if (!reader_.is_within_message()) message_began_ = connection_.now();
  if (held_.empty()) read(bytes);
  connection_.on_consumed(*this, size - bytes.size());
  if (!bytes.empty()) {
    held_ += bytes;
    connection_.wait(*this);
  }
  count_input();
}

void StreamCall::read(std::string_view& bytes) {
  while (!is_over() && !is_input_waiting()) {
    const auto message = reader_.next(bytes);
    if (!message) break;
    message_began_ = connection_.now();  // the next one, if there is a part of it
    if (message->size() >= limits::admitted_from_bytes) count_unanswered(message->size());
    handler_->on_message(*message);
  }
  if (reader_.problem() == MessageReader::Problem::compressed)
    finish({Code::unimplemented, "compressed messages are not supported: turn compression off"});
  if (reader_.problem() == MessageReader::Problem::too_large)
    finish({Code::resource_exhausted, "a message has at most 2 MiB"});
  if (is_over()) bytes = {};
}

void StreamCall::end_input() {
  has_client_ended_ = true;
  if (is_over() || was_told_end_) return;
  if (!held_.empty() || is_input_waiting()) return connection_.wait(*this);
  if (reader_.is_within_message())
    return finish({Code::internal, "the request ended in the middle of a message"});
  was_told_end_ = true;
  handler_->on_end();
}

void StreamCall::resume() {
  if (!std::exchange(is_paused_, false) || is_over()) return;
  forget_metadata();
  connection_.wait(*this);
  connection_.ask_for_flush();
}

bool StreamCall::go_on() {
  if (!is_over() && wants_room_ && output_.bytes() <= limits::room_bytes / 2) {
    wants_room_ = false;
    handler_->on_room();
  }
  if (!is_over() && !held_.empty() && !is_input_waiting()) {
    std::string held = std::exchange(held_, {});
    std::string_view rest = held;
    read(rest);
    connection_.on_consumed(*this, held.size() - rest.size());
    held_ = rest;
    message_began_ = connection_.now();
    count_input();
  }
  if (has_client_ended_ && held_.empty() && !is_input_waiting()) end_input();
  const bool owes_end = has_client_ended_ && !was_told_end_;
  return !is_over() && (wants_room_ || !held_.empty() || owes_end);
}

void StreamCall::count_input() {
  const std::size_t bytes = held_.capacity() + reader_.held_bytes() + request_.metadata.bytes();
  connection_.on_input_held(counted_input_, bytes);
  counted_input_ = bytes;
}

void StreamCall::count_unanswered(std::size_t bytes) {
  connection_.on_unanswered(std::exchange(unanswered_bytes_, bytes), bytes);
}

// ---- the answer

void StreamCall::send(std::string message) {
  count_unanswered(0);
  if (is_over()) return;
  if (!connection_.may_queue()) {
    return finish({Code::resource_exhausted,
                   "too many responses wait on this connection: read them, or request less at once"});
  }
  const std::string prefix = prefix_of_message(message.size());
  connection_.on_queued(prefix.size() + message.size());
  output_.push_copy(prefix);
  if (message.size() > limits::freed_at_once_bytes) {
    output_.push_shared(borrowed(std::move(message), connection_.service()));
  } else {
    output_.push(std::move(message));
  }
  connection_.on_output(*this);
}

bool StreamCall::has_room() {
  if (is_over() || output_.bytes() < limits::room_bytes) return true;
  wants_room_ = true;
  connection_.wait(*this);
  return false;
}

void StreamCall::finish(Status status) {
  if (is_over()) return;
  status_ = std::move(status);
  if (span_) end_span();
  connection_.on_finished(*this);
  connection_.on_output(*this);
}

void StreamCall::cancel() {
  if (is_over()) return;
  status_ = {Code::cancelled, {}};
  if (span_) end_span();
  connection_.on_finished(*this);
}

StreamCall::Answer StreamCall::answer() const {
  if (plain_status_ != 0) return Answer::plain;
  if (!output_.is_empty()) return Answer::messages;
  return is_over() ? Answer::status : Answer::none;
}

void StreamCall::move_output(ByteQueue& to, std::size_t bytes) { to.take_from(output_, bytes); }

// ---- the end

void StreamCall::finish_at(Clock::time_point time, Status status) {
  if (is_over() || (ends_at_ && *ends_at_ <= time)) return;
  connection_.move_end(*this, time);
  ends_at_ = time;
  end_ = std::move(status);
}

void StreamCall::end_if_overdue(Clock::time_point now) {
  if (ends_at_ && *ends_at_ <= now) finish(std::move(end_));
}

void StreamCall::end_if_slow(Clock::time_point now, std::chrono::milliseconds within) {
  if (is_over() || !held_.empty() || is_input_waiting() || !reader_.is_within_message()) return;
  if (now - message_began_ > within)
    finish({Code::deadline_exceeded, "a message did not arrive completely in time"});
}

void StreamCall::drop_handler() {
  count_unanswered(0);
  handler_.reset();
  std::string().swap(request_.path);
  forget_metadata();
  std::string().swap(held_);
  reader_.forget();
  count_input();
}

void StreamCall::note_refused(const access::MissingCredential& lacks) { connection_.on_refused(lacks); }

void StreamCall::introduce(transport::RecentLogins::Principal principal) {
  connection_.on_known(std::move(principal));
}

// ---- its span, as OpenTelemetry's "Semantic conventions for gRPC" have it

void StreamCall::begin_span() {
  if (!tracing::is_on()) return;
  const TraceParent parent = read_traceparent(request_.metadata.find("traceparent").value_or(""));
  if (!parent) return;
  const std::string method = request_.path.substr(1);
  span_ = tracing::Span(parent, tracing::Kind::server, method);
  span_.set("rpc.system.name", "grpc");
  span_.set("rpc.method", method);
  span_.set("client.address", request_.client.address);
  request_.trace = span_.as_parent();
}

// The other codes are the client's mistakes, or no mistakes at all.
void StreamCall::end_span() {
  constexpr std::array failures = {Code::unknown,  Code::deadline_exceeded, Code::unimplemented,
                                   Code::internal, Code::unavailable,       Code::data_loss};
  span_.set("rpc.response.status_code", name_of(status_->code));
  if (std::ranges::count(failures, status_->code) > 0) span_.fail(name_of(status_->code));
  span_.end();
}

}  // namespace bellwether::grpc
