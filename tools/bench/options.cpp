#include "options.hpp"

#include <filesystem>
#include <limits>

#include "base/version.hpp"
#include "client/group_builder.hpp"
#include "settings/address.hpp"
#include "settings/command_line.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"

namespace bellwether::bench {
namespace {

constexpr std::uint32_t window_max =
    1024;  // groups of a producer that the cluster remembers (consensus.md P1)
constexpr std::uint32_t nodes_max = 9;
constexpr std::uint32_t tails_max = 1000;
constexpr std::uint32_t nodes_to_compare = 3;
constexpr std::size_t bytes_to_compare_max = 8000;  // a batch has to be one request of each
constexpr std::chrono::seconds usual_warm_up{1};
constexpr std::chrono::seconds warm_up_to_compare{8};

struct Texts {
  std::optional<std::chrono::nanoseconds> warm_up;
  bool printing = false;
  OwnCluster own;
  Versus versus;
};

std::string own_directory() {
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path().string();
}

std::vector<settings::Flag> define_load(LoadOptions& load, Texts& texts) {
  constexpr std::chrono::hours day{24};
  return {
      {.names = "--topic",
       .value = "NAME",
       .usual = "messages",
       .help = "the topic to append to; it is created if necessary",
       .reader = settings::into_log(load.log)},
      {.names = "--protocol",
       .value = "PROTOCOL",
       .usual = "packets",
       .help = "with kafka, each connection is an idempotent producer to partition 0; needs an unsecured "
               "cluster with a stable leader",
       .reader = settings::into_choice(load.protocol, {"packets", "kafka"})},
      {.names = "--batch",
       .value = "N",
       .usual = "1",
       .help = "messages in one append",
       .reader = settings::into_whole_number(load.batch, 1, 1'000'000)},
      {.names = "--window",
       .value = "N",
       .usual = "1",
       .help = "appends in flight on each connection (closed loop)",
       .reader = settings::into_whole_number(load.window, 1, window_max)},
      {.names = "--connections",
       .value = "N",
       .usual = "1",
       .help = "connections, each a producer of its own",
       .reader = settings::into_whole_number(load.connections, 1, 10'000)},
      {.names = "--size",
       .value = "BYTES",
       .usual = "100",
       .help = "the size of each message, such as 1K",
       .reader = settings::into_size(load.message_bytes, 0, client::message_bytes_max)},
      {.names = "--rate",
       .value = "N",
       .help = "send N messages a second regardless of the responses (open loop); by default each response "
               "triggers the next append",
       .reader = settings::into_number(load.rate, 0.001, 1e9)},
      {.names = "--warm-up",
       .value = "SECONDS",
       .usual = "1",
       .help = "unmeasured load at the start; with --vs (default 8) before each turn, plus a quarter of it "
               "before each load",
       .reader = settings::into_duration(texts.warm_up, std::chrono::seconds(1), std::chrono::seconds(0),
                                         std::chrono::hours(1))},
      {.names = "--duration",
       .value = "SECONDS",
       .usual = "5",
       .help = "how long to measure",
       .reader = settings::into_duration(load.duration, std::chrono::seconds(1),
                                         std::chrono::milliseconds(10), day)},
  };
}

std::vector<settings::Flag> define_servers(Options& options, Texts& texts) {
  const auto add_pids = [&options](std::string_view text) -> Result<void> {
    for (const std::string_view one : settings::parts_of_list(text)) {
      const auto pid = settings::whole_number_within(one, 1, std::numeric_limits<pid_t>::max());
      if (!pid) return std::unexpected(pid.error());
      options.servers.push_back(static_cast<pid_t>(*pid));
    }
    return {};
  };
  return {
      settings::members_flag(options.members, "any live member; may be given several times"),
      {.names = "--server-pid",
       .value = "PID",
       .help = "a process whose CPU time counts as the servers'; may be given several times",
       .reader = {add_pids},
       .may_repeat = true},
      {.names = "--cluster",
       .value = "N",
       .help = "start a temporary cluster of N nodes on free ports of 127.0.0.1",
       .reader = settings::into_whole_number(texts.own.nodes, 1, nodes_max),
       .excludes = {"--clusterip", "--server-pid"}},
      {.names = "--data-dir",
       .value = "DIR",
       .usual = texts.own.parent_directory,
       .help = "where to create its data; choose the disk that you want to measure",
       .reader = settings::into_path(texts.own.parent_directory)},
      {.names = "--node",
       .value = "PROGRAM",
       .help = "its bellwether-node (default: beside this program)",
       .reader = settings::into_path(texts.own.program)},
      {.names = "--node-flag",
       .value = "FLAG",
       .help = "a flag for its nodes, as in --node-flag=--heartbeat=50",
       .reader = settings::into_texts(texts.own.node_flags),
       .may_repeat = true},
      {.names = "--tails",
       .value = "N",
       .usual = "0",
       .help = "consumers that each read all messages during the load",
       .reader = settings::into_whole_number(options.load.tails, 0, tails_max)},
      {.names = "--printing",
       .help = "let its nodes print the messages, to /dev/null; else they get --quiet",
       .reader = settings::into_switch(texts.printing)},
  };
}

std::vector<settings::Flag> define_comparison(Texts& texts) {
  return {
      {.names = "--vs",
       .value = "PEER,...",
       .help =
           "compare with these systems in turns, each with the same number of nodes (3 without --cluster)",
       .reader = settings::into_choices(texts.versus.peers, {"etcd", "zookeeper"}),
       .may_repeat = true,
       .excludes = {"--clusterip", "--server-pid", "--batch", "--window", "--connections", "--rate",
                    "--tails", "--topic", "--protocol"}},
      {.names = "--what",
       .value = "WHAT",
       .usual = "messages",
       .help = "the workload: messages, or key-value puts, gets or locks over HTTP",
       .reader = settings::into_choice(texts.versus.what, {"messages", "puts", "gets", "locks"}),
       .needs = "--vs"},
      {.names = "--rounds",
       .value = "N",
       .usual = "3",
       .help = "the number of turns for each system",
       .reader = settings::into_whole_number(texts.versus.rounds, 1, 1000),
       .needs = "--vs"},
      {.names = "--peer-load",
       .value = "PROGRAM",
       .help = "the program that loads the peers (default: bellwether-peer-load beside this program)",
       .reader = settings::into_path(texts.versus.load_program),
       .needs = "--vs"},
  };
}
settings::Command define(Options& options, Texts& texts) {
  settings::Command bench{
      .name = "bellwether-bench",
      .what = "Puts load on a Bellwether cluster and measures it.",
      .flags = define_load(options.load, texts),
      .footer =
          "An append counts when it is acknowledged, which means that it is on the disks of a majority.\n"
          "Latency runs from the send (closed loop) or its scheduled time (open loop) to the response.\n"
          "Exit status: 0 all messages were acknowledged, 1 some were not or a node of --cluster failed,\n"
          "2 usage error or a quick build, 3 no member reachable, 4 a program that --vs needs is missing.\n\n"
          "  bellwether-bench --cluster 3                                one message at a time\n"
          "  bellwether-bench --cluster 3 --connections 4 --window 256   many in flight\n"
          "  bellwether-bench --cluster 3 --connections 4 --window 8 --batch 1000 --json\n"
          "  bellwether-bench --clusterip 127.0.0.1:8001 --rate 20000    20,000 a second\n"
          "  bellwether-bench --vs etcd,zookeeper                        compare with others",
      .version = std::string("bellwether-bench ") + version_with_commit(),
      .sections = {{"Load",
                    {"--topic", "--protocol", "--batch", "--window", "--connections", "--size", "--rate",
                     "--warm-up", "--duration"}},
                   {"Temporary cluster",
                    {"--cluster", "--data-dir", "--node", "--node-flag", "--tails", "--printing", "--floor"}},
                   {"Comparison", {"--vs", "--what", "--rounds", "--peer-load"}}}};
  for (auto& more : {define_servers(options, texts), settings::login_flags(), define_comparison(texts)})
    bench.flags.insert(bench.flags.end(), more.begin(), more.end());
  bench.flags.push_back(
      {.names = "--floor",
       .help = "after the load, measure one sync plus two loopback round trips, and compare that with p50",
       .reader = settings::into_switch(options.floor)});
  bench.flags.push_back({.names = "--allow-quick",
                         .help = "also measure programs of the preset quick, which are not optimized",
                         .reader = settings::into_switch(options.allows_quick)});
  bench.flags.push_back({.names = "--json",
                         .help = "the result as one line of JSON",
                         .reader = settings::into_switch(options.json)});
  return bench;
}

// What only several flags together can get wrong, and what has to be there; empty: nothing.
std::string contradiction(const std::set<std::string>& given, const LoadOptions& load, const Texts& texts) {
  const bool compares = given.contains("--vs");
  const bool is_own = compares || given.contains("--cluster");
  for (const char* name : {"--data-dir", "--node", "--node-flag", "--printing", "--tails", "--floor"})
    if (given.contains(name) && !is_own) return std::string(name) + " requires --cluster or --vs";
  if (!std::filesystem::is_directory(texts.own.parent_directory))
    return "--data-dir: there is no directory " + texts.own.parent_directory;
  if (given.contains("--node") && !std::filesystem::exists(texts.own.program))
    return "--node: there is no program " + texts.own.program;
  if (compares && load.message_bytes > bytes_to_compare_max)
    return "--vs takes messages of at most " + std::to_string(bytes_to_compare_max) + " bytes";
  if (texts.versus.is_of_store() && texts.versus.peers != std::vector<std::string>{"etcd"})
    return "--what " + texts.versus.what + " goes with --vs etcd alone";
  if (load.protocol == "kafka" && settings::has_login())
    return "--protocol kafka cannot log in to a secured cluster";
  const std::size_t body = load.batch * (client::length_prefix_bytes + load.message_bytes);
  if (body > limits::client_body_bytes_max) return "--batch messages of --size bytes are more than 8 MiB";
  return {};
}

}  // namespace

ParsedOptions parse_options(int argc, char** argv) {
  ParsedOptions parsed;
  Options& options = parsed.options;
  Texts texts;
  texts.own.program = own_directory() + "/bellwether-node";
  texts.versus.load_program = own_directory() + "/bellwether-peer-load";
  texts.own.parent_directory = "/var/tmp";  // unlike /tmp, that is a disk everywhere
  settings::Outcome outcome;
  const settings::Command bench = define(options, texts);
  parsed.exit_status = settings::read_command_line(bench, argc, argv, outcome);
  if (parsed.exit_status) return parsed;
  if (const std::string wrong = contradiction(outcome.given, options.load, texts); !wrong.empty()) {
    parsed.exit_status = settings::refuse(bench, wrong);
    return parsed;
  }
  if (options.members.empty()) options.members = {settings::usual_member};
  if (!texts.versus.peers.empty()) {
    if (texts.own.nodes == 0) texts.own.nodes = nodes_to_compare;
    options.versus = texts.versus;
  }
  options.load.warm_up = texts.warm_up.value_or(options.versus ? warm_up_to_compare : usual_warm_up);
  if (!texts.printing) texts.own.node_flags.emplace_back("--quiet");
  if (texts.own.nodes > 0) options.own = texts.own;
  return parsed;
}

}  // namespace bellwether::bench
