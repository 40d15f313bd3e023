#include "api/kafka/session.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "service/topic_service.hpp"
#include "transport/discard.hpp"
#include "transport/network.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::kafka {
namespace {

using std::chrono::milliseconds;
using transport::as_result;

// A connection starts at most this many requests in a row, and then yields to the others (CA2).
constexpr int requests_per_step = 32;
// Reading continues past waiting requests up to this size, so that a disconnect is noticed.
constexpr std::size_t waiting_frames_bytes_max = 64 * 1024;
// Backpressure: further requests wait while this many bytes of the connection are in flight.
constexpr std::size_t in_flight_bytes_max = 16 * 1024 * 1024;
// A smaller Produce needs no admission, because it fits into the buffer that every connection has.
constexpr std::size_t admitted_from_bytes = 16 * 1024;
// After this much silence the client has read all responses, and no earlier request is still in transit.
constexpr std::chrono::seconds refusals_known_after{5};
constexpr std::size_t request_overhead_bytes = 512;
constexpr std::size_t shown_client_id_bytes = 64;
// At most this many lines about clients are logged per interval.
constexpr std::size_t warnings_max = 32;
constexpr std::chrono::minutes warning_interval{1};

std::int16_t api_key_of(const Bytes& frame) {
  std::int16_t api_key = 0;
  Wire::reading(frame, {}).field(api_key);
  return api_key;
}

std::shared_ptr<Client> client_at(transport::Stream& stream, transport::Standing standing,
                                  const SharedState& shared) {
  auto client = std::make_shared<Client>();
  std::error_code unknown;
  const auto address = transport::plain(stream.socket().remote_endpoint(unknown).address());
  client->host = address.to_string();
  client->is_local = transport::is_local(stream.socket());
  client->is_inside = std::ranges::any_of(
      shared.inside, [&](const transport::Network& network) { return network.has(address); });
  if (standing.grant) client->grant = std::make_shared<const access::Grant>(*standing.grant);
  client->standing = std::move(standing);
  return client;
}

// A SASL handshake sets the certificate aside, even a valid one.
const char* why_unauthenticated(transport::Stream& stream, const Client& client) {
  if (client.sasl_state == SaslState::unused && stream.tls() != nullptr &&
      stream.tls()->certificate_of_client() != nullptr)
    return " with a certificate that has expired, was revoked or is not of this cluster: create a new one "
           "with bellwetherctl certificate";
  return " without a login: give it security.protocol=SASL_SSL, sasl.mechanism=PLAIN and a token as its "
         "password";
}

}  // namespace

void SharedState::warn(const std::string& line) {
  const auto now = transport::Clock::now();
  std::erase_if(warned, [now](const auto& entry) { return now - entry.second >= warning_interval; });
  if (warned.size() < warnings_max && warned.emplace(line, now).second) service.warn(line);
}

Index SharedState::decided() const {
  const service::TopicService* topics = service.logs();
  return topics == nullptr ? 0 : topics->decided();
}

void SharedState::stop() {
  is_stopping = true;
  wakeups.clear();
  std::vector<std::shared_ptr<Session>> all;
  for (Session* session : sessions) all.push_back(session->shared_from_this());
  for (const auto& session : all) session->interrupt();
}

void SharedState::follow_leadership(const asio::any_io_executor& executor) {
  const auto leadership = service.logs()->leadership();
  if (leadership.is_here()) {
    for (Session* session : sessions) session->on_leading(leadership.epoch);
  }
  if (leadership.is_here() && std::exchange(led_epoch, leadership.epoch) != leadership.epoch) {
    wakeups.clear();
    // The second time is for a producer that has reconnected late, after its longest backoff.
    for (const int seconds : {3, 15})
      wakeups.emplace_back(executor, std::chrono::seconds(seconds),
                           [this, upto = decided()] { wake_producers(upto); });
  }
  const bool was_cut_off = std::exchange(is_cut_off, leadership.cut_off_since.has_value());
  if (!is_cut_off || was_cut_off) return;
  for (Session* session : sessions) session->close_soon();
}

