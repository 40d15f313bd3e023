#include "api/kafka/session.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "service/log_service.hpp"
#include "transport/discard.hpp"
#include "transport/network.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::kafka {
namespace {

using std::chrono::milliseconds;
using transport::as_result;

// So many calls of one connection begin in a row, and then others have their turn (CA2).
constexpr int calls_at_once = 32;
// Reading goes on behind requests that have to wait, up to this size, so that the end of a connection is noticed.
constexpr std::size_t waiting_frames_bytes_max = 64 * 1024;
// A producer's further requests wait while so much of it is on its way to the disks.
constexpr std::size_t in_hand_bytes_max = 16 * 1024 * 1024;
// A smaller Produce is read without asking the intake, since it fits the buffer that each connection has.
constexpr std::size_t admitted_from_bytes = 16 * 1024;
// After so long a silence the client has read all responses, and none of its earlier requests is still on the way.
constexpr std::chrono::seconds refusals_known_after{5};
// About what a call costs beside the bytes of its request.
constexpr std::size_t call_bytes = 512;
constexpr std::size_t shown_client_id_bytes = 64;
// The node's log gets so many lines about clients within one pause.
constexpr std::size_t warnings_max = 32;
constexpr std::chrono::minutes warning_pause{1};
// A timer cannot wait for much longer.
constexpr std::chrono::years token_watched_max{100};

std::int16_t key_in(const Bytes& frame) {
  std::int16_t key = 0;
  Wire::reading(frame, {}).field(key);
  return key;
}

std::shared_ptr<Client> client_at(transport::Stream& stream, transport::Standing standing,
                                  const Shared& shared) {
  auto client = std::make_shared<Client>();
  std::error_code unknown;
  const auto address = transport::plain(stream.socket().remote_endpoint(unknown).address());
  client->host = address.to_string();
  client->is_inside = std::ranges::any_of(
      shared.inside, [&](const transport::Network& network) { return network.has(address); });
  if (standing.grant) client->grant = std::make_shared<const access::Grant>(*standing.grant);
  client->standing = std::move(standing);
  return client;
}

}  // namespace

void Shared::warn(const std::string& line) {
  const auto now = transport::Clock::now();
  std::erase_if(warned, [now](const auto& said) { return now - said.second >= warning_pause; });
  if (warned.size() < warnings_max && warned.emplace(line, now).second) service.warn(line);
}

void Shared::stop() {
  is_stopping = true;
  std::vector<std::shared_ptr<Session>> all;
  for (Session* session : sessions) all.push_back(session->shared_from_this());
  for (const auto& session : all) session->hurry();
}

void Shared::follow_leadership() {
  const bool was_cut_off = std::exchange(is_cut_off, service.logs()->leadership().cut_off_since.has_value());
  if (!is_cut_off || was_cut_off) return;
  for (Session* session : sessions) session->close_soon();
}

Session::Session(transport::Stream stream, transport::Standing standing,
                 std::shared_ptr<transport::MemoryBudget> memory, std::shared_ptr<Shared> shared)
    : socket_(std::move(stream)),
      shared_(std::move(shared)),
      client_(client_at(socket_, std::move(standing), *shared_)),
      input_(client_->standing.is_known() ? limits::produce_bytes_max
                                          : limits::request_bytes_before_login_max),
      turn_(socket_.get_executor()),
      reader_(socket_.get_executor()),
      writer_(socket_.get_executor()),
      watch_timer_(socket_.get_executor()),
      memory_(std::move(memory), [this] { close(); }),
      intake_(shared_->intake, [this] { reader_.notify(); }) {}

// A call that waits may own itself by its function.
Session::~Session() {
  shared_->sessions.erase(this);
  if (const CallPtr call = last_call_.lock()) call->on_hurry(nullptr);
}

