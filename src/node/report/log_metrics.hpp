// node/report/log_metrics.hpp: the metrics by log and by reader, never by part (docs/internals/logs.md, LG12).
// Bounds:  `series_by_name_max` logs, and as many pairs of a reader and a log.
// Threads: no state. A LogCensus is a value, so its text may be made on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/effort.hpp"
#include "state/logs.hpp"
#include "state/readers.hpp"

namespace bellwether::node {

// Each name is a series that Prometheus keeps, and a cluster may have 100,000 places.
constexpr std::size_t series_by_name_max = 1'000;

// What a member has of logs and readers at one moment.
class LogCensus {
 public:
  struct View {
    std::function<bool(std::string_view log)> may_name;
    // Returns the first offset of the part that this member can still read.
    std::function<Offset(PartId)> first_kept;
  };

  // Looks once at each part, and at no reader.
  LogCensus(const state::Logs& logs, state::Readers readers, const View& view);

  Effort effort() const;
  std::string text() const;

 private:
  struct Log {
    std::string name;
    bool is_named = false;
    std::uint64_t parts = 0;
    std::uint64_t messages = 0;
    std::uint64_t kept_messages = 0;
    std::uint64_t bytes = 0;
  };
  struct Part {
    PartId id{};
    std::size_t log = 0;
    Offset first = 0;
    Offset next = 0;
  };
  struct Lag {
    std::string_view reader;
    std::string_view log;
    std::uint64_t messages = 0;
    std::uint32_t members = 0;
  };

  std::vector<const Log*> busiest_logs() const;
  std::vector<Lag> greatest_lags() const;

  std::vector<Log> logs_;
  std::vector<Part> parts_;
  state::Readers readers_;
};

}  // namespace bellwether::node