void SharedState::wake_producers(Index inherited_upto) const {
  if (is_stopping || service.logs() == nullptr || !service.logs()->leadership().is_here()) return;
  bool may_hang = false;
  service.logs()->transactions().visit_open([&](const state::OpenTransaction& open) {
    may_hang = open.opened_at <= inherited_upto && !open.has_offsets;
    return !may_hang;
  });
  for (Session* session : sessions) {
    if (may_hang && session->may_wait_for_coordinator()) session->close_after_responses();
  }
}

Session::Session(transport::Stream stream, transport::Standing standing,
                 std::shared_ptr<transport::MemoryBudget> memory, std::shared_ptr<SharedState> shared)
    : socket_(std::move(stream)),
      shared_(std::move(shared)),
      client_(client_at(socket_, std::move(standing), *shared_)),
      input_(client_->standing.is_known() ? limits::produce_bytes_max
                                          : limits::unauthenticated_request_bytes_max),
      turn_(socket_.get_executor()),
      reader_(socket_.get_executor()),
      writer_(socket_.get_executor()),
      watch_timer_(socket_.get_executor()),
      memory_(std::move(memory), [this] { close(); }),
      admission_(memory_.admission(transport::MemoryShare::kafka_appends, socket_.get_executor()),
                 [this] { reader_.notify(); }) {}

// A waiting request may own itself through its callback, so the callback is cleared.
Session::~Session() {
  shared_->sessions.erase(this);
  if (const ContextPtr context = last_context_.lock()) context->on_interrupt(nullptr);
}

void Session::start() {
  is_open_ = true;
  client_->note = ConnectionNote(accepted_at);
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
  admission_.update(0, true);
  place.reset();
  if (client_->on_closed) std::exchange(client_->on_closed, nullptr)(client_);
  // The caller may be in the middle of responding to the last request, so the interrupt is posted.
  asio::post(socket_.get_executor(), [self = shared_from_this()] { self->interrupt(); });
}

// disconnect() could wait 10 s for a batch in flight, if a later request already has its response.
void Session::close_soon() {
  if (!is_past_handshake_) reset_at_close(true);
  asio::post(socket_.get_executor(), [self = shared_from_this()] { self->close(); });
}

void Session::on_leading(std::int32_t epoch) {
  client_->note.on_leading(shared_->decided());
  if (client_->note.is_outdated_in(epoch)) close_soon();
}

bool Session::may_wait_for_coordinator() const {
  return client_->software.waits_for_discarded_coordinator && !is_past_handshake_ &&
         Clock::now() - last_input_ > std::chrono::seconds(1);
}

void Session::interrupt() {
  if (const ContextPtr context = last_context_.lock()) context->interrupt();
}

void Session::authenticate(transport::Standing standing) {
  if (!is_open_) return;
  const access::Grant& grant = standing.grant.value();
  client_->grant = std::make_shared<const access::Grant>(grant);
  input_.set_limit(limits::produce_bytes_max);
  if (socket_.tls() != nullptr) socket_.tls()->trust();
  if (on_known) on_known(transport::RecentLogins::Principal::of(grant));
  watch_expiry(grant);
  client_->standing = std::move(standing);
}

// Java and franz-go reauthenticate only when they have a request to send, so their connections outlast a JWT (LI12).
void Session::watch_expiry(const access::Grant& grant) {
  token_expiry_.reset();
  jwt_expiry_.reset();
  const auto ends_ms = grant.ends_ms();
  if (!ends_ms) return;
  milliseconds left = service::time_until_expiry(*ends_ms);
  if (grant.is_login()) {
    jwt_expiry_.emplace(socket_.get_executor(), left, [this] { shared_from_this()->interrupt(); });
    left += shared_->reauthentication_timeout;
  }
  token_expiry_.emplace(socket_.get_executor(), left, [this] { close(); });
}

