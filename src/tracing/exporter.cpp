#include "tracing/exporter.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <iterator>
#include <utility>

#include "transport/coroutine.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::chrono::milliseconds hurried_pause{5};
constexpr std::size_t response_bytes_max = 32 * 1024;
// A collector may reject a few spans of every other batch, which must not fill the log.
constexpr std::chrono::hours rejection_told_every{1};

std::unexpected<Error> not_taken(std::string why) { return failure(std::errc::io_error, std::move(why)); }

}  // namespace

Exporter::Exporter(Collector collector, std::vector<Attribute> resource, Events events, ExportLimits limits)
    : collector_(std::move(collector)),
      resource_(std::move(resource)),
      events_(std::move(events)),
      limits_(limits),
      pause_(limits.sends_every) {
  thread_ = std::thread([this] {
    transport::start_coroutine(io_.get_executor(), run(), [](const std::exception_ptr& exception) {
      if (exception) transport::report_exception(exception, "sending spans");
    });
    io_.run();
  });
}

Exporter::~Exporter() {
  io_.stop();
  thread_.join();
}

void Exporter::take(std::unique_ptr<SpanData> span) {
  std::unique_lock lock(mutex_);
  if (waiting_.size() >= limits_.waiting_spans_max) {
    ++dropped_;
    return;
  }
  waiting_.push_back(std::move(span));
  const bool fills_batch = waiting_.size() == limits_.batch_spans_max;
  lock.unlock();
  if (fills_batch) asio::post(io_, [this] { timer_.cancel(); });
}

void Exporter::hurry() {
  asio::post(io_, [this] {
    pause_ = hurried_pause;
    timer_.cancel();
  });
}

asio::awaitable<void> Exporter::run() {
  while (true) {
    if (!has_full_batch()) {
      timer_.expires_after(pause_);
      co_await timer_.async_wait(transport::as_result);
    }
    const Batch batch = take_batch();
    if (batch.empty()) continue;
    Result<Rejection> delivered = co_await deliver(&batch);
    count(batch.size(), std::move(delivered));
  }
}

bool Exporter::has_full_batch() {
  const std::scoped_lock lock(mutex_);
  return waiting_.size() >= limits_.batch_spans_max;
}

Batch Exporter::take_batch() {
  const std::scoped_lock lock(mutex_);
  const auto size = static_cast<std::ptrdiff_t>(std::min(waiting_.size(), limits_.batch_spans_max));
  Batch batch(std::move_iterator(waiting_.begin()), std::move_iterator(waiting_.begin() + size));
  waiting_.erase(waiting_.begin(), waiting_.begin() + size);
  return batch;
}

// Each batch has its own connection, because a request on a kept one might be sent twice.
asio::awaitable<Result<Rejection>> Exporter::deliver(const Batch* batch) {
  const transport::Deadline deadline(io_.get_executor(), limits_.taken_within,
                                     [this] { caller_.time_out(); });
  transport::HttpCaller::Request request{
      .method = "POST",
      .target = collector_.path,
      .headers = "Content-Type: application/json\r\nConnection: close\r\n" + collector_.headers,
      .body = Bytes::of(otlp_json(resource_, *batch)),
      .response_bytes_max = response_bytes_max,
      .has_enough = has_verdict};
  const auto parsed = co_await caller_.call(std::move(request));
  caller_.close();
  if (!parsed) co_return std::unexpected(parsed.error());
  co_return verdict_of(parsed->response());
}

void Exporter::count(std::size_t spans, Result<Rejection> delivered) {
  const std::uint64_t lost = delivered ? std::min<std::uint64_t>(delivered->spans, spans) : spans;
  sent_ += spans - lost;
  dropped_ += lost;
  const std::string who = "the collector at " + collector_.text();
  if (delivered && lost > 0) {
    const std::string why = delivered->reason.empty() ? "" : " (" + delivered->reason + ")";
    if (lost == spans) {
      delivered = not_taken("it rejects them" + why);
    } else if (const auto now = transport::Clock::now(); now >= tells_rejection_from_) {
      tells_rejection_from_ = now + rejection_told_every;
      events_.on_away(who + " rejects some spans" + why + ". They are dropped");
    }
  }
  if (std::exchange(is_away_, !delivered) == !delivered) return;
  if (delivered) return events_.on_back(who + " accepts spans again");
  events_.on_away(who + " accepts no spans: " + delivered.error().what +
                  ". Spans are dropped until it does; requests are still served");
}

}  // namespace bellwether::tracing
