#include "tracing/exporter.hpp"

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <iterator>
#include <string_view>
#include <utility>

#include "transport/coroutine.hpp"
#include "transport/dial.hpp"

namespace bellwether::tracing {
namespace {

constexpr std::chrono::milliseconds hurried_pause{5};
constexpr std::size_t response_bytes_max = 32 * 1024;
// A collector may reject a few spans of every other batch, which must not fill the log.
constexpr std::chrono::hours rejection_told_every{1};

tl::unexpected<Error> not_taken(std::string why) { return failure(std::errc::io_error, std::move(why)); }

// Trusts the system's authorities, or those of the file that SSL_CERT_FILE names (SSL_CTX_load_verify_locations(3)).
transport::TlsContext context_for_collectors() {
  auto context = transport::new_tls_context(TLS_client_method(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_default_verify_paths(context.get());
  return context;
}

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
  if (collector_.uses_tls) tls_ = context_for_collectors();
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

// Each batch has a connection of its own, so none is lost to a connection that the collector has closed meanwhile.
asio::awaitable<Result<Rejection>> Exporter::deliver(const Batch* batch) {
  transport::Dial dial(io_.get_executor());
  transport::Stream stream(io_.get_executor());
  bool is_late = false;
  const transport::Deadline deadline(io_.get_executor(), limits_.taken_within, [&] {
    is_late = true;
    dial.cancel();
    std::error_code ignored;
    stream.close(ignored);
  });
  std::string address = transport::to_string(collector_.address);
  auto dialled = co_await dial.connect(std::move(address));
  Result<Rejection> delivered;
  if (dialled && !is_late) {
    stream = transport::Stream(*std::move(dialled));
    delivered = co_await post(&stream, batch);
  } else {
    delivered = not_taken("it cannot be reached (" + (dialled ? "" : dialled.error().message()) + ")");
  }
  if (!delivered && is_late) co_return not_taken("it does not answer in time");
  co_return delivered;
}

asio::awaitable<Result<Rejection>> Exporter::post(transport::Stream* stream, const Batch* batch) {
  if (tls_) {
    auto session = std::make_unique<transport::TlsSession>(*tls_, stream->socket().native_handle());
    session->dials();
    session->expect_host(collector_.address.host);
    stream->use(std::move(session));
    const std::error_code error = co_await stream->shake_hands();
    if (error) {
      const std::string& problem = stream->tls()->problem;
      co_return not_taken("TLS fails (" + (problem.empty() ? error.message() : problem) +
                          "). Its certificate has to name that host, and to come from an authority that this "
                          "machine trusts or that the file in SSL_CERT_FILE has");
    }
  }
  std::string request = otlp_json(resource_, *batch);
  request.insert(0, collector_.request_head(request.size()));
  // A collector that refuses a request by its head may close before it has the body. Its answer then says more than the error.
  co_await stream->write_all(std::move(request));
  transport::HttpResponseParser parser;
  std::array<char, 4096> piece{};
  for (std::size_t received = 0; !has_verdict(parser) && received < response_bytes_max;) {
    const auto [error, size] = co_await stream->async_read_some(asio::buffer(piece), transport::as_result);
    parser.add({piece.data(), size});
    received += size;
    if (error) break;
  }
  co_return verdict_of(parser.response());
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