bool Session::has_expired_jwt() const { return jwt_expiry_ && client_->grant->has_ended(wall_clock_ms()); }

// Unless its connection closes, such a client takes this node for the leader forever (KA2).
bool Session::is_mistaken_follower() const {
  if (!client_->software.keeps_connection_to_moved_broker || !client_->intended_broker) return false;
  const auto leadership = shared_->service.logs()->leadership();
  return *client_->intended_broker != leadership.self && !leadership.is_here();
}

// ---- input

asio::awaitable<void> Session::read_loop() {
  while (is_open_ && !is_disconnecting_ && !is_input_over_) {
    if (!wants_input()) {
      co_await reader_.wait();
      frame_started_at_ = Clock::now();  // the node paused, not the client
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
    start_requests();
  }
  while (is_open_ && !is_flushed_) co_await reader_.wait();
  if (is_open_ && !is_input_over_)
    co_await transport::discard_input(socket_, turn_, limits::produce_bytes_max);
  close();
}

void Session::on_input(std::size_t bytes) {
  const bool was_in_frame = input_.has_partial_frame();
  const std::size_t complete_before = input_.complete().size();
  const auto now = Clock::now();
  const bool was_idle = !was_in_frame && complete_before == 0 && slots_.is_empty() && output_.is_empty();
  if (was_idle && now - std::max(last_input_, last_output_) > refusals_known_after)
    client_->refused_batches.forget_non_idempotent();
  last_input_ = now;
  input_.on_read(bytes);
  const bool has_new_frame = input_.complete().size() > complete_before;
  if (!was_in_frame || has_new_frame) frame_started_at_ = now;
  if (has_new_frame) admission_.update(bytes_for_admission() + input_.complete().back().size(), true);
  memory_.moved();
}

bool Session::wants_input() const {
  return !input_.refused_length() && input_.complete_bytes() < waiting_frames_bytes_max &&
         (admission_.is_admitted() || !bytes_to_be_admitted());
}

// Returns the length of the request that is being received, if it is a large Produce.
std::optional<std::size_t> Session::bytes_to_be_admitted() const {
  const auto frame = input_.partial();
  if (!frame || frame->api_key != produce_key || frame->length < admitted_from_bytes) return std::nullopt;
  return frame->length;
}

// Requests count only while they wait for the node, or a client that reads nothing could block all producers.
std::size_t Session::bytes_for_admission() const {
  if (last_api_ == nullptr || last_api_->api_key != produce_key) return 0;
  // Small requests never wait for admission, so if they counted, many of them could starve the large ones.
  const bool has_large = !input_.complete().empty() && input_.complete().back().size() >= admitted_from_bytes;
  return in_flight_bytes_ + (pauses_ > 0 && has_large ? input_.complete_bytes() : 0);
}

// ---- requests

void Session::start_requests() {
  const auto& frames = input_.complete();
  for (int started = 0; is_open_ && !is_disconnecting_ && !frames.empty() && may_start(frames.front());
       ++started) {
    if (started == requests_per_step) {
      start_requests_soon();
      break;
    }
    start_request(input_.take());
  }
  if (!is_open_ || is_disconnecting_) return;
  if (closes_after_responses_ && slots_.is_empty()) disconnect();
  const auto is_of_other_api = [this](const Bytes& frame) {
    return last_api_ == nullptr || api_key_of(frame) != last_api_->api_key;
  };
  if (!frames.empty()) {
    if (is_input_over_ || is_of_other_api(frames.front()) || is_of_other_api(frames.back())) interrupt();
  } else if (pauses_ > 0) {
    // The remaining input is examined when the last pause ends.
  } else if (const auto length = input_.refused_length(); length && slots_.is_empty()) {
    refuse({}, "sends a request of " + std::to_string(*length) + " bytes, which is more than a node accepts" +
                   (client_->standing.is_known() ? "" : " before a login"));
  } else if (is_input_over_ && (slots_.is_empty() || last_api_ == nullptr || !last_api_->is_pipelined)) {
    disconnect();
  }
  update_state();
}

void Session::start_requests_soon() {
  if (std::exchange(is_start_scheduled_, true)) return;
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    self->is_start_scheduled_ = false;
    self->start_requests();
  });
}

