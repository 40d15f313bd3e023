// node/report/log_metrics.hpp: the metrics by log and by reader, never by part (docs/internals/logs.md, LG12).
// Bounds:  `series_by_name_max` logs, and as many pairs of a reader and a log.
// Threads: no state. A LogCensus is a value, so its text may be made on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/cost.hpp"
#include "state/log_view.hpp"
#include "state/readers.hpp"

namespace bellwether::node {

// Each name is a series that Prometheus keeps, and a cluster may have 100,000 places.
constexpr std::size_t series_by_name_max = 1'000;

// What a member has of logs and readers at one moment.
class LogCensus {
 public:
  using View = state::LogView::Viewer;

  // Looks once at each part, and at no reader.
  LogCensus(const state::Logs& logs, state::Readers readers, const View& view);

  Cost cost() const;
  std::string text() const;

 private:
  using Log = state::LogView::Log;
  struct Lag {
    std::string_view reader;
    std::string_view log;
    std::uint64_t messages = 0;
    std::uint32_t members = 0;
  };

  std::vector<const Log*> busiest_logs() const;
  std::vector<Lag> greatest_lags() const;

  state::LogView view_;
  state::Readers readers_;
};

}  // namespace bellwether::node
