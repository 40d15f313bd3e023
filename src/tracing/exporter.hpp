// tracing/exporter.hpp: the thread that sends spans to a collector in batches, by OTLP over HTTP. Nothing ever waits for the
// collector: a span that finds the queue full is dropped, and so is whatever the collector does not take.
// Source:  OpenTelemetry Protocol, "OTLP/HTTP".
// Errors:  they are counted, and told once for each time that the collector is away.
// Threads: any. The events are called on the exporter's own thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/result.hpp"
#include "tracing/collector.hpp"
#include "tracing/collector_response.hpp"
#include "tracing/otlp.hpp"
#include "tracing/span.hpp"
#include "transport/http_caller.hpp"

namespace bellwether::tracing {

struct ExportLimits {
  std::size_t waiting_spans_max = 16'384;
  // A batch of so many spans has about 1 MiB, and is sent at once.
  std::size_t batch_spans_max = 2'048;
  std::chrono::milliseconds sends_every{500};
  // This is the time for one batch, from the look-up of the host to the answer.
  std::chrono::milliseconds taken_within{10'000};
};

class Exporter final : public Sink {
 public:
  // Each gets a sentence for the operator.
  struct Events {
    std::function<void(const std::string&)> on_away;
    std::function<void(const std::string&)> on_back;
  };

  Exporter(Collector collector, std::vector<Attribute> resource, Events events, ExportLimits limits = {});
  // Gives up what waits and what is under way.
  ~Exporter() override;

  void take(std::unique_ptr<SpanData> span) override;
  // The process ends in a moment, so spans no longer wait for others to fill their batch.
  void hurry();

  std::uint64_t sent() const { return sent_; }
  std::uint64_t dropped() const { return dropped_; }

 private:
  asio::awaitable<void> run();
  bool has_full_batch();
  Batch take_batch();
  asio::awaitable<Result<Rejection>> deliver(const Batch* batch);
  void count(std::size_t spans, Result<Rejection> delivered);

  const Collector collector_;
  const std::vector<Attribute> resource_;
  const Events events_;
  const ExportLimits limits_;
  std::atomic<std::uint64_t> sent_ = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
  std::mutex mutex_;  // guards waiting_
  std::deque<std::unique_ptr<SpanData>> waiting_;

  // The rest belongs to the exporter's thread.
  std::chrono::milliseconds pause_;
  bool is_away_ = false;
  std::chrono::steady_clock::time_point tells_rejection_from_;
  asio::io_context io_{1};
  asio::steady_timer timer_{io_};
  transport::HttpCaller caller_{io_.get_executor(), collector_, limits_.taken_within};
  std::thread thread_;
};

}  // namespace bellwether::tracing