bool Session::may_start(const Bytes& frame) const {
  if (pauses_ > 0 || closes_after_responses_ ||
      output_.bytes() + slots_.held_bytes() > memory_.output_share())
    return false;
  if (slots_.is_empty()) return true;
  return last_api_ != nullptr && last_api_->is_pipelined && api_key_of(frame) == last_api_->api_key &&
         in_flight_bytes_ < in_flight_bytes_max && slots_.size() < shared_->limits.requests_outstanding_max;
}

void Session::start_request(const Bytes& frame) {
  RequestContext::Header header;
  if (const auto on_raw_frame = std::exchange(client_->on_raw_frame, nullptr)) {
    last_api_ = nullptr;
    header.name = "SaslAuthenticate";
    header.response_header = RequestContext::ResponseHeader::none;
    return on_raw_frame(make_context(frame, header), frame);
  }
  Wire io = Wire::reading(frame, {});
  std::int16_t api_key = 0;
  io.field(api_key);
  io.field(header.version.number);
  io.field(header.correlation_id);
  io.field(header.client_id);
  if (!io.error().empty()) return refuse({}, "sends a request without a whole header");

  const std::int16_t version = header.version.number;
  const ApiTable::Entry* entry = shared_->apis.find(api_key);
  const bool is_too_new = entry != nullptr && version > entry->api.max_version;
  if (entry == nullptr || version < entry->api.min_version || (is_too_new && api_key != api_versions_key)) {
    shared_->service.on_kafka_call("unknown", name_of(Code::unsupported_version));
    const std::string name = entry ? std::string(entry->api.name) : "call " + std::to_string(api_key);
    return refuse(header.client_id, "asks for version " + std::to_string(version) + " of " + name +
                                        ", which a node does not answer (docs/kafka.md has the list)");
  }
  const Api& api = entry->api;
  if (!api.allows_unauthenticated && !client_->standing.is_known()) {
    note_missing_token(header.client_id, {});
    return refuse(header.client_id,
                  "asks for " + std::string(api.name) + why_unauthenticated(socket_, *client_));
  }
  if (api_key != produce_key && frame.size() > limits::request_bytes_max)
    return refuse(header.client_id, "sends " + std::to_string(frame.size()) + " bytes for " +
                                        std::string(api.name) + ", which is more than a node accepts");
  if (!api.allows_unauthenticated && !std::exchange(is_past_handshake_, true)) reset_at_close(true);
  // A client that cannot reauthenticate reconnects with its next JWT. That is routine, so nothing is logged (LI12).
  if (!api.allows_unauthenticated && has_expired_jwt()) return close_after_responses();
  // After a disconnect the client tries another broker, or this one again.
  if (!api.allows_unauthenticated && shared_->service.logs() == nullptr) return disconnect();
  if (!api.allows_unauthenticated && (shared_->is_cut_off || is_mistaken_follower())) close_after_responses();

  entry->step.begin();
  if (!slots_.is_empty()) client_->refused_batches.on_pipelining();
  last_api_ = &api;
  header.name = api.name;
  header.version.is_flexible = version >= api.flexible_from;
  // A client reads the ApiVersions response before it knows which headers the broker supports (KIP-511).
  if (header.version.is_flexible && api_key != api_versions_key)
    header.response_header = RequestContext::ResponseHeader::flexible;
  decode_request(*entry, make_context(frame, header), io.rest());
}

