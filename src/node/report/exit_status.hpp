// node/report/exit_status.hpp: what the end of bellwether-node tells a script or a service manager. docs/commands.md has the
// table; the packaged unit starts a node again after `failed` and `nobody_to_join` alone.
#pragma once

namespace bellwether::node::exit_status {

constexpr int done = 0;
constexpr int failed = 1;  // another start may go better
// The operator has to change a flag, or install another release.
constexpr int usage = 2;
constexpr int nobody_to_join = 3;
constexpr int removed = 4;        // somebody wants this node gone
constexpr int disk_failed = 5;    // somebody has to look after the disk
constexpr int other_history = 6;  // somebody has to decide what becomes of its messages

}  // namespace bellwether::node::exit_status
