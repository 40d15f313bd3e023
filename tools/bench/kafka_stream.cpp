#include "kafka_stream.hpp"

#include <array>
#include <asio/buffer.hpp>
#include <asio/write.hpp>
#include <utility>

#include "protocol/topic_change.hpp"
#include "records/fields.hpp"
#include "transport/coroutine.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::bench {
namespace {

using transport::as_result;
using FailureKind = client::AppendFailure::Kind;

// An open loop has so many batches under way at most: Kafka's own idempotent producers keep to that (KA6).
constexpr std::size_t open_loop_batches_max = 5;

}  // namespace

KafkaStream::KafkaStream(const asio::any_io_executor& executor, std::vector<std::string> members,
                         LoadOptions load, Events events)
    : members_(std::move(members)), load_(std::move(load)), events_(std::move(events)), socket_(executor) {}

void KafkaStream::start() {
  transport::spawn(socket_.get_executor(), shared_from_this(), &KafkaStream::run,
                   "a load in Kafka's protocol");
}

void KafkaStream::arrive(TimePoint when) {
  waiting_.push_back(when);
  push();
}

void KafkaStream::finish() {
  is_finishing_ = true;
  push();
}

void KafkaStream::stop() {
  is_stopped_ = true;
  if (dial_) dial_->cancel();
  asio::error_code ignored;
  socket_.close(ignored);
}

void KafkaStream::fail(FailureKind kind, std::string what) {
  if (is_stopped_) return;
  stop();
  events_.on_failed({.kind = kind, .what = std::move(what)});
}

asio::awaitable<void> KafkaStream::run() {
  const Result<void> reached = co_await reach_leader();
  if (!reached)
    co_return fail(has_reached_a_member_ ? FailureKind::refused : FailureKind::unreachable,
                   reached.error().what);
  if (!is_stopped_) events_.on_connected();
  while (!is_stopped_) {
    const Result<void> more = co_await receive();
    if (!more) co_return fail(FailureKind::refused, more.error().what);
    for (auto answer = take_answer(); answer && !is_stopped_; answer = take_answer()) {
      if (under_way_.empty()) co_return fail(FailureKind::refused, "the leader sent an unexpected response");
      const Result<void> stored = check_produced(*answer);
      if (!stored) co_return fail(FailureKind::refused, stored.error().what);
      const TimePoint arrived = under_way_.front();
      under_way_.pop_front();
      events_.on_batch(arrived);
    }
    push();
  }
}

asio::awaitable<Result<void>> KafkaStream::reach_leader() {
  const transport::Deadline deadline(socket_.get_executor(), reach_within, [this] {
    fail(FailureKind::unreachable,
         "no leader has answered in Kafka's protocol within " + std::to_string(reach_within.count()) + " s");
  });
  const std::string topic = load_.log.empty() ? std::string(messages_log_name) : load_.log;
  Result<std::string> leader = failure(std::errc::invalid_argument, "no member is named");
  for (const std::string& member : members_) {
    std::string request = metadata_request(topic);
    const Result<std::string> answer = co_await ask(member, std::move(request));
    leader = answer.and_then(leader_in_metadata);
    if (leader || is_stopped_) break;
  }
  if (!leader) co_return std::unexpected(leader.error());
  std::string request = producer_id_request();
  const Result<std::string> answer = co_await ask(*leader, std::move(request));
  co_return answer.and_then(producer_in).transform([&](const KafkaProducer& producer) {
    requests_.emplace(topic, producer, load_);
  });
}

// Makes a new connection, which stays open behind the answer.
asio::awaitable<Result<std::string>> KafkaStream::ask(std::string address, std::string request) {
  dial_.emplace(socket_.get_executor());
  auto connected = co_await dial_->connect(address);
  if (!connected) co_return failure(connected.error(), address + ": " + connected.error().message());
  if (is_stopped_) co_return failure(std::errc::operation_canceled, "the run has ended");
  has_reached_a_member_ = true;
  socket_ = *std::move(connected);
  transport::set_link_options(socket_);
  input_.clear();
  taken_bytes_ = 0;
  output_ = std::move(request);
  co_await write();
  for (;;) {
    const Result<void> more = co_await receive();
    if (!more) co_return failure(more.error().code, address + ": " + more.error().what);
    if (const auto answer = take_answer()) co_return std::string(*answer);
  }
}

asio::awaitable<Result<void>> KafkaStream::receive() {
  std::array<char, 4096> piece{};
  const auto [error, size] = co_await socket_.async_read_some(asio::buffer(piece), as_result);
  if (error) co_return failure(error, "the connection in Kafka's protocol has ended: " + error.message());
  input_.erase(0, std::exchange(taken_bytes_, 0));
  input_.append(piece.data(), size);
  co_return Result<void>();
}

// The answer is good until the next receive().
std::optional<std::string_view> KafkaStream::take_answer() {
  records::FieldReader fields(std::string_view(input_).substr(taken_bytes_));
  const std::string_view answer = fields.bytes(fields.fixed<std::int32_t>());
  if (!fields.is_good()) return std::nullopt;
  taken_bytes_ = input_.size() - fields.rest().size();
  return answer;
}

void KafkaStream::push() {
  if (is_stopped_) return;
  const std::size_t batches_max = load_.rate == 0 ? load_.window : open_loop_batches_max;
  for (; !waiting_.empty() && under_way_.size() < batches_max; waiting_.pop_front()) {
    under_way_.push_back(waiting_.front());
    output_ += requests_->next();
  }
  if (!output_.empty() && !std::exchange(is_writing_, true))
    transport::spawn(socket_.get_executor(), shared_from_this(), &KafkaStream::write,
                     "writing in Kafka's protocol");
  if (!is_finishing_ || unacknowledged_batches() > 0) return;
  stop();
  events_.on_finished();
}

// The reading side learns of a broken connection by itself.
asio::awaitable<void> KafkaStream::write() {
  while (!output_.empty()) {
    const std::string bytes = std::exchange(output_, {});
    co_await asio::async_write(socket_, asio::buffer(bytes), as_result);
  }
  is_writing_ = false;
}

}  // namespace bellwether::bench