ContextPtr Session::make_context(const Bytes& frame, const RequestContext::Header& header) {
  auto context = std::make_shared<RequestContext>(shared_->service, socket_.get_executor(), weak_from_this(),
                                                  client_, slots_.open({}), frame, header);
  in_flight_bytes_ += frame.size() + request_overhead_bytes;
  last_context_ = context;
  if (shared_->is_stopping) context->interrupt();
  return context;
}

// `body` starts with the tagged fields of the request header.
void Session::decode_request(const ApiTable::Entry& entry, const ContextPtr& context, Bytes body) {
  struct Decoded {
    ApiTable::Dispatch dispatch;
    std::string_view error;
  };
  const Cost cost{.records = 1, .bytes = body.size()};
  // The fields of a newer ApiVersions request are unknown, so none is decoded.
  const Version version = context->version().number > entry.api.max_version ? Version() : context->version();
  auto decode = [shared = shared_, &entry, body = std::move(body), version] {
    Wire io = Wire::reading(body, version);
    io.tagged_fields();
    ApiTable::Dispatch dispatch = entry.decode(io);
    return Decoded{std::move(dispatch), io.error()};
  };
  auto handle = [self = shared_from_this(), context](Decoded request) {
    if (!self->is_open_ || self->is_disconnecting_) return;
    if (request.error.empty()) return request.dispatch(context);
    self->refuse(context->client_id(), "sends version " + std::to_string(context->version().number) + " of " +
                                           std::string(context->name()) + ", and " +
                                           std::string(request.error));
  };
  service::WorkService& workers = shared_->service.workers();
  if (workers.takes_at_once(cost)) return handle(decode());
  auto on_decoded = [handle = std::move(handle), pause = pause_requests()](Decoded request) {
    handle(std::move(request));
  };
  workers.put_aside(std::move(decode), std::move(on_decoded), context->requester());
}

PauseHandle Session::pause_requests() {
  ++pauses_;
  return {nullptr, [weak = weak_from_this()](void*) {
            const auto self = weak.lock();
            if (self && --self->pauses_ == 0) self->start_requests_soon();
          }};
}

void Session::warn(std::string_view client_id, const std::string& what) {
  const std::string name =
      client_id.empty() ? "" : " \"" + printable(client_id.substr(0, shown_client_id_bytes)) + "\"";
  shared_->warn("the Kafka client" + name + " at " + client_->host + " " + what);
}

void Session::refuse(std::string_view client_id, const std::string& what) {
  warn(client_id, what + "; its connection is closed");
  reset_at_close(false);
  disconnect();
}

void Session::disconnect() {
  if (!is_open_ || std::exchange(is_disconnecting_, true)) return;
  slots_.abandon_unanswered();
  writer_.notify();
}

void Session::close_after_responses() {
  closes_after_responses_ = true;
  start_requests_soon();
}

// ---- output

// If a connection ends cleanly before its first real response, franz-go concludes that SASL is missing, and fails a
// transactional producer for good. It retries after a reset, which the kernel also sends if this process is killed.
void Session::reset_at_close(bool resets) {
  if (std::exchange(resets_at_close_, resets) == resets) return;
  std::error_code ignored;
  socket_.socket().set_option(asio::socket_base::linger(resets, 0), ignored);
}

void Session::update_note() {
  const service::TopicService* topics = shared_->service.logs();
  if (last_api_ == nullptr || topics == nullptr) return;
  if (last_api_->updates_seen) {
    const auto leadership = topics->leadership();
    client_->note.on_transaction_response(topics->decided(), leadership.is_here(), leadership.epoch);
  } else if (last_api_->api_key == find_coordinator_key && !topics->leadership().is_here()) {
    client_->note.on_other_coordinator_named();
  } else if ((last_api_->api_key == metadata_key || last_api_->api_key == produce_key) &&
             !topics->leadership().is_here()) {
    client_->note.on_other_leader_named();
  }
}

