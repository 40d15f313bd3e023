// replication/backlog.hpp: how far a member is behind the leader (consensus.md L14).
#pragma once

#include "replication/options.hpp"

namespace bellwether::replication {

struct Backlog {
  // The member needs this time to copy the committed entries that should have reached it by now.
  Ticks copy_time = 0;
  // The member copies so many bytes per tick. The rate is 0 if it is unknown, or if the member makes no progress.
  double copy_rate = 0;
  // The copy time is too long, and a slow sync does not explain it.
  bool is_behind = false;
  // The member has only just begun to copy what it missed, so its rate may be higher than it looks.
  bool is_starting = false;
};

}  // namespace bellwether::replication
