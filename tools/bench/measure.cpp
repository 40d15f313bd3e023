#include "measure.hpp"

#include <optional>
#include <utility>

#include "cpu_time.hpp"

namespace bellwether::bench {
namespace {

// The servers' and our own, from begin() to end().
class CpuMeter {
 public:
  explicit CpuMeter(std::vector<pid_t> servers) : servers_(std::move(servers)) {}

  void begin() { read(-1); }
  void end() { read(1); }
  CpuTimes times() const {
    return {
        servers_.empty() ? std::nullopt : std::optional(total_.servers.value_or(std::chrono::nanoseconds())),
        total_.client};
  }
  const std::string& problem() const { return problem_; }

 private:
  void read(int sign) {
    const auto servers = cpu_time_of(servers_);
    if (!servers) problem_ = servers.error().what;
    if (servers) total_.servers = total_.servers.value_or(std::chrono::nanoseconds()) + sign * *servers;
    total_.client += sign * own_cpu_time();
  }

  std::vector<pid_t> servers_;
  CpuTimes total_;
  std::string problem_;
};

}  // namespace

std::expected<Measured, LoadFailure> measure(InterruptibleLoop& loop, const std::vector<std::string>& members,
                                             const std::vector<pid_t>& servers, const LoadOptions& options) {
  CpuMeter meter(servers);
  std::optional<LoadFailure> reading_failed;
  Readers readers(loop.io(), members, options, [&](const std::string& what) {
    reading_failed = LoadFailure{true, what};
    loop.io().stop();
  });
  Load::Events events;
  // A named log may not be there before its first message is.
  events.on_first_answer = [&] { readers.start(); };
  events.on_measured_time_begins = [&] {
    meter.begin();
    readers.begin_measured_time();
  };
  events.on_measured_time_ends = [&] {
    meter.end();
    readers.end_measured_time();
  };
  events.on_end = [&] { loop.io().stop(); };
  Load load(loop.io(), members, options, events);
  load.start();
  loop.run();
  load.stop();
  readers.stop();
  loop.drain();
  if (loop.is_interrupted()) return std::unexpected(LoadFailure{true, "stopped by a signal"});
  if (reading_failed) return std::unexpected(*reading_failed);
  if (load.failure()) return std::unexpected(*load.failure());
  if (!meter.problem().empty()) return std::unexpected(LoadFailure{true, meter.problem()});
  return Measured{load.measurement(), meter.times(), load.leader_changes(), load.unacknowledged(),
                  readers.counts()};
}

}  // namespace bellwether::bench
