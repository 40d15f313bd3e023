#include "node/report/log_metrics.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "base/printable.hpp"
#include "metrics/exposition.hpp"

namespace bellwether::node {
namespace {

// Stands for the names that a token may not see. No log can be called so.
constexpr std::string_view hidden_name = "(hidden)";

// Backslashes are doubled first, so that two readers never get the same label.
std::string label_of_reader(std::string_view name) {
  std::string doubled;
  for (const char letter : name) doubled.append(letter == '\\' ? 2 : 1, letter);
  return printable(doubled);
}

template <typename Item, typename IsBefore>
void keep_first_series(std::vector<Item>& items, IsBefore is_before) {
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(std::min(items.size(), series_by_name_max));
  std::partial_sort(items.begin(), end, items.end(), is_before);
  items.erase(end, items.end());
}

}  // namespace

LogCensus::LogCensus(const state::Logs& logs, state::Readers readers, const View& view)
    : readers_(std::move(readers)) {
  logs_.reserve(logs.all().size());
  parts_.reserve(logs.named_parts() + 1);
  for (const auto& [name, named] : logs.all()) {
    Log log{.name = name, .is_named = view.may_name(name), .parts = named.parts.size()};
    for (const PartId id : named.parts) {
      const state::Part& part = *logs.find(id);
      const Offset first = std::min(view.first_kept(id), part.next);
      parts_.push_back({id, logs_.size(), first, part.next});
      log.messages += part.next;
      log.kept_messages += part.next - first;
      log.bytes += part.bytes;
    }
    logs_.push_back(std::move(log));
  }
}

// A series takes as long to write as ten records take to look at.
Effort LogCensus::effort() const {
  constexpr std::uint64_t series_of_log = 4, series_of_place = 2, records_of_series = 10;
  const std::uint64_t series = series_of_log * logs_.size() + series_of_place * readers_.place_count();
  return {.records = parts_.size() + readers_.size() + records_of_series * series};
}

std::vector<const LogCensus::Log*> LogCensus::busiest_logs() const {
  std::vector<const Log*> named;
  for (const Log& log : logs_) {
    if (log.is_named) named.push_back(&log);
  }
  keep_first_series(named, [](const Log* left, const Log* right) {
    return std::tie(right->messages, left->name) < std::tie(left->messages, right->name);
  });
  return named;
}

std::vector<LogCensus::Lag> LogCensus::greatest_lags() const {
  std::unordered_map<PartId, const Part*> parts;
  for (const Part& part : parts_) parts.emplace(part.id, &part);
  std::vector<Lag> lags;
  // Alerts have to work for a token without rights, too. It gets the greatest of the lags whose names it may not see.
  std::optional<Lag> hidden;
  readers_.visit([&](const state::Reader& reader) {
    // A reader has all that is kept before it in those parts of its logs in which it has no place.
    std::map<std::size_t, std::uint64_t> behind_by_log;
    reader.visit_places([&](const state::Place& place) {
      const auto found = parts.find(place.part);
      if (found == parts.end()) return;
      const Part& part = *found->second;
      const auto behind = behind_by_log.try_emplace(part.log, logs_[part.log].kept_messages).first;
      behind->second -= std::clamp(place.next, part.first, part.next) - part.first;
    });
    for (const auto& [log, behind] : behind_by_log) {
      if (logs_[log].is_named) {
        lags.push_back({reader.name(), logs_[log].name, behind, reader.members()});
      } else if (!hidden || behind > hidden->messages) {
        hidden = Lag{hidden_name, hidden_name, behind, reader.members()};
      }
    }
  });
  if (hidden) lags.push_back(*hidden);
  keep_first_series(lags, [](const Lag& left, const Lag& right) {
    return std::tie(right.messages, left.reader, left.log) < std::tie(left.messages, right.reader, right.log);
  });
  return lags;
}

std::string LogCensus::text() const {
  using Samples = std::vector<metrics::Exposition::Sample>;
  const std::vector<const Log*> busiest = busiest_logs();
  const auto by_log = [&](std::uint64_t Log::*count) {
    Samples samples;
    for (const Log* log : busiest)
      samples.push_back({{{"log", log->name}}, static_cast<double>(log->*count)});
    return samples;
  };
  Samples behind;
  Samples members;
  for (const Lag& lag : greatest_lags()) {
    const metrics::Exposition::Labels labels = {{"reader", label_of_reader(lag.reader)},
                                                {"log", std::string(lag.log)}};
    behind.push_back({labels, static_cast<double>(lag.messages)});
    members.push_back({labels, static_cast<double>(lag.members)});
  }

  metrics::Exposition exposition;
  exposition.gauge("bellwether_logs", "Logs of the cluster, messages included.",
                   static_cast<double>(logs_.size()));
  exposition.gauges("bellwether_log_parts", "Parts of each log.", by_log(&Log::parts));
  exposition.counters("bellwether_log_messages_total", "Messages that each log has taken since it was made.",
                      by_log(&Log::messages));
  exposition.counters("bellwether_log_message_bytes_total", "Bytes of these messages, as they are stored.",
                      by_log(&Log::bytes));
  exposition.gauges("bellwether_log_kept_messages", "Messages of each log that this member still has.",
                    by_log(&Log::kept_messages));
  exposition.gauge("bellwether_readers", "Readers that the cluster remembers.",
                   static_cast<double>(readers_.size()));
  exposition.gauges("bellwether_reader_behind_messages", "Messages of a log that a reader has not read yet.",
                    behind);
  exposition.gauges("bellwether_reader_members", "Members of a reader that is a group of Kafka's clients.",
                    members);
  return exposition.text();
}

}  // namespace bellwether::node
