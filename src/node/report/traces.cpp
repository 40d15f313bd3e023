#include "node/report/traces.hpp"

#include <utility>
#include <vector>

#include "node/report/log.hpp"
#include "tracing/exporter.hpp"

namespace bellwether::node {

Traces::Traces(const std::optional<tracing::Collector>& collector, const std::string& address,
               const std::string& name) {
  if (!collector) return;
  std::vector<tracing::Attribute> resource{{"service.name", "bellwether"},
                                           {"service.version", BELLWETHER_VERSION},
                                           {"service.instance.id", address},
                                           {"host.name", name}};
  exporter_ = std::make_unique<tracing::Exporter>(*collector, std::move(resource),
                                                  tracing::Exporter::Events{&log::warn, &log::info});
  tracing::send_spans_to(exporter_.get());
  log::info("spans of traced requests go to " + collector->text());
}

Traces::~Traces() { tracing::send_spans_to(nullptr); }

void Traces::hurry() {
  if (exporter_) exporter_->hurry();
}

void Traces::tell_metrics(metrics::Exposition& exposition) const {
  exposition.counter("bellwether_spans_sent_total", "Spans that the collector has accepted.",
                     exporter_ ? static_cast<double>(exporter_->sent()) : 0);
  exposition.counter("bellwether_spans_dropped_total",
                     "Spans that were dropped because the export failed or the queue was full.",
                     exporter_ ? static_cast<double>(exporter_->dropped()) : 0);
}

}  // namespace bellwether::node