void Session::start() {
  is_open_ = true;
  transport::set_stream_options(socket_.socket());
  shared_->sessions.insert(this);
  shared_->service.on_kafka_connection(true);
  const auto executor = socket_.get_executor();
  transport::spawn(executor, shared_from_this(), &Session::read_loop, "reading from a client of Kafka");
  transport::spawn(executor, shared_from_this(), &Session::write_loop, "writing to a client of Kafka");
  transport::spawn(executor, shared_from_this(), &Session::watch_loop, "watching a client of Kafka");
}

void Session::close() {
  if (!std::exchange(is_open_, false)) return;
  shared_->sessions.erase(this);
  shared_->service.on_kafka_connection(false);
  std::error_code ignored;
  socket_.close(ignored);
  reader_.notify();
  writer_.notify();
  watch_timer_.cancel();
  memory_.hold(0);
  intake_.update(0, true);
  place.reset();
  // Whoever closes the session may be in the middle of answering its call.
  asio::post(socket_.get_executor(), [self = shared_from_this()] { self->hurry(); });
}

// hang_up() would wait for a batch in flight if a later one has its response, and that batch has none for 10 s.
void Session::close_soon() {
  asio::post(socket_.get_executor(), [self = shared_from_this()] { self->close(); });
}

void Session::hurry() {
  if (const CallPtr call = last_call_.lock()) call->hurry();
}

void Session::log_in(transport::Standing standing) {
  if (!is_open_) return;
  const access::Grant& grant = standing.grant.value();
  client_->grant = std::make_shared<const access::Grant>(grant);
  input_.allow(limits::produce_bytes_max);
  if (socket_.tls() != nullptr) socket_.tls()->trust();
  if (on_known) on_known({standing.secret, grant.name(), grant.ends_ms(), grant.rights()});
  end_of_token_.reset();
  if (const auto ends_ms = grant.ends_ms()) {
    const milliseconds left(*ends_ms - std::min(*ends_ms, wall_clock_ms()));
    end_of_token_ = std::make_unique<transport::Deadline>(
        socket_.get_executor(), std::min<milliseconds>(left, token_watched_max), [this] { close(); });
  }
  client_->standing = std::move(standing);
}

// ---- input

asio::awaitable<void> Session::read_loop() {
  while (is_open_ && !is_hung_up_ && !is_input_over_) {
    if (!wants_input()) {
      co_await reader_.wait();
      frame_began_ = Clock::now();  // the pause was ours
      continue;
    }
    if (!turn_.take()) co_await turn_.wait();
    if (!is_open_) break;
    const auto space = input_.space();
    const auto buffer =
        asio::buffer(space.data(), std::min(space.size(), transport::moved_at_once_bytes_max));
    const auto [error, size] = co_await socket_.async_read_some(buffer, as_result);
    if (!is_open_) break;
    shared_->step.begin();
    is_input_over_ = static_cast<bool>(error);
    on_input(size);
    begin_calls();
  }
  while (is_open_ && !is_flushed_) co_await reader_.wait();
  if (is_open_ && !is_input_over_)
    co_await transport::discard_input(socket_, turn_, limits::produce_bytes_max);
  close();
}

void Session::on_input(std::size_t bytes) {
  const bool was_in_frame = input_.is_in_frame();
  const std::size_t whole_before = input_.whole().size();
  const auto now = Clock::now();
  const bool was_idle = !was_in_frame && whole_before == 0 && slots_.is_empty() && output_.is_empty();
  if (was_idle && now - std::max(last_input_, last_output_) > refusals_known_after)
    client_->refused_batches.forget_unnumbered();
  last_input_ = now;
  input_.grew(bytes);
  const bool has_new_frame = input_.whole().size() > whole_before;
  if (!was_in_frame || has_new_frame) frame_began_ = now;
  if (has_new_frame) intake_.update(bytes_for_intake() + input_.whole().back().size(), true);
  memory_.moved();
}

