// service/audit_trail.hpp: bounds the audit lines that a busy or misconfigured client can cause (docs/internals/security.md,
// SC28). A name's minute begins with its first line.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace bellwether::service {

class AuditTrail {
 public:
  using Clock = std::chrono::steady_clock;
  enum class Kind : std::uint8_t { change, refusal };

  static constexpr std::chrono::minutes period{1};
  // A name gets this many lines of each kind in a period.
  static constexpr std::uint64_t audit_lines_max = 100;
  // Further names share one allowance.
  static constexpr std::size_t audit_names_max = 2'000;

  // The owner calls end_periods() at the time that `wake_at` gets.
  AuditTrail(std::function<void(const std::string&)> write, std::function<void(Clock::time_point)> wake_at)
      : write_(std::move(write)), wake_at_(std::move(wake_at)) {}
  AuditTrail(const AuditTrail&) = delete;
  AuditTrail& operator=(const AuditTrail&) = delete;
  // Writes the counts of the unfinished periods.
  ~AuditTrail() { end_periods(Clock::time_point::max()); }

  // Returns true if the caller should write its line. Otherwise the line is counted.
  bool admits(Kind kind, std::string_view name, Clock::time_point now);
  void write(const std::string& line) const { write_(line); }
  // Writes the count of each period that is over, and has had more lines than it allows.
  void end_periods(Clock::time_point now);

  // All requests in flight that would create this topic share one flag, which says whether its line has been written.
  std::shared_ptr<bool> creation_of(const std::string& topic);

 private:
  struct Period {
    Clock::time_point end;
    std::uint64_t changes = 0;
    std::uint64_t refusals = 0;
  };
  using Periods = std::map<std::string, Period, std::less<>>;
  using Creations = std::map<std::string, std::weak_ptr<bool>>;

  void write_count(const std::string& name, std::uint64_t lines, std::string_view what) const;

  const std::function<void(const std::string&)> write_;
  const std::function<void(Clock::time_point)> wake_at_;
  Periods periods_;
  std::deque<Periods::iterator> by_end_;
  // A request may outlive this object, so its flag refers to the table weakly.
  const std::shared_ptr<Creations> creations_ = std::make_shared<Creations>();
};

}  // namespace bellwether::service
