#include "peers/comparison_report.hpp"

#include <chrono>
#include <nlohmann/json.hpp>
#include <vector>

#include "text.hpp"
#include "time_units.hpp"

namespace bellwether::bench {
namespace {

using Json = nlohmann::ordered_json;

constexpr int comparison_version = 1;
constexpr double us_per_ms = 1000;

double median_of(const Series& series, double Figures::*figure) {
  std::vector<double> values;
  for (const Figures& each : series.rounds) values.push_back(each.*figure);
  return spread_of(std::move(values)).median;
}

std::string rows_of(const Comparison& comparison, LoadKind kind) {
  std::string lines;
  for (const Series& each : comparison.series) {
    if (each.kind != kind) continue;
    if (lines.empty())
      lines = text("%-40s %12s %9s %9s %14s %14s\n", name_of(kind),
                   (comparison.options.versus->what + "/s").c_str(), "p50 ms", "p99 ms", "server CPU us",
                   "client CPU us");
    lines +=
        text("  %-18s %-19s %12.0f %9.3f %9.3f %14.2f %14.2f\n", each.system.c_str(),
             words_of(each.shape).c_str(), median_of(each, &Figures::messages_per_s),
             median_of(each, &Figures::p50_us) / us_per_ms, median_of(each, &Figures::p99_us) / us_per_ms,
             median_of(each, &Figures::server_cpu_us), median_of(each, &Figures::client_cpu_us));
  }
  return lines.empty() ? lines : lines + "\n";
}

std::string words_of(const Spread& spread) {
  return text("%.3g (%.3g-%.3g)", spread.median, spread.least, spread.greatest);
}

std::string row_of(const Ratios& each) {
  return text("  %-16s %-14s by %-14s %22s %22s %22s %22s\n", name_of(each.theirs->kind),
              words_of(each.ours->shape).c_str(), words_of(each.theirs->shape).c_str(),
              words_of(each.messages_per_s).c_str(), words_of(each.p50).c_str(), words_of(each.p99).c_str(),
              words_of(each.server_cpu).c_str());
}

std::string ratio_rows_of(const std::vector<Ratios>& all, const std::string& peer, const std::string& rate) {
  std::string lines = text("%-49s %22s %22s %22s %22s\n", ("bellwether by " + peer).c_str(), rate.c_str(),
                           "p50", "p99", "server CPU");
  for (const Ratios& each : all) {
    if (each.theirs->system == peer) lines += row_of(each);
  }
  return lines;
}

std::string floor_line(const Comparison& comparison, Cost Floor::*floor, const char* which) {
  std::vector<double> syncs;
  std::vector<double> round_trips;
  for (const Floor& each : comparison.floors) {
    syncs.push_back(in_microseconds((each.*floor).sync));
    round_trips.push_back(in_microseconds((each.*floor).round_trip));
  }
  return text(
      "floor, %s: fdatasync %.3f ms, round trip %.3f ms; one at a time, p50 is %s times one sync + two round "
      "trips\n",
      which, spread_of(std::move(syncs)).median / us_per_ms,
      spread_of(std::move(round_trips)).median / us_per_ms,
      words_of(spread_of(over_floor(comparison, floor))).c_str());
}

Json json_of(const LoadShape& shape) {
  return {{"connections", shape.connections}, {"window", shape.window}, {"batch", shape.batch}};
}

Json json_of(const Figures& figures) {
  return {{"messages_per_s", figures.messages_per_s},
          {"p50_us", figures.p50_us},
          {"p99_us", figures.p99_us},
          {"server_cpu_us_per_message", figures.server_cpu_us},
          {"client_cpu_us_per_message", figures.client_cpu_us}};
}

Json json_of(const Spread& spread) {
  return {{"median", spread.median}, {"least", spread.least}, {"greatest", spread.greatest}};
}

Json json_of(const Ratios& ratios) {
  return {{"load", name_of(ratios.theirs->kind)},
          {"peer", ratios.theirs->system},
          {"ours", json_of(ratios.ours->shape)},
          {"theirs", json_of(ratios.theirs->shape)},
          {"messages_per_s", json_of(ratios.messages_per_s)},
          {"p50", json_of(ratios.p50)},
          {"p99", json_of(ratios.p99)},
          {"server_cpu", json_of(ratios.server_cpu)}};
}

Json floor_of(const Comparison& comparison, Cost Floor::*floor) {
  Json rounds = Json::array();
  for (const Floor& each : comparison.floors)
    rounds.push_back({{"sync_us", in_microseconds((each.*floor).sync)},
                      {"round_trip_us", in_microseconds((each.*floor).round_trip)}});
  return {{"rounds", rounds}, {"p50_ratio", json_of(spread_of(over_floor(comparison, floor)))}};
}

Json floor_of(const Comparison& comparison) {
  if (comparison.floors.empty()) return {};
  Json both = floor_of(comparison, &Floor::alone);
  both["together"] = floor_of(comparison, &Floor::together);
  return both;
}

}  // namespace

std::string summary(const Comparison& comparison) {
  const LoadOptions& load = comparison.options.load;
  const std::uint32_t rounds = comparison.options.versus->rounds;
  std::string lines = text("%zu bytes a message, %u nodes each, %.1f s, ", load.message_bytes,
                           comparison.options.own->nodes, in_seconds(load.duration));
  lines += rounds == 1 ? "one round\n" : text("medians of %u rounds\n", rounds);
  lines += "connections x requests in flight on each x messages in a request; CPU time by message\n\n";
  for (const LoadKind kind : load_kinds) lines += rows_of(comparison, kind);
  lines += "Ratios within a round: median (least-greatest)\n";
  const std::vector<Ratios> all = ratios_of(comparison);
  for (const std::string& peer : comparison.options.versus->peers)
    lines += ratio_rows_of(all, peer, comparison.options.versus->what + "/s");
  if (!comparison.floors.empty()) {
    lines += "\n" + floor_line(comparison, &Floor::alone, "nobody else on the disk, one core") +
             floor_line(comparison, &Floor::together, "all nodes at once, two cores");
  }
  return lines;
}

std::string json(const Comparison& comparison) {
  const LoadOptions& load = comparison.options.load;
  Json series = Json::array();
  for (const Series& each : comparison.series) {
    Json rounds = Json::array();
    for (const Figures& round : each.rounds) rounds.push_back(json_of(round));
    series.push_back({{"system", each.system},
                      {"load", name_of(each.kind)},
                      {"shape", json_of(each.shape)},
                      {"rounds", std::move(rounds)}});
  }
  Json ratios = Json::array();
  for (const Ratios& each : ratios_of(comparison)) ratios.push_back(json_of(each));
  const Json result = {{"format", comparison_version},
                       {"version", BELLWETHER_VERSION},
                       {"versus", comparison.options.versus->peers},
                       {"what", comparison.options.versus->what},
                       {"cluster", comparison.options.own->nodes},
                       {"message_bytes", load.message_bytes},
                       {"warm_up_s", in_seconds(load.warm_up)},
                       {"duration_s", in_seconds(load.duration)},
                       {"series", std::move(series)},
                       {"ratios", std::move(ratios)},
                       {"floor", floor_of(comparison)}};
  return result.dump() + "\n";
}

}  // namespace bellwether::bench
