// node/report/metrics.hpp: what this node counts while it runs, and the answer to a scrape. What is a state and not a count is
// asked of its owner when a scrape comes (add). Counted per step, per entry, per sync and per refusal: a message has no
// cost of its own here.
// Units:   as the metrics' names say; docs/metrics.md has them all.
// Threads: the I/O thread; on_sync() any.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/exposition.hpp"
#include "metrics/histogram.hpp"
#include "node/report/slow_syncs.hpp"
#include "protocol/entry.hpp"
#include "protocol/error_code.hpp"
#include "replication/output.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class Metrics {
 public:
  using Duration = std::chrono::steady_clock::duration;
  using Source = std::function<void(metrics::Exposition&)>;
  enum class Protocol { packets, http, syslog };
  static Protocol protocol_of(service::Service::Speaker speaker) {
    return speaker == service::Service::Speaker::http ? Protocol::http : Protocol::syslog;
  }

  Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  void on_sync(Duration took);
  void on_refused(Protocol protocol, ErrorCode reason);
  void on_grpc_call(std::string_view method, std::string_view code);
  void on_kafka_call(std::string_view call, std::string_view error);
  void on_kafka_connection(bool has_begun);
  void on_role_change(replication::Role role);
  void on_decided(const Entry& entry);
  void on_acknowledged(Duration took);                // an append request, to its client
  void on_step(const std::optional<NodeId>& leader);  // as this node sees it

  void add(Source source);   // asked at each scrape; it lives as long as the I/O thread runs
  std::string text() const;  // one scrape
  const SlowSyncs& slow_syncs() const { return slow_syncs_; }

 private:
  static constexpr std::size_t reasons = static_cast<std::size_t>(ErrorCode::not_built) + 1;  // the last one

  // By call and outcome: neither has more than a few dozen values.
  using CallCounts = std::map<std::string, std::map<std::string, std::uint64_t, std::less<>>, std::less<>>;

  static void count(CallCounts& counts, std::string_view call, std::string_view outcome);
  static std::vector<metrics::Exposition::Sample> samples_of(const CallCounts& counts, const char* call_label,
                                                             const char* outcome_label);
  void add_requests(metrics::Exposition& exposition) const;
  void add_counts(metrics::Exposition& exposition) const;

  std::vector<Source> sources_;
  std::array<std::array<std::uint64_t, reasons>, 3> refused_{};  // by protocol and reason
  CallCounts grpc_calls_;
  CallCounts kafka_calls_;
  std::uint64_t kafka_connections_begun_ = 0;
  std::uint64_t kafka_connections_ended_ = 0;
  std::uint64_t elections_started_ = 0;
  std::uint64_t elections_won_ = 0;
  std::uint64_t leader_changes_ = 0;
  std::uint64_t appended_messages_ = 0;
  std::uint64_t appended_bytes_ = 0;
  std::array<std::uint64_t, static_cast<std::size_t>(txn::EndCause::recovery) + 1> transactions_ended_{};
  std::optional<NodeId> last_leader_;
  SlowSyncs slow_syncs_;
  metrics::Histogram sync_seconds_;
  metrics::Histogram acknowledgement_seconds_;
  metrics::Histogram batch_messages_;
  metrics::Histogram batch_bytes_;
  // What came together in one step goes out together: one observation for all of it.
  Duration acknowledged_after_{};
  std::uint64_t acknowledged_ = 0;
};

}  // namespace bellwether::node
