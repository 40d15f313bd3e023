// checks/epoch_model.hpp: where the counters continue after a recovery (docs/internals/backups.md, "Counters"). The numbers
// are repeated from that page, so that the checks notice a change in state/epochs.hpp.
#pragma once

#include <algorithm>
#include <cstdint>

namespace bellwether::simulation {

class EpochModel {
 public:
  explicit EpochModel(std::uint64_t epoch) : epoch_(epoch) {}

  bool is_dated() const { return epoch_ >= year_2025_ms; }
  std::uint64_t first_id() const { return is_dated() ? age_ms() * 1'000 : epoch_ << 40; }
  std::uint64_t offset_after(std::uint64_t next) const {
    return is_dated() ? std::max(next + 1, age_ms() * 4'000) : next + 1'000'000;
  }
  std::uint64_t revision_after(std::uint64_t revision) const {
    return is_dated() ? std::max(revision + 1, age_ms() * 100) : revision + 1'000'000;
  }
  std::uint64_t leaderships_after(std::uint64_t count) const {
    return is_dated() ? std::max(count + 1, age_ms() / 1'000) : count + 1'000;
  }

 private:
  static constexpr std::uint64_t year_2025_ms = 1'735'689'600'000;

  std::uint64_t age_ms() const { return epoch_ - year_2025_ms; }

  std::uint64_t epoch_;
};

}  // namespace bellwether::simulation
