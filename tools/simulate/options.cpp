#include "options.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "settings/command_line.hpp"
#include "settings/readers.hpp"

namespace bellwether::simulation {
namespace {

constexpr std::uint64_t nodes_max = 7;
constexpr double minutes_min = 1e-6;
constexpr double minutes_max = 1e9;
constexpr std::uint64_t fresh_seeds_below = 1'000'000'000;

// For --list, in the order of `enum class Fault`.
constexpr std::array<std::string_view, fault_names.size()> fault_sentences = {
    "a message is lost",
    "a message arrives twice, the second time late",
    "a message is overtaken by later ones",
    "the entries of a message come from the disk, so that it leaves late",
    "a process dies; what its disk had not synced survives in part, or not at all",
    "a process stands still for long and then goes on",
    "links are cut, one way or both, in some pattern",
    "a link is reported down and up again, although it lives",
    "a disk is slow from now on, or well again",
    "a disk finishes nothing for long",
    "a disk has no room for messages, or hardly any, for a while",
    "a wall clock jumps",
    "a node is stopped in good order",
    "a member has another address",
    "a node joins",
    "a member is removed",
    "a leader hands over to another node, or resigns",
    "some decided entries on a disk cannot be read any more, which is found where they are read",
    "a node is killed, and a part of its log cannot be read any more",
    "a node drops a part of its log, up to a checkpoint that it took now or earlier",
    "a node is made a cluster of its own, or gives up its directory and joins one that another node was made",
    "bytes that were durable change while a node is stopped, where nodes have files",
    "a write lands in another place than where it belongs, where nodes have files",
    "a sync fails once, and what it was to write is read until the power goes, where nodes have files",
    "a node is killed, and comes back with an earlier copy of its disk",
    "all links, or those of one node, take longer than a heartbeat for a round trip",
    "a packet is lost and sent again, and all messages behind it wait"};
static_assert(!fault_sentences.back().empty(), "each kind of fault has its sentence");

// Takes a value by one of the simulator's own parsers.
template <typename To, typename Parse>
settings::Reader into(To& to, Parse parse) {
  return {[&to, parse](std::string_view text) {
    return parse(text).transform([&to](auto value) { to = std::move(value); });
  }};
}

Result<Seeds> one_seed_from(std::string_view text) {
  auto seeds = seeds_from(text);
  if (seeds && seeds->first != seeds->last)
    return failure(std::errc::invalid_argument, "is one; a range is --seeds");
  return seeds;
}

Result<Mutant> known_mutant_from(std::string_view name) {
  if (const auto mutant = mutant_from(name)) return *mutant;
  return failure(std::errc::invalid_argument, "there is no mutant '" + std::string(name) + "'; see --list");
}

class Parser {
 public:
  ParsedOptions parse(int argc, char** argv) {
    const settings::Command program = define();
    const auto refuse = [&](const std::string& why) {
      return ParsedOptions{{}, settings::refuse(program, why)};
    };
    options_.processes = std::max(1u, std::thread::hardware_concurrency());
    settings::Outcome outcome;
    if (const auto status = settings::read_command_line(program, argc, argv, outcome)) return {{}, *status};
    if (lists_) return list();
    if (life_.trace && scenario_ == "all")
      return refuse("--trace: tells the story of one run, so name one scenario instead of all");
    life_.strict = !outcomes_only_;
    if (!only_.empty()) {
      auto numbers = numbers_from(only_);
      if (!numbers) return refuse("--only: " + numbers.error().what);
      life_.faults.only = *std::move(numbers);
    }
    Plan& plan = options_.plan;
    plan.kinds = kinds();
    if (plan.kinds.empty())
      return refuse(std::string(scenario_.empty() ? "--generator" : "--scenario") +
                    ": there is none with that name; see --list");
    if (!outcome.given.contains("--seed") && !outcome.given.contains("--seeds")) {
      plan.seeds.first = std::random_device()() % fresh_seeds_below;
      plan.seeds.last = plan.seeds.first + fresh_seeds_below;
      if (plan.minutes == 0) plan.minutes = 1;
    }
    options_.shrinks = !no_shrink_;
    return {.options = options_, .exit_status = 0};
  }