void Session::complete(const RequestContext& context, Chunks frame, Code outcome) {
  if (!is_open_) return;
  shared_->service.on_kafka_call(context.name(), name_of(outcome));
  // Most responses have no room for a reason.
  if (client_->grant && is_authorization_failure(outcome))
    warn({}, "gets " + std::string(name_of(outcome)) + " for " + std::string(context.name()) +
                 ": the token of " + client_->grant->name() + " allows only \"" +
                 client_->grant->rights().substr(0, access::grant_bytes_max) + '"');
  in_flight_bytes_ -= context.request_bytes() + request_overhead_bytes;
  reset_at_close(false);
  update_note();
  if (has_sent_more(outcome)) client_->refused_batches.on_pipelining();
  if (context.request_bytes() > limits::request_bytes_max) release_on_worker(context.frame());
  if (output_.is_empty()) last_output_ = Clock::now();
  if (!frame.all.empty()) slots_.add_encoded(context.slot(), {{}, std::move(frame.all)});
  slots_.complete(context.slot());
  if (!input_.complete().empty() || is_input_over_ || input_.refused_length() || closes_after_responses_)
    start_requests_soon();
  update_state();
}

// Returns true if the client has not waited for the current response. Only an error is worth a system call.
bool Session::has_sent_more(Code outcome) {
  if (slots_.size() > 1 || !input_.complete().empty() || input_.has_partial_frame()) return true;
  std::error_code unknown;
  return outcome != Code::none && socket_.socket().available(unknown) > 0;
}

// Unmapping 100 MiB takes longer than a step may (CA1). The context is gone when the worker gets the frame.
void Session::release_on_worker(Bytes frame) {
  asio::post(socket_.get_executor(), [shared = shared_, frame = std::move(frame)]() mutable {
    shared->service.workers().put_aside(
        [last = std::move(frame)]() mutable { return std::exchange(last, {}).size(); }, [](std::size_t) {});
  });
}

asio::awaitable<void> Session::write_loop() {
  while (is_open_ && !(is_disconnecting_ && slots_.is_empty() && output_.is_empty())) {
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
    if (output_.is_empty() && client_->on_output_sent) std::exchange(client_->on_output_sent, nullptr)();
    if (!input_.complete().empty()) start_requests_soon();
    update_state();
  }
  if (resets_at_close_) close();
  if (is_open_) co_await socket_.end_output();
  is_flushed_ = true;
  last_output_ = Clock::now();
  reader_.notify();
  watch_timer_.cancel();
}

// Callers must call this last, because the memory budget may close this very session.
void Session::update_state() {
  if (!is_open_) return;
  if (!output_.is_empty() || is_disconnecting_) writer_.notify();
  admission_.update(bytes_for_admission(), false);
  if (const auto bytes = bytes_to_be_admitted(); bytes && input_.complete().empty())
    admission_.request(*bytes);
  if (wants_input()) reader_.notify();
  memory_.hold(input_.held_bytes() + in_flight_bytes_ + output_.bytes() + slots_.held_bytes());
}

// ---- timeouts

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
  const transport::ConnectionLimits& timeouts = shared_->limits;
  const auto now = Clock::now();
  if (is_flushed_) return now - last_output_ >= timeouts.linger_within;
  if (now < client_->holds_locks_until && !input_.has_partial_frame()) return false;
  // A consumer sends its next Fetch before it processes the last records, which may take minutes.
  if (!output_.is_empty() && now - last_output_ > limits::idle_timeout) return true;
  if (!client_->standing.is_known() && now - connected_at_ > timeouts.first_byte_within) return true;
  if (input_.has_partial_frame() && wants_input()) return now - frame_started_at_ > timeouts.packet_within;
  return slots_.is_empty() && now - std::max(last_input_, last_output_) > limits::idle_timeout;
}

}  // namespace bellwether::kafka
