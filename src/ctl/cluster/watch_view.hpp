// ctl/watch_view.hpp: a cluster over time: what `watch` has seen, as one screen and as one line.
// Units:   times in milliseconds since 1970, UTC.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "ctl/cluster/status_view.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

class WatchView {
 public:
  void see(StatusAnswer status, std::optional<TopicTotals> topics, std::uint64_t now_ms);
  void miss(std::string why) { missed_ = std::move(why); }  // nobody answered this time

  const std::optional<StatusAnswer>& last() const { return last_; }
  std::string screen(std::uint64_t now_ms, const Viewer& viewer) const;
  std::string line(std::uint64_t now_ms) const;

 private:
  struct Change {
    std::uint64_t at_ms = 0;
    std::string what;
  };

  void note_leader(std::uint64_t now_ms);
  std::optional<double> rate() const;  // messages a second, over the last look; none: only one look was had

  std::optional<StatusAnswer> last_;
  std::optional<TopicTotals> topics_;
  std::uint64_t last_ms_ = 0;
  std::string missed_;
  std::string leader_;  // who leads, in words
  std::deque<double> rates_;
  std::deque<Change> changes_;
};

// The first `rows` lines of `text`, each no wider than `columns`; colours take no room.
std::string clipped(const std::string& text, std::size_t columns, std::size_t rows);

}  // namespace bellwether::ctl
