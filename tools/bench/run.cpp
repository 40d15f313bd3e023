#include "run.hpp"

#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "floor.hpp"
#include "interruptible_loop.hpp"
#include "measure.hpp"
#include "own_cluster.hpp"
#include "quick_builds.hpp"
#include "report.hpp"

namespace bellwether::bench {
namespace {

constexpr int all_acknowledged = 0;
constexpr int not_all_acknowledged = 1;
constexpr int quick_build = 2;
constexpr int nobody_reached = 3;

int not_done(const std::string& why, int status = not_all_acknowledged) {
  std::fprintf(stderr, "bellwether-bench: %s\n", why.c_str());
  return status;
}

}  // namespace

int run(const Options& options) {
  InterruptibleLoop loop;  // from here on, so that nothing is left behind
  std::unique_ptr<Cluster> own;
  std::vector<std::string> members = options.members;
  std::vector<pid_t> servers = options.servers;
  if (options.own) {
    auto started = Cluster::start(*options.own);
    if (!started) return not_done(started.error().what);
    own = std::move(*started);
    members = own->addresses();
    servers = own->processes();
  }
  if (const Result<void> checked = refuse_quick_builds(options, members); !checked)
    return not_done(checked.error().what, quick_build);

  const auto measured = measure(loop, members, servers, options.load);
  if (own && !loop.is_interrupted()) {
    if (const Result<void> alive = own->check(); !alive) return not_done(alive.error().what);
  }
  if (!measured)
    return not_done(measured.error().what, measured.error().reached ? not_all_acknowledged : nobody_reached);

  std::optional<Floor> floor;
  if (options.floor) {
    own.reset();  // what its nodes still prepare for later would be in the way: zeros written ahead made a sync take 4 ms
    auto found = measure_floor(options.own->parent_directory, options.own->nodes);
    if (!found) return not_done(found.error().what);
    floor = *found;
  }
  const Report report{
      options, measured->measurement, measured->cpu, measured->leader_changes, measured->unacknowledged,
      floor,   measured->tails};
  std::fputs((options.json ? json(report) : summary(report)).c_str(), stdout);
  return all_acknowledged;
}

}  // namespace bellwether::bench