bool Session::wants_input() const {
  return !input_.refused_length() && input_.whole_bytes() < waiting_frames_bytes_max &&
         (intake_.is_admitted() || !bytes_to_be_admitted());
}

// Returns the length of the request that is arriving, if it is a large Produce.
std::optional<std::size_t> Session::bytes_to_be_admitted() const {
  const auto frame = input_.unfinished();
  if (!frame || frame->key != produce_key || frame->length < admitted_from_bytes) return std::nullopt;
  return frame->length;
}

// Requests count only while they wait for the node. Otherwise a client that reads no responses could hold up all producers.
std::size_t Session::bytes_for_intake() const {
  if (last_row_ == nullptr || last_row_->key != produce_key) return 0;
  return in_hand_bytes_ + (holds_ > 0 ? input_.whole_bytes() : 0);
}

// ---- calls

void Session::begin_calls() {
  const auto& frames = input_.whole();
  for (int begun = 0; is_open_ && !is_hung_up_ && !frames.empty() && may_begin(frames.front()); ++begun) {
    if (begun == calls_at_once) {
      begin_calls_soon();
      break;
    }
    begin(input_.take());
  }
  if (!is_open_ || is_hung_up_) return;
  if (closes_after_answers_ && slots_.is_empty()) hang_up();
  const auto is_of_other_kind = [this](const Bytes& frame) {
    return last_row_ == nullptr || key_in(frame) != last_row_->key;
  };
  if (!frames.empty()) {
    if (is_input_over_ || is_of_other_kind(frames.front()) || is_of_other_kind(frames.back())) hurry();
  } else if (holds_ > 0) {
    // What follows is looked at when the last hold is gone.
  } else if (const auto length = input_.refused_length(); length && slots_.is_empty()) {
    refuse({}, "sends a request of " + std::to_string(*length) + " bytes, which is more than a node takes" +
                   (client_->standing.is_known() ? "" : " before a login"));
  } else if (is_input_over_ && (slots_.is_empty() || last_row_ == nullptr || !last_row_->overlaps)) {
    hang_up();
  }
  on_change();
}

void Session::begin_calls_soon() {
  if (std::exchange(begins_calls_soon_, true)) return;
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    self->begins_calls_soon_ = false;
    self->begin_calls();
  });
}

bool Session::may_begin(const Bytes& frame) const {
  if (holds_ > 0 || closes_after_answers_ || output_.bytes() + slots_.held_bytes() > memory_.output_share())
    return false;
  if (slots_.is_empty()) return true;
  return last_row_ != nullptr && last_row_->overlaps && key_in(frame) == last_row_->key &&
         in_hand_bytes_ < in_hand_bytes_max && slots_.size() < shared_->limits.requests_outstanding_max;
}

void Session::begin(const Bytes& frame) {
  Call::Header header;
  if (const auto on_bare_frame = std::exchange(client_->on_bare_frame, nullptr)) {
    last_row_ = nullptr;
    header.name = "SaslAuthenticate";
    header.answer = Call::AnswerHeader::none;
    return on_bare_frame(open_call(frame, header), frame);
  }
  Wire io = Wire::reading(frame, {});
  std::int16_t key = 0;
  io.field(key);
  io.field(header.version.number);
  io.field(header.correlation);
  io.field(header.client_id);
  if (!io.problem().empty()) return refuse({}, "sends a request without a whole header");

  const std::int16_t version = header.version.number;
  const Calls::Entry* entry = shared_->calls.find(key);
  const bool is_too_new = entry != nullptr && version > entry->row.last;
  if (entry == nullptr || version < entry->row.first || (is_too_new && key != api_versions_key)) {
    shared_->service.on_kafka_call("unknown", name_of(Code::unsupported_version));
    const std::string name = entry ? std::string(entry->row.name) : "call " + std::to_string(key);
    return refuse(header.client_id, "asks for version " + std::to_string(version) + " of " + name +
                                        ", which a node does not answer (docs/kafka.md has the list)");
  }
  const Row& row = entry->row;
  if (!row.is_for_strangers && !client_->standing.is_known())
    return refuse(header.client_id, "asks for " + std::string(row.name) +
                                        " without a login: give it security.protocol=SASL_SSL, "
                                        "sasl.mechanism=PLAIN and a token as its password");
  if (key != produce_key && frame.size() > limits::request_bytes_max)
    return refuse(header.client_id, "sends " + std::to_string(frame.size()) + " bytes for " +
                                        std::string(row.name) + ", which is more than a node takes");
  // A client whose connection is closed asks another member, or this one again.
  if (!row.is_for_strangers && shared_->service.logs() == nullptr) return hang_up();
  if (!row.is_for_strangers && shared_->is_cut_off) close_after_answers();

  entry->step.begin();
  last_row_ = &row;
  header.name = row.name;
  header.version.is_flexible = version >= row.flexible_from;
  // A client reads the answer to ApiVersions before it knows which headers the node has (KIP-511).
  if (header.version.is_flexible && key != api_versions_key) header.answer = Call::AnswerHeader::flexible;
  read_request(*entry, open_call(frame, header), io.rest());
}

