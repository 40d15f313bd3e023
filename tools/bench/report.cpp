#include "report.hpp"

#include <nlohmann/json.hpp>

#include "text.hpp"
#include "time_units.hpp"

namespace bellwether::bench {
namespace {

using Json = nlohmann::ordered_json;

constexpr int format_version = 1;
constexpr double megabyte = 1e6;

Json latency_of(const LatencyHistogram& latency) {
  return {{"p50", in_microseconds(latency.percentile(0.5))},
          {"p90", in_microseconds(latency.percentile(0.9))},
          {"p99", in_microseconds(latency.percentile(0.99))},
          {"p99_9", in_microseconds(latency.percentile(0.999))},
          {"max", in_microseconds(latency.max())},
          {"count", latency.count()}};
}

Json timeline_of(const Measurement& measurement) {
  Json timeline = Json::array();
  for (const Second& each : measurement.seconds()) {
    timeline.push_back({{"acknowledged", each.acknowledged},
                        {"p50_us", in_microseconds(each.p50)},
                        {"p99_us", in_microseconds(each.p99)},
                        {"max_us", in_microseconds(each.max)}});
  }
  return timeline;
}

Json load_of(const LoadOptions& load) {
  return {{"loop", load.rate > 0 ? "open" : "closed"},
          {"protocol", load.protocol},
          {"log", load.log.empty() ? "messages" : load.log},
          {"batch", load.batch},
          {"window", load.window},
          {"connections", load.connections},
          {"message_bytes", load.message_bytes},
          {"rate", load.rate > 0 ? Json(load.rate) : Json()},
          {"warm_up_s", in_seconds(load.warm_up)},
          {"duration_s", in_seconds(load.duration)}};
}

Json tails_of(const Report& report) {
  if (report.tails.readers == 0) return {};
  const double length = in_seconds(report.options.load.duration);
  return {{"count", report.tails.readers},
          {"messages_per_s", static_cast<double>(report.tails.received) / length},
          {"slowest_messages_per_s", static_cast<double>(report.tails.received_least) / length}};
}

double over(const Cost& cost, const Report& report) {
  return in_microseconds(report.measurement.latency().percentile(0.5)) / in_microseconds(cost.one_message());
}

Json cost_of(const Cost& cost, const Report& report) {
  return {{"sync_us", in_microseconds(cost.sync)},
          {"round_trip_us", in_microseconds(cost.round_trip)},
          {"p50_ratio", over(cost, report)}};
}

Json floor_of(const Report& report) {
  if (!report.floor) return {};
  Json floor = cost_of(report.floor->alone, report);
  floor["together"] = cost_of(report.floor->together, report);
  return floor;
}

std::string how_asked(const LoadOptions& load) {
  std::string words = text("%u connection%s, ", load.connections, load.connections == 1 ? "" : "s");
  words += load.rate > 0 ? text("%.0f messages/s arriving, ", load.rate)
                         : text("%u append%s under way on each, ", load.window, load.window == 1 ? "" : "s");
  return words + text("%u message%s of %zu bytes in an append, %.1f s", load.batch,
                      load.batch == 1 ? "" : "s", load.message_bytes, in_seconds(load.duration));
}

}  // namespace

std::string summary(const Report& report) {
  const Measurement& measured = report.measurement;
  const LatencyHistogram& latency = measured.latency();
  std::string lines = how_asked(report.options.load) + "\n";
  lines += text("acknowledged  %.0f messages/s, %.2f MB/s\n", measured.messages_per_second(),
                measured.bytes_per_second(report.options.load.message_bytes) / megabyte);
  lines += text("latency       p50 %.3f  p90 %.3f  p99 %.3f  p99.9 %.3f  max %.3f ms\n",
                in_milliseconds(latency.percentile(0.5)), in_milliseconds(latency.percentile(0.9)),
                in_milliseconds(latency.percentile(0.99)), in_milliseconds(latency.percentile(0.999)),
                in_milliseconds(latency.max()));
  if (report.cpu.servers) {
    lines += text("servers' CPU  %.3f s", in_seconds(*report.cpu.servers));
    const auto each = measured.cpu_us_per_message(*report.cpu.servers);
    if (each) lines += text(", %.3f us a message", *each);
    lines += "\n";
  }
  lines += text("own CPU       %.3f s\n", in_seconds(report.cpu.client));
  if (report.tails.readers > 0) {
    const double length = in_seconds(report.options.load.duration);
    lines += text("tails         %u, %.0f messages/s together, %.0f by the slowest\n", report.tails.readers,
                  static_cast<double>(report.tails.received) / length,
                  static_cast<double>(report.tails.received_least) / length);
  }
  if (report.floor) {
    const auto told = [&](const char* name, const Cost& cost) {
      lines +=
          text("%-13s fdatasync %.3f ms, round trip %.3f ms; p50 is %.2f times one sync + two round trips\n",
               name, in_milliseconds(cost.sync), in_milliseconds(cost.round_trip), over(cost, report));
    };
    told("floor", report.floor->alone);
    told("  together", report.floor->together);
  }
  if (report.leader_changes > 0)
    lines +=
        text("leader        changed %llu times\n", static_cast<unsigned long long>(report.leader_changes));
  if (report.unacknowledged > 0) {
    lines += text("unanswered    %llu messages\n", static_cast<unsigned long long>(report.unacknowledged));
  }
  return lines;
}

std::string json(const Report& report) {
  const Measurement& measured = report.measurement;
  const auto per_message =
      report.cpu.servers ? measured.cpu_us_per_message(*report.cpu.servers) : std::nullopt;
  Json result = {{"format", format_version},
                 {"version", BELLWETHER_VERSION},
                 {"cluster", report.options.own ? Json(report.options.own->nodes) : Json()},
                 {"load", load_of(report.options.load)},
                 {"acknowledged", measured.acknowledged()},
                 {"messages_per_s", measured.messages_per_second()},
                 {"mb_per_s", measured.bytes_per_second(report.options.load.message_bytes) / megabyte},
                 {"latency_us", latency_of(measured.latency())},
                 {"server_cpu_s", report.cpu.servers ? Json(in_seconds(*report.cpu.servers)) : Json()},
                 {"server_cpu_us_per_message", per_message ? Json(*per_message) : Json()},
                 {"client_cpu_s", in_seconds(report.cpu.client)},
                 {"floor", floor_of(report)},
                 {"tails", tails_of(report)},
                 {"leader_changes", report.leader_changes},
                 {"unacknowledged", report.unacknowledged},
                 {"timeline", timeline_of(measured)}};
  return result.dump() + "\n";
}

}  // namespace bellwether::bench
