#include "transport/connection.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <utility>
#include <variant>

#include "base/step_name.hpp"
#include "protocol/codec.hpp"
#include "protocol/frame.hpp"
#include "protocol/limits.hpp"
#include "transport/address.hpp"
#include "transport/answer_slots.hpp"
#include "transport/coroutine.hpp"
#include "transport/discard.hpp"
#include "transport/frame_decoder.hpp"
#include "transport/output_queue.hpp"
#include "transport/read_turns.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::transport {
namespace {

using asio::ip::tcp;
using std::chrono::milliseconds;

constexpr std::size_t discarded_bytes_max = 16 * limits::mib;  // of a sender that has been told to stop
// A producer's usual group is received as what it says it is; a larger body takes memory as it comes.
constexpr std::size_t body_bytes_trusted = 272 * limits::kib;
// About what a request costs that waits for its answer: its places among those that wait, and its tail.
constexpr std::size_t request_bytes = 512;
// One read may bring thousands of packets. After about a millisecond of them others get their turn (docs/internals/calm.md, CA1). Appends
// and members' messages cost 1, and any other packet, which may ask for the status of 64 members, costs more.
constexpr int packet_costs_at_once = 256;
constexpr int question_cost = 32;
// A line costs at least its length in these units, since it may consist of thousands of JSON values.
constexpr std::size_t line_bytes_per_cost = 128;
// This is half of the shortest heartbeat.
constexpr milliseconds receiving_told_every{5};

const StepName packets_step("packets");

int cost_of(const DecodedFrame& decoded) {
  const bool is_cheap = decoded && (std::holds_alternative<AppendRequest>(decoded->packet) ||
                                    std::holds_alternative<Message>(decoded->packet));
  return is_cheap ? 1 : question_cost;
}

std::string remote_of(const tcp::socket& socket) {
  std::error_code error;
  const tcp::endpoint endpoint = socket.remote_endpoint(error);
  if (error) return "unknown";
  return to_string(HostAndPort{endpoint.address().to_string(), endpoint.port()});
}

// Often enough for the shortest limit, and seldom enough for 10,000 connections.
milliseconds check_period(const ConnectionLimits& limits) {
  const milliseconds shortest = std::min({limits.idle_within, limits.packet_within, limits.write_within});
  return std::clamp(shortest / 4, milliseconds(5), milliseconds(5'000));
}

}  // namespace

// Three coroutines: one reads, one writes, one looks at the clock. All end soon after close().
//
//   reading ──EOF, broken stream, close_after_output()──▶ input over
//   input over ──nothing owed any more──▶ flushed ──▶ closed
struct Connection::Impl {
  Impl(Connection& self, Stream stream, PacketHandler& handler, const ConnectionLimits& limits,
       std::shared_ptr<MemoryBudget> memory, Standing standing);

  asio::awaitable<void> read_loop();
  bool take_packets();
  void parse_later(CostlyLine costly);
  void decode_later(Frame frame);
  bool end_pause_for_decoder();
  void on_decoded(DecodedFrame&& decoded);
  void refuse(const PacketError& error);
  void on_input_error(std::error_code error);
  void end_input();
  void refuse_busy();
  asio::awaitable<void> linger();

  asio::awaitable<void> write_loop();
  void on_written(std::size_t bytes);
  void on_output_changed();
  void say(std::uint64_t slot, const Packet& packet);

  asio::awaitable<void> watch_loop();
  bool is_overdue() const;

  void count_memory();
  void give_way();

  bool is_paused() const;
  std::size_t output_share() const;
  bool owes_nothing() const { return is_input_over_ && slots_.is_empty() && output_.is_empty(); }
  std::size_t output_bytes() const { return output_.bytes() + slots_.held_bytes(); }
  // Answers that are held do not count: they may wait for the end of the very stream that asks.
  bool has_room() const { return output_.bytes() < output_share(); }
  void close();

  Connection& self_;
  Stream socket_;
  PacketHandler& handler_;
  const ConnectionLimits limits_;
  const std::string remote_;
  const Standing standing_;

  FrameReader input_{limits::client_body_bytes_max, body_bytes_trusted};
  OutputQueue output_;
  AnswerSlots slots_{output_};
  ReadTurns::Turn turn_;
  Wakeup reader_;  // may go on after a pause, or has to discard
  Wakeup writer_;  // has something to write, or nothing more to wait for
  asio::steady_timer watch_timer_;
  MemoryBudget::Part memory_;
  Admission::Share share_{memory_.admission(MemoryShare::packet_appends, socket_.get_executor()),
                          [this] { reader_.notify(); }};
  // A large append counts in the share until the node has taken it.
  bool holds_append_ = false;
  std::size_t held_beside_ = 0;  // for a tail
  // The size of the packet that another thread parses, decodes or checks. Nothing more is read meanwhile.
  std::size_t decoding_bytes_ = 0;

  bool is_open_ = false;
  bool is_peer_ = false;
  bool is_input_over_ = false;  // no further request is taken
  bool is_eof_ = false;         // the other has closed its side
  bool is_flushed_ = false;     // everything is out and our side is closed
  bool is_full_ = false;        // somebody may wait for less output
  Clock::time_point last_input_ = Clock::now();
  Clock::time_point packet_began_ = last_input_;
  Clock::time_point last_progress_ = last_input_;  // of the output
  std::function<void()> on_receiving_;
  Clock::time_point told_receiving_;
};

Connection::Impl::Impl(Connection& self, Stream stream, PacketHandler& handler,
                       const ConnectionLimits& limits, std::shared_ptr<MemoryBudget> memory,
                       Standing standing)
    : self_(self),
      socket_(std::move(stream)),
      handler_(handler),
      limits_(limits),
      remote_(remote_of(socket_.socket())),
      standing_(std::move(standing)),
      turn_(socket_.get_executor()),
      reader_(socket_.get_executor()),
      writer_(socket_.get_executor()),
      watch_timer_(socket_.get_executor()),
      memory_(std::move(memory), [this] { give_way(); }) {}

// ---- input

asio::awaitable<void> Connection::Impl::read_loop() {
  while (true) {
    packets_step.begin();
    const bool has_more = take_packets();
    count_memory();
    if (!is_open_ || is_input_over_) break;
    if (const std::size_t bytes = is_peer_ ? 0 : input_.large_append_bytes()) share_.request(bytes);
    if (is_paused()) {
      co_await reader_.wait();
      packet_began_ = last_input_ = Clock::now();  // the pause was ours
      continue;
    }
    if (has_more) {
      co_await asio::post(socket_.get_executor(), asio::use_awaitable);
      continue;
    }
    if (!is_peer_ && !turn_.take()) co_await turn_.wait();
    if (!is_open_ || is_input_over_) break;
    const auto space = input_.space();
    const auto buffer = asio::buffer(space.data(), std::min(space.size(), moved_at_once_bytes_max));
    const auto [error, size] = co_await socket_.async_read_some(buffer, as_result);
    if (!is_open_) break;
    if (error && error != asio::error::operation_aborted) {
      on_input_error(error);
      break;
    }
    if (is_input_over_) break;
    last_input_ = Clock::now();
    if (input_.is_empty()) packet_began_ = last_input_;
    input_.grew(size);
    memory_.moved();
    if (on_receiving_ && last_input_ - std::max(packet_began_, told_receiving_) >= receiving_told_every) {
      told_receiving_ = last_input_;
      on_receiving_();
    }
  }
  if (is_open_) co_await linger();
}

// Returns true if it stopped only to let others run.
bool Connection::Impl::take_packets() {
  int costs = 0;
  while (is_open_ && !is_input_over_ && !is_paused() && costs < packet_costs_at_once) {
    FrameReader::Next next = input_.next(FrameReader::CostlyLines::hand_out);
    if (std::holds_alternative<std::monostate>(next)) break;
    packet_began_ = last_input_;
    if (const auto* error = std::get_if<PacketError>(&next)) {
      refuse(*error);
      end_input();
      break;
    }
    if (auto* costly = std::get_if<CostlyLine>(&next)) {
      parse_later(std::move(*costly));
      break;
    }
    Frame& frame = std::get<Frame>(next);
    if (share_.is_admitted()) {
      share_.update(frame.body.size(), true);
      holds_append_ = true;
    }
    // Freeing the values of a costly line takes nearly as long as parsing them.
    if (frame.body.size() > body_bytes_decoded_at_once_max || is_costly_line(frame.line.text())) {
      decode_later(std::move(frame));
      break;
    }
    DecodedFrame decoded = decode(frame.header, std::move(frame.body));
    costs += std::max(cost_of(decoded), static_cast<int>(frame.line.size() / line_bytes_per_cost));
    on_decoded(std::move(decoded));
  }
  if (costs > 0) handler_.on_batch_end();
  return costs >= packet_costs_at_once;
}

void Connection::Impl::parse_later(CostlyLine costly) {
  decoding_bytes_ = costly.line.size();
  parse_aside(socket_.get_executor(), std::move(costly),
              [weak = self_.weak_from_this(), bytes = decoding_bytes_](ParsedLine header) {
                const auto self = weak.lock();
                if (!self || !self->impl_->end_pause_for_decoder()) return;
                Impl& impl = *self->impl_;
                if (header) return impl.input_.open_frame(bytes, *std::move(header));
                impl.refuse(header.error());
                impl.end_input();
              });
}

void Connection::Impl::decode_later(Frame frame) {
  decoding_bytes_ = frame.line.size() + frame.body.size();
  decode_aside(socket_.get_executor(), std::move(frame),
               [weak = self_.weak_from_this()](DecodedFrame decoded) {
                 const auto self = weak.lock();
                 if (!self || !self->impl_->end_pause_for_decoder()) return;
                 self->impl_->on_decoded(std::move(decoded));
                 self->impl_->handler_.on_batch_end();
               });
}

// Returns false if the connection takes no more packets.
bool Connection::Impl::end_pause_for_decoder() {
  decoding_bytes_ = 0;
  reader_.notify();
  return is_open_ && !is_input_over_;
}

void Connection::Impl::on_decoded(DecodedFrame&& decoded) {
  if (!decoded) return refuse(decoded.error());
  const std::uint64_t slot = slots_.open(std::move(decoded->id));
  handler_.on_packet(self_.shared_from_this(), slot, std::move(decoded->packet));
}

void Connection::Impl::refuse(const PacketError& error) {
  const std::uint64_t slot = slots_.open(error.id);
  self_.answer(slot, error.answer);
}

void Connection::Impl::on_input_error(std::error_code error) {
  if (error != asio::error::eof) return close();
  is_eof_ = true;
  if (!is_input_over_ && !input_.is_empty()) {
    PacketError cut_off;
    cut_off.answer.message = "the connection ended in the middle of a packet";
    cut_off.answer.hint =
        "a packet is one line that ends with a line break, then as many bytes as its \"bytes\" says";
    refuse(cut_off);
  }
  end_input();
}

void Connection::Impl::end_input() {
  is_input_over_ = true;
  on_output_changed();
}

// The last answer goes out first.
asio::awaitable<void> Connection::Impl::linger() {
  while (is_open_ && !is_flushed_) co_await reader_.wait();
  if (is_open_ && !is_eof_) co_await discard_input(socket_, turn_, discarded_bytes_max);
  close();
}

bool Connection::Impl::is_paused() const {
  return decoding_bytes_ > 0 || share_.is_waiting() || output_bytes() > output_share() ||
         slots_.size() > limits_.requests_outstanding_max;
}

// ---- memory

std::size_t Connection::Impl::output_share() const {
  return is_peer_ ? limits_.output_bytes_pause : memory_.output_share();
}

// The last word of whoever calls it: this connection may be the one that gives way. What members send is not counted:
// clients must not be able to take its room.
void Connection::Impl::count_memory() {
  if (decoding_bytes_ == 0 && std::exchange(holds_append_, false)) share_.update(0, false);
  if (!is_open_ || is_peer_) return memory_.hold(0);
  memory_.hold(input_.held_bytes() + decoding_bytes_ + output_bytes() + slots_.size() * request_bytes +
               held_beside_);
}

void Connection::Impl::give_way() {
  const bool is_for_input = !is_input_over_ && input_.held_bytes() > output_bytes() + held_beside_;
  if (!is_for_input) return close();
  refuse_busy();
}

// What has come of the packet goes at once. The reading that is under way into it must not be.
void Connection::Impl::refuse_busy() {
  PacketError busy;
  busy.answer.code = ErrorCode::busy;
  busy.answer.message = "the requests in flight exceed this node's memory budget";
  busy.answer.hint = "wait, then retry: nothing of this packet was stored";
  busy.id = input_.id();
  is_input_over_ = true;
  std::error_code ignored;
  socket_.cancel(ignored);
  input_ = FrameReader(limits::client_body_bytes_max, body_bytes_trusted);
  refuse(busy);
}

// ---- output

asio::awaitable<void> Connection::Impl::write_loop() {
  while (is_open_ && !owes_nothing()) {
    if (output_.is_empty()) {
      co_await writer_.wait();
      last_progress_ = Clock::now();
      continue;
    }
    packets_step.begin();
    const auto buffers = output_.take_buffers();
    const auto [error, size] = co_await socket_.async_write_some(buffers, as_result);
    if (!is_open_) co_return;
    if (error == asio::error::operation_aborted) continue;  // meant for the reading
    if (error) co_return close();
    on_written(size);
  }
  if (!is_open_) co_return;
  co_await socket_.end_output();
  if (!is_open_) co_return;
  is_flushed_ = true;
  last_progress_ = Clock::now();
  reader_.notify();
  watch_timer_.cancel();  // from now on it is the time to linger that counts
}

void Connection::Impl::on_written(std::size_t bytes) {
  output_.written(bytes);
  last_progress_ = Clock::now();
  memory_.moved();
  count_memory();
  if (!is_paused()) reader_.notify();
  if (has_room() && std::exchange(is_full_, false) && self_.on_output_drained) self_.on_output_drained();
}

void Connection::Impl::say(std::uint64_t slot, const Packet& packet) {
  if (const auto* error = std::get_if<ErrorAnswer>(&packet)) handler_.on_refused(error->code);
  slots_.add(slot, packet);
}

// Something was queued, or fewer answers are owed.
void Connection::Impl::on_output_changed() {
  if (!is_open_) return;
  if (output_bytes() > limits_.output_bytes_max) return close();
  is_full_ = is_full_ || !has_room();
  writer_.notify();
  if (is_input_over_ || !is_paused()) reader_.notify();
  count_memory();
}

// ---- time

asio::awaitable<void> Connection::Impl::watch_loop() {
  while (is_open_) {
    watch_timer_.expires_after(is_flushed_ ? limits_.linger_within : check_period(limits_));
    co_await watch_timer_.async_wait(as_result);
    if (is_open_ && is_overdue()) close();
  }
}

bool Connection::Impl::is_overdue() const {
  const auto now = Clock::now();
  if (is_flushed_) return now - last_progress_ >= limits_.linger_within;
  if (!output_.is_empty() && now - last_progress_ > limits_.write_within) return true;
  if (is_input_over_ || is_paused()) return false;
  if (!input_.is_empty()) return now - packet_began_ > limits_.packet_within;
  const bool is_waiting = !slots_.is_empty() || !output_.is_empty();
  return !is_peer_ && !is_waiting && now - std::max(last_input_, last_progress_) > limits_.idle_within;
}

void Connection::Impl::close() {
  if (!is_open_) return;
  is_open_ = false;
  std::error_code ignored;
  socket_.close(ignored);
  reader_.notify();
  writer_.notify();
  watch_timer_.cancel();
  count_memory();
  share_.update(0, true);
  self_.place.reset();
  asio::post(socket_.get_executor(),
             [self = self_.shared_from_this()] { self->impl_->handler_.on_closed(self); });
}

// ---- what the node sees

Connection::Connection(Stream stream, PacketHandler& handler, const ConnectionLimits& limits,
                       std::shared_ptr<MemoryBudget> memory, Standing standing)
    : impl_(std::make_unique<Impl>(*this, std::move(stream), handler, limits, std::move(memory),
                                   std::move(standing))) {}

Connection::~Connection() = default;

void Connection::start() {
  BELLWETHER_ASSERT(!impl_->is_open_);
  impl_->is_open_ = true;
  set_stream_options(impl_->socket_.socket());
  const std::shared_ptr<Impl> impl(shared_from_this(), impl_.get());  // keeps the whole connection
  const auto executor = impl->socket_.get_executor();
  spawn(executor, impl, &Impl::read_loop, "reading from a connection");
  spawn(executor, impl, &Impl::write_loop, "writing to a connection");
  spawn(executor, impl, &Impl::watch_loop, "watching a connection");
}

void Connection::answer(std::uint64_t slot, const Packet& packet) {
  if (!is_open()) return;
  impl_->say(slot, packet);
  impl_->slots_.complete(slot);
  impl_->on_output_changed();
}

void Connection::answer_part(std::uint64_t slot, const Packet& packet) {
  if (!is_open()) return;
  impl_->say(slot, packet);
  impl_->on_output_changed();
}

void Connection::answer_line(std::uint64_t slot, Bytes line) {
  if (!is_open()) return;
  impl_->slots_.add_encoded(slot, {{}, {std::move(line)}});
  impl_->on_output_changed();
}

std::string Connection::id_of(std::uint64_t slot) const { return impl_->slots_.id_of(slot); }

void Connection::no_answer(std::uint64_t slot) {
  if (!is_open()) return;
  impl_->slots_.complete(slot);
  impl_->on_output_changed();
}

void Connection::pause_input(std::size_t packet_bytes) {
  BELLWETHER_ASSERT(packet_bytes > 0);
  impl_->decoding_bytes_ = packet_bytes;
}

void Connection::resume_input() {
  impl_->decoding_bytes_ = 0;
  impl_->reader_.notify();
}

void Connection::close_after_output() {
  if (!is_open()) return;
  impl_->slots_.abandon_unanswered();
  impl_->end_input();
}

void Connection::close() { impl_->close(); }
bool Connection::is_open() const { return impl_->is_open_; }
bool Connection::takes_input() const { return is_open() && !impl_->is_input_over_; }
std::size_t Connection::output_bytes() const { return impl_->output_bytes(); }
std::size_t Connection::output_share() const { return impl_->output_share(); }

bool Connection::is_output_full(std::uint64_t slot) {
  const bool is_full = impl_->slots_.is_first(slot) ? !impl_->has_room() : output_bytes() >= output_share();
  impl_->is_full_ = impl_->is_full_ || is_full;
  return is_full;
}

void Connection::hold_beside(std::size_t bytes) {
  impl_->held_beside_ = bytes;
  impl_->count_memory();
}

const std::string& Connection::remote() const { return impl_->remote_; }

const Standing& Connection::standing() const { return impl_->standing_; }

bool Connection::is_peer() const { return impl_->is_peer_; }

void Connection::become_peer(std::function<void()> on_receiving) {
  impl_->on_receiving_ = std::move(on_receiving);
  impl_->is_peer_ = true;
  impl_->input_.trust(limits::peer_body_bytes_max);
  impl_->count_memory();
}

}  // namespace bellwether::transport