CallPtr Session::open_call(const Bytes& frame, const Call::Header& header) {
  auto call =
      std::make_shared<Call>(shared_->service, weak_from_this(), client_, slots_.open({}), frame, header);
  in_hand_bytes_ += frame.size() + call_bytes;
  last_call_ = call;
  if (shared_->is_stopping) call->hurry();
  return call;
}

// `body` begins with the tagged fields of the header.
void Session::read_request(const Calls::Entry& entry, const CallPtr& call, Bytes body) {
  struct Read {
    Calls::Begin begin;
    std::string_view problem;
  };
  const Cost cost{.records = 1, .bytes = body.size()};
  // Nothing is known about the fields of a newer ApiVersions, so none is read.
  const Version version = call->version().number > entry.row.last ? Version() : call->version();
  auto read = [shared = shared_, &entry, body = std::move(body), version] {
    Wire io = Wire::reading(body, version);
    io.tagged_fields();
    Calls::Begin begin = entry.read(io);
    return Read{std::move(begin), io.problem()};
  };
  auto hand_on = [self = shared_from_this(), call](Read request) {
    if (!self->is_open_ || self->is_hung_up_) return;
    if (request.problem.empty()) return request.begin(call);
    self->refuse(call->client_id(), "sends version " + std::to_string(call->version().number) + " of " +
                                        std::string(call->name()) + ", and " + std::string(request.problem));
  };
  service::WorkService& workers = shared_->service.workers();
  if (workers.takes_at_once(cost)) return hand_on(read());
  auto on_read = [hand_on = std::move(hand_on), hold = hold_back_calls()](Read request) {
    hand_on(std::move(request));
  };
  workers.put_aside(std::move(read), std::move(on_read), call->requester());
}

std::shared_ptr<void> Session::hold_back_calls() {
  ++holds_;
  return {nullptr, [weak = weak_from_this()](void*) {
            const auto self = weak.lock();
            if (self && --self->holds_ == 0) self->begin_calls_soon();
          }};
}

void Session::complain(std::string_view client_id, const std::string& what) {
  const std::string name =
      client_id.empty() ? "" : " \"" + printable(client_id.substr(0, shown_client_id_bytes)) + "\"";
  shared_->warn("the Kafka client" + name + " at " + client_->host + " " + what);
}

void Session::refuse(std::string_view client_id, const std::string& what) {
  complain(client_id, what + "; its connection is closed");
  hang_up();
}

void Session::hang_up() {
  if (!is_open_ || std::exchange(is_hung_up_, true)) return;
  slots_.abandon_unanswered();
  writer_.notify();
}

void Session::close_after_answers() {
  closes_after_answers_ = true;
  begin_calls_soon();
}

// ---- output

