#include "peers/versus.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "floor.hpp"
#include "interruptible_loop.hpp"
#include "measure.hpp"
#include "own_cluster.hpp"
#include "peers/comparison.hpp"
#include "peers/comparison_report.hpp"
#include "peers/peer.hpp"
#include "peers/peer_cluster.hpp"
#include "quick_builds.hpp"

namespace bellwether::bench {
namespace {

constexpr int compared = 0;
constexpr int not_compared = 1;
constexpr int not_installed = 4;

int no_comparison(const std::string& why, int status = not_compared) {
  std::fprintf(stderr, "bellwether-bench: %s\n", why.c_str());
  return status;
}

std::vector<Peer> chosen_peers(const std::vector<std::string>& names) {
  std::vector<Peer> chosen;
  for (const Peer& peer : known_peers()) {
    if (std::ranges::find(names, peer.name) != names.end()) chosen.push_back(peer);
  }
  return chosen;
}

// A line for each thing; empty: all is there.
std::string missing(const std::vector<Peer>& peers, const std::string& load_program) {
  std::string lines;
  for (const Peer& peer : peers) {
    for (const Needed& each : peer.needs) {
      if (find_file(each.file).empty())
        lines += "  " + each.file + " for " + peer.name + ": apt-get install " + each.package + "\n";
    }
  }
  if (find_file(load_program).empty())
    lines += "  " + load_program +
             ": apt-get install golang-go golang-etcd-server-dev, then tools/build release "
             "bellwether-peer-load\n";
  return lines;
}

LoadOptions load_of(const LoadShape& shape, const LoadOptions& common, std::chrono::nanoseconds warm_up,
                    std::chrono::nanoseconds duration) {
  LoadOptions load = common;
  load.connections = shape.connections;
  load.window = shape.window;
  load.batch = shape.batch;
  load.warm_up = warm_up;
  load.duration = duration;
  return load;
}

class Rounds {
 public:
  explicit Rounds(const Options& options)
      : peers_(chosen_peers(options.versus->peers)),
        comparison_{
            options,
            options.versus->is_of_store() ? plan_for_store(peers_) : plan(peers_, options.load.message_bytes),
            {}} {}

  const std::vector<Peer>& peers() const { return peers_; }
  const Comparison& comparison() const { return comparison_; }

  Result<void> run_next() {
    if (Result<void> done = own_turn(); !done) return done;
    for (const Peer& peer : peers_) {
      if (Result<void> done = turn_of(peer); !done) return done;
    }
    return {};
  }

 private:
  const Options& options() const { return comparison_.options; }

  Result<void> own_turn() {
    auto cluster = Cluster::start(*options().own);
    if (!cluster) return std::unexpected(cluster.error());
    if (auto checked = refuse_quick_builds(options(), (*cluster)->addresses()); !checked) return checked;
    const Versus& versus = *options().versus;
    const auto measure_ours = [&](const LoadOptions& load) -> Result<Figures> {
      if (versus.is_of_store()) {
        return run_load(loop_,
                        {versus.load_program, own_name, (*cluster)->addresses(), (*cluster)->processes(),
                         (*cluster)->directory(), versus.what},
                        load);
      }
      const auto measured = measure(loop_, (*cluster)->addresses(), (*cluster)->processes(), load);
      if (!measured) return failure(std::errc::io_error, measured.error().what);
      return figures_of(*measured);
    };
    const Result<void> done = turn(own_name, own_shapes_of(options()), measure_ours);
    cluster->reset();  // as in a run of its own: it would be in the floor's way
    if (!done || !options().floor) return done;
    auto floor = measure_floor(options().own->parent_directory, options().own->nodes);
    if (!floor) return std::unexpected(floor.error());
    comparison_.floors.push_back(*floor);
    return {};
  }

  Result<void> turn_of(const Peer& peer) {
    auto cluster = PeerCluster::start(peer, options().own->nodes, options().own->parent_directory);
    if (!cluster) return std::unexpected(cluster.error());
    return turn(peer.name, options().versus->is_of_store() ? store_shapes : peer.best,
                [&](const LoadOptions& load) { return (*cluster)->measure(loop_, *options().versus, load); });
  }

  // The clusters are new: ours writes zeros ahead at first, ZooKeeper's code is compiled while it runs. So each is warmed up by
  // what loads it most before anything counts, and settles again before each load.
  Result<void> turn(const std::string& system, const LoadShapes& shapes,
                    const std::function<Result<Figures>(const LoadOptions&)>& measure_load) {
    const LoadOptions& common = options().load;
    for (const LoadKind kind : {LoadKind::batches, LoadKind::single_messages}) {
      if (common.warm_up.count() == 0) break;
      const LoadShape& shape = shapes[static_cast<std::size_t>(kind)];
      const auto warmed = measure_load(load_of(shape, common, {}, common.warm_up / 2));
      if (!warmed) return std::unexpected(warmed.error());
    }
    for (Series& each : comparison_.series) {
      if (each.system != system) continue;
      auto figures = measure_load(load_of(each.shape, common, common.warm_up / 4, common.duration));
      if (!figures) return std::unexpected(figures.error());
      each.rounds.push_back(*figures);
    }
    return {};
  }

  InterruptibleLoop loop_;
  std::vector<Peer> peers_;
  Comparison comparison_;
};

}  // namespace

int run_versus(const Options& options) {
  Rounds rounds(options);
  const std::string lacking = missing(rounds.peers(), options.versus->load_program);
  if (!lacking.empty()) return no_comparison("--vs needs what is not here:\n" + lacking, not_installed);
  for (std::uint32_t round = 1; round <= options.versus->rounds; ++round) {
    std::fprintf(stderr, "bellwether-bench: round %u of %u\n", round, options.versus->rounds);
    if (const Result<void> done = rounds.run_next(); !done) return no_comparison(done.error().what);
  }
  const Comparison& comparison = rounds.comparison();
  std::fputs((options.json ? json(comparison) : summary(comparison)).c_str(), stdout);
  return compared;
}

}  // namespace bellwether::bench