 private:
  settings::Command define() {
    using settings::into_switch;
    using settings::into_text;
    using settings::into_whole_number;
    Plan& plan = options_.plan;
    const std::vector<std::string> no_scenario = {"--scenario"};
    // clang-format off
    return {
        .name = "bellwether-simulate",
        .what = "Lives of whole clusters of the real core over a simulated network, disks and time, with the "
                "invariants of docs/internals/consensus.md checked after every step.",
        .flags = {
            {.names = "--seed", .value = "S", .help = "only this run",
             .reader = into(plan.seeds, one_seed_from), .excludes = {"--seeds"}},
            {.names = "--seeds", .value = "A-B", .help = "these runs",
             .reader = into(plan.seeds, seeds_from), .excludes = {"--seed"}},
            {.names = "--minutes", .value = "FLOAT:POSITIVE", .help = "begin no new run after that",
             .reader = settings::into_number(plan.minutes, minutes_min, minutes_max)},
            {.names = "--generator", .value = "NAME", .help = "one generator of trouble; else the general ones in turn",
             .reader = into_text(generator_), .excludes = no_scenario},
            {.names = "--scenario", .value = "NAME", .help = "a fixed situation, or `all` of them",
             .reader = into_text(scenario_), .excludes = {"--generator", "--nodes", "--off", "--only", "--fingerprints"}},
            {.names = "--nodes", .value = "UINT:UINT in [1 - 7]",
             .help = "voters that the cluster begins with; else the generator chooses",
             .reader = into_whole_number(life_.nodes, 1, nodes_max), .excludes = no_scenario},
            {.names = "--jobs", .value = "UINT:INT in [1 - 256]",
             .help = "runs side by side; else as many as there are processors",
             .reader = into_whole_number(options_.processes, 1, 256)},
            {.names = "--list", .help = "print the generators, scenarios, faults and mutants", .reader = into_switch(lists_)},
            {.names = "--off", .value = "KIND,...", .help = "kinds of faults that don't happen",
             .reader = into(life_.faults.off, faults_from), .excludes = no_scenario},
            {.names = "--only", .value = "N,A-B,...", .help = "of the faults that a generator plans, only these",
             .reader = into_text(only_), .excludes = no_scenario},
            {.names = "--mutant", .value = "NAME", .help = "break a rule around the core, to see that it is noticed",
             .reader = into(life_.mutant, known_mutant_from)},
            {.names = "--outcomes-only", .help = "don't look at the disks when messages are sent",
             .reader = into_switch(outcomes_only_)},
            {.names = "--trace", .help = "tell the story of the run", .reader = into_switch(life_.trace), .needs = "--seed"},
            {.names = "--steps", .help = "print the run as steps of the model in tests/model, without forced recoveries",
             .reader = into_switch(options_.prints_steps), .excludes = {"--scenario", "--trace"}, .needs = "--seed"},
            {.names = "--fingerprints", .help = "print one number that stands for all that happened",
             .reader = into_switch(options_.prints_fingerprints), .excludes = no_scenario},
            {.names = "--keep-going", .help = "go on after a violation", .reader = into_switch(options_.keep_going)},
            {.names = "--no-shrink", .help = "don't look for a smaller run that fails as well",
             .reader = into_switch(no_shrink_)}},
        .footer = "Without --seed or --seeds: fresh seeds, for a minute. The same seed is the same run, bit for bit, in "
                  "every build.\nExit status: 0 everything held, 1 something didn't, 2 usage."};
    // clang-format on
  }

  std::vector<Job> kinds() const {
    std::vector<Job> kinds;
    if (!scenario_.empty()) {
      for (const Scenario& scenario : all_scenarios()) {
        const bool wanted = scenario_ == "all" || scenario_ == scenario.name;
        if (wanted && scenario.play != nullptr) kinds.push_back({.scenario = &scenario, .life = life_});
      }
    } else {
      for (const Generator& generator : generators) {
        const bool wanted =
            generator_.empty() ? kinds.size() < generators_in_turn : generator_ == generator.name;
        if (wanted) kinds.push_back({.generator = &generator, .life = life_});
      }
    }
    return kinds;
  }

  static ParsedOptions list() {
    const auto print = [](const char* kind, std::string_view name, std::string_view what) {
      std::printf("%-10s %-32.*s %.*s\n", kind, static_cast<int>(name.size()), name.data(),
                  static_cast<int>(what.size()), what.data());
    };
    for (const Generator& generator : generators) print("generator", generator.name, generator.what);
    for (const Scenario& scenario : all_scenarios()) {
      const std::string row = scenario.row.empty() ? "" : std::string(scenario.row) + ": ";
      const std::string waits =
          scenario.play != nullptr ? "" : " (waits for " + std::string(scenario.waits_for) + ")";
      print("scenario", scenario.name, row + std::string(scenario.what) + waits);
    }
    for (std::size_t i = 0; i < fault_names.size(); ++i) print("fault", fault_names[i], fault_sentences[i]);
    for (const auto& [name, mutant] : mutant_names) print("mutant", name, "");
    return {};
  }

  Options options_;
  Life life_;
  std::string generator_;
  std::string scenario_;
  std::string only_;
  bool lists_ = false;
  bool outcomes_only_ = false;
  bool no_shrink_ = false;
};

}  // namespace

ParsedOptions parse_options(int argc, char** argv) { return Parser().parse(argc, argv); }

}  // namespace bellwether::simulation