void Session::fill(const Call& call, Pieces frame, Code outcome) {
  if (!is_open_) return;
  shared_->service.on_kafka_call(call.name(), name_of(outcome));
  in_hand_bytes_ -= call.request_bytes() + call_bytes;
  if (has_sent_more(outcome)) client_->refused_batches.on_pipelining();
  if (call.request_bytes() > limits::request_bytes_max) release_aside(call.frame());
  if (output_.is_empty()) last_output_ = Clock::now();
  if (!frame.all.empty()) slots_.add_encoded(call.slot(), {{}, std::move(frame.all)});
  slots_.complete(call.slot());
  if (!input_.whole().empty() || is_input_over_ || input_.refused_length() || closes_after_answers_)
    begin_calls_soon();
  on_change();
}

// Returns true if the client has not waited for the response that is being given. Only an error is worth a system call.
bool Session::has_sent_more(Code outcome) {
  if (slots_.size() > 1 || !input_.whole().empty() || input_.is_in_frame()) return true;
  std::error_code unknown;
  return outcome != Code::none && socket_.socket().available(unknown) > 0;
}

// To unmap 100 MiB takes longer than a step may (CA1). The call is gone by the time that the worker gets the frame.
void Session::release_aside(Bytes frame) {
  asio::post(socket_.get_executor(), [shared = shared_, frame = std::move(frame)]() mutable {
    shared->service.workers().put_aside(
        [last = std::move(frame)]() mutable { return std::exchange(last, {}).size(); }, [](std::size_t) {});
  });
}

asio::awaitable<void> Session::write_loop() {
  while (is_open_ && !(is_hung_up_ && slots_.is_empty() && output_.is_empty())) {
    if (output_.is_empty()) {
      co_await writer_.wait();
      continue;
    }
    const auto buffers = output_.take_buffers();
    const auto [error, size] = co_await socket_.async_write_some(buffers, as_result);
    if (error) close();
    if (!is_open_) break;
    output_.written(size);
    last_output_ = Clock::now();
    memory_.moved();
    if (!input_.whole().empty()) begin_calls_soon();
    on_change();
  }
  if (is_open_) co_await socket_.end_output();
  is_flushed_ = true;
  last_output_ = Clock::now();
  reader_.notify();
  watch_timer_.cancel();
}

// This is the last word of its caller, because this session may be the one that gives way.
void Session::on_change() {
  if (!is_open_) return;
  if (!output_.is_empty() || is_hung_up_) writer_.notify();
  intake_.update(bytes_for_intake(), false);
  if (const auto bytes = bytes_to_be_admitted(); bytes && input_.whole().empty()) intake_.ask(*bytes);
  if (wants_input()) reader_.notify();
  memory_.hold(input_.held_bytes() + in_hand_bytes_ + output_.bytes() + slots_.held_bytes());
}

// ---- time

asio::awaitable<void> Session::watch_loop() {
  const transport::ConnectionLimits& limits = shared_->limits;
  const milliseconds shortest =
      std::min({limits.first_byte_within, limits.packet_within, limits.write_within});
  while (is_open_) {
    watch_timer_.expires_after(is_flushed_ ? limits.linger_within : shortest / 4);
    co_await watch_timer_.async_wait(as_result);
    if (is_open_ && is_overdue()) close();
  }
}

bool Session::is_overdue() const {
  const transport::ConnectionLimits& of_all = shared_->limits;
  const auto now = Clock::now();
  if (is_flushed_) return now - last_output_ >= of_all.linger_within;
  if (!output_.is_empty() && now - last_output_ > of_all.write_within) return true;
  if (!client_->standing.is_known() && now - began_ > of_all.first_byte_within) return true;
  if (input_.is_in_frame() && wants_input()) return now - frame_began_ > of_all.packet_within;
  return slots_.is_empty() && now - std::max(last_input_, last_output_) > limits::idle_within;
}

}  // namespace bellwether::kafka
