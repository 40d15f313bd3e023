#include "node/report/metrics.hpp"

#include <utility>

#include "metrics/process.hpp"

namespace bellwether::node {
namespace {

using metrics::exponential_bounds;

constexpr std::array<const char*, 3> protocol_names = {"packets", "http", "syslog"};
// The names are in the order of txn::EndCause.
constexpr std::array end_cause_names = {"commit", "abort", "timeout", "new-producer", "operator", "recovery"};

double seconds(Metrics::Duration duration) { return std::chrono::duration<double>(duration).count(); }
double as_double(std::uint64_t count) { return static_cast<double>(count); }

}  // namespace

// From what a good disk and the loopback take, 50 us, to the seconds of one that is ill.
Metrics::Metrics()
    : sync_seconds_(exponential_bounds(50e-6, 2, 18)),
      acknowledgement_seconds_(exponential_bounds(50e-6, 2, 18)),
      batch_messages_(exponential_bounds(1, 4, 10)),
      batch_bytes_(exponential_bounds(256, 4, 9)) {}

void Metrics::on_sync(Duration took) {
  sync_seconds_.observe(seconds(took));
  slow_syncs_.on_sync(took, SlowSyncs::Clock::now());
}

void Metrics::on_refused(Protocol protocol, ErrorCode reason) {
  ++refused_[static_cast<std::size_t>(protocol)][static_cast<std::size_t>(reason)];
}

void Metrics::count(CallCounts& counts, std::string_view call, std::string_view outcome) {
  auto by_outcome = counts.find(call);
  if (by_outcome == counts.end()) by_outcome = counts.try_emplace(std::string(call)).first;
  const auto count = by_outcome->second.find(outcome);
  if (count != by_outcome->second.end()) {
    ++count->second;
  } else {
    by_outcome->second.emplace(outcome, 1);
  }
}

std::vector<metrics::Exposition::Sample> Metrics::samples_of(const CallCounts& counts, const char* call_label,
                                                             const char* outcome_label) {
  std::vector<metrics::Exposition::Sample> samples;
  for (const auto& [call, by_outcome] : counts)
    for (const auto& [outcome, count] : by_outcome)
      samples.push_back({{{call_label, call}, {outcome_label, outcome}}, as_double(count)});
  return samples;
}

void Metrics::on_grpc_call(std::string_view method, std::string_view code) {
  count(grpc_calls_, method, code);
}

void Metrics::on_kafka_call(std::string_view call, std::string_view error) {
  count(kafka_calls_, call, error);
}

void Metrics::on_kafka_connection(bool has_begun) {
  ++(has_begun ? kafka_connections_begun_ : kafka_connections_ended_);
}

void Metrics::on_role_change(replication::Role role) {
  if (role == replication::Role::candidate) ++elections_started_;
  if (role == replication::Role::leader) ++elections_won_;
}

void Metrics::on_decided(const Entry& entry) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  // The copies that compaction makes are no appends.
  if (batch == nullptr || batch->step) return;
  for (const txn::PlacedOperation& placed : batch->operations) {
    if (const auto* end = std::get_if<txn::End>(&placed.operation))
      ++transactions_ended_[static_cast<std::size_t>(end->cause)];
  }
  std::uint64_t messages = 0;
  for (const Group& group : batch->groups) messages += group.is_marker ? 0 : group.count;
  if (messages == 0) return;
  appended_messages_ += messages;
  appended_bytes_ += entry.encoded_bytes;
  batch_messages_.observe(as_double(messages));
  batch_bytes_.observe(as_double(entry.encoded_bytes));
}

void Metrics::on_acknowledged(Duration took) {
  if (acknowledged_ > 0 && took != acknowledged_after_) {
    acknowledgement_seconds_.observe(seconds(acknowledged_after_), std::exchange(acknowledged_, 0));
  }
  acknowledged_after_ = took;
  ++acknowledged_;
}

void Metrics::on_step(const std::optional<NodeId>& leader) {
  if (acknowledged_ > 0) {
    acknowledgement_seconds_.observe(seconds(acknowledged_after_), std::exchange(acknowledged_, 0));
  }
  if (!leader || leader == last_leader_) return;
  last_leader_ = leader;
  ++leader_changes_;
}

void Metrics::add(Source source) { sources_.push_back(std::move(source)); }

std::string Metrics::text() const {
  metrics::Exposition exposition;
  exposition.gauges("bellwether_build_info", "Always 1; the label is the program's version.",
                    {{{{"version", BELLWETHER_VERSION}}, 1}});
  add_counts(exposition);
  add_requests(exposition);
  for (const Source& source : sources_) source(exposition);
  metrics::add_process(exposition);
  return exposition.text();
}

void Metrics::add_counts(metrics::Exposition& exposition) const {
  exposition.counter("bellwether_elections_started_total", "Elections in which this node was a candidate.",
                     as_double(elections_started_));
  exposition.counter("bellwether_elections_won_total", "Times that this node became leader.",
                     as_double(elections_won_));
  exposition.counter("bellwether_leader_changes_total",
                     "Leader changes that this node has seen, including the first leader.",
                     as_double(leader_changes_));
  exposition.counter("bellwether_appended_messages_total",
                     "Messages that were committed at this member since it was started.",
                     as_double(appended_messages_));
  exposition.counter("bellwether_appended_bytes_total",
                     "Size of the appended messages in the replicated log.", as_double(appended_bytes_));
  exposition.histogram("bellwether_batch_messages", "Messages per entry of the replicated log.",
                       batch_messages_);
  exposition.histogram("bellwether_batch_bytes", "Bytes per entry of the replicated log that has messages.",
                       batch_bytes_);
  exposition.histogram("bellwether_acknowledgement_seconds",
                       "Time from an append's arrival at the leader to its acknowledgement.",
                       acknowledgement_seconds_);
  exposition.histogram("bellwether_log_sync_seconds", "Duration of an fdatasync of the replicated log.",
                       sync_seconds_);
  std::vector<metrics::Exposition::Sample> ended;
  for (std::size_t cause = 0; cause < transactions_ended_.size(); ++cause)
    ended.push_back({{{"cause", end_cause_names.at(cause)}}, as_double(transactions_ended_[cause])});
  exposition.counters("bellwether_transactions_ended_total",
                      "Kafka transactions that have ended since this member was started.", ended);
}

void Metrics::add_requests(metrics::Exposition& exposition) const {
  std::vector<metrics::Exposition::Sample> refused;
  for (std::size_t protocol = 0; protocol < refused_.size(); ++protocol) {
    for (std::size_t reason = 0; reason < reasons; ++reason) {
      const std::string name(to_string(static_cast<ErrorCode>(reason)));
      refused.push_back({{{"protocol", protocol_names[protocol]}, {"reason", name}},
                         as_double(refused_[protocol][reason])});
    }
  }
  exposition.counters("bellwether_requests_refused_total",
                      "Failed requests, by protocol and error code; bad-packet means malformed.", refused);
  exposition.counters("bellwether_grpc_calls_total", "Completed gRPC calls, by method and code.",
                      samples_of(grpc_calls_, "method", "code"));
  exposition.counters("bellwether_kafka_calls_total", "Completed Kafka requests, by call and error.",
                      samples_of(kafka_calls_, "call", "error"));
  exposition.gauge("bellwether_kafka_connections", "Open connections that speak Kafka's protocol.",
                   as_double(kafka_connections_begun_ - kafka_connections_ended_));
  exposition.counter("bellwether_kafka_connections_total", "Incoming Kafka connections.",
                     as_double(kafka_connections_begun_));
}

}  // namespace bellwether::node
