#include "tracing/span.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "base/random_name.hpp"

namespace bellwether::tracing {
namespace {

Sink* sink_of_process = nullptr;

// The id 0 stands for no span.
std::uint64_t new_span_id() {
  static std::mt19937_64 numbers(random_number());
  return std::max<std::uint64_t>(numbers(), 1);
}

}  // namespace

void send_spans_to(Sink* sink) { sink_of_process = sink; }

bool is_on() { return sink_of_process != nullptr; }

Span::Span(const TraceParent& parent, Kind kind, std::string name, Clock::time_point began) {
  if (!parent || !is_on()) return;
  data_ =
      std::make_unique<SpanData>(SpanData{parent, new_span_id(), kind, std::move(name), began, began, {}});
}

Span& Span::operator=(Span&& other) noexcept {
  end();
  data_ = std::move(other.data_);
  return *this;
}

TraceParent Span::as_parent() const {
  if (!data_) return {};
  return {data_->parent.trace_high, data_->parent.trace_low, data_->id};
}

void Span::set(const char* key, std::string_view text) {
  if (data_) data_->attributes.push_back({key, std::string(text)});
}

void Span::set(const char* key, std::uint64_t number) {
  if (data_) data_->attributes.push_back({key, number});
}

void Span::fail(std::string_view type) {
  if (data_ && !std::exchange(data_->has_failed, true)) set("error.type", type);
}

void Span::end_at(Clock::time_point time) {
  std::unique_ptr<SpanData> data = std::move(data_);
  if (!data || !is_on()) return;
  // The wall clock may have been set back meanwhile.
  data->ended = std::max(time, data->began);
  sink_of_process->take(std::move(data));
}

}  // namespace bellwether::tracing
