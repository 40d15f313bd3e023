// ListOffsets: where parts begin and end, and where a timestamp stands in them. Only a leader that a majority has confirmed since the
// question came says so, because a consumer goes to the offset that it is told (KA11).
#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/log_calls.hpp"
#include "api/kafka/merged_topics.hpp"
#include "api/kafka/time_search.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {
namespace {

// These values of a time ask for something else.
constexpr std::int64_t asks_for_next = -1;
constexpr std::int64_t asks_for_first = -2;
constexpr std::int64_t asks_for_greatest_time = -3;
// There is no tiered storage, so all records are local (KIP-405, KIP-1005).
constexpr std::int64_t asks_for_first_local = -4;
constexpr std::int64_t asks_for_last_tiered = -5;

// The answer has the shape of the request, so one struct holds both.
struct ListedPart {
  std::int32_t number = 0;
  std::int64_t asked = asks_for_next;

  Code error = Code::none;
  std::int64_t time_ms = -1;
  std::int64_t offset = -1;

  void fields(Wire& io) {
    io.field(number);
    if (io.reads()) {
      if (io.from(4)) io.constant(std::int32_t{0});  // leader's epoch
      io.field(asked);
      if (io.upto(0)) io.constant(std::int32_t{0});  // how many offsets the client takes
      return;
    }
    io.field(error);
    if (io.upto(0)) return io.constant(offset < 0 ? std::vector<std::int64_t>() : std::vector{offset});
    io.field(time_ms);
    io.field(offset);
    if (io.from(4)) io.constant(std::int32_t{-1});  // the offset's epoch (KA2)
  }

  bool is_search() const { return asked >= 0 || asked == asks_for_greatest_time; }
};

struct ListedLogs {
  struct Log {
    std::string_view name;
    std::vector<ListedPart> parts;
    void fields(Wire& io) {
      io.field(name);
      io.field(parts);
    }
  };
  std::vector<Log> logs;

  void fields(Wire& io) {
    if (io.reads()) {
      io.constant(std::int32_t{0});                 // the replica that asks
      if (io.from(2)) io.constant(std::int8_t{0});  // isolation level
    } else if (io.from(2)) {
      io.constant(std::int32_t{0});  // throttle time
    }
    io.field(logs);
    if (io.reads()) merge_topics(logs, [](const Log& log) { return log.name; });
    io.limit_logs(logs.size());
  }
};

Code code_of_search(service::PartFault fault) {
  return fault == service::PartFault::unreadable ? Code::kafka_storage_error : Code::not_leader_or_follower;
}

class ListOffsets : public std::enable_shared_from_this<ListOffsets> {
 public:
  ListOffsets(CallPtr call, ListedLogs request, asio::any_io_executor executor,
              std::shared_ptr<TimeIndex> index)
      : call_(std::move(call)),
        executor_(std::move(executor)),
        index_(std::move(index)),
        listed_(std::move(request)),
        logs_(*call_->service().logs()),
        parts_(*call_->service().parts()) {}

  void start() {
    if (!logs_.leadership().is_here()) return look(false);
    logs_.confirm([self = shared_from_this()](const Packet& answer) {
      self->step_.begin();
      self->look(std::holds_alternative<Done>(answer) && self->logs_.leadership().is_here());
    });
  }

 private:
  void look(bool is_confirmed) {
    for (ListedLogs::Log& log : listed_.logs) {
      const state::NamedLog* named = logs_.logs().find(log.name);
      const bool may_use = service::may_use_log(call_->grant(), log.name);
      const bool may_read = !service::refuse(call_->grant(), service::OfLog{access::Right::read, log.name});
      cost_.records += 1 + log.parts.size();
      for (ListedPart& part : log.parts) {
        if (part.is_search() ? !may_read : !may_use) {
          part.error = Code::topic_authorization_failed;
        } else {
          part.error =
              is_confirmed ? look_at(part, part_of(named, part.number)) : Code::not_leader_or_follower;
        }
      }
    }
    search_from(0);
  }

  // Each step of a search goes through all of its partitions, so those of a large request are searched in several parts (CA1).
  void search_from(std::size_t first) {
    constexpr std::size_t searched_together_max = 2'000;
    if (first == queries_.size()) return call_->answer(std::move(listed_), cost_);
    index_->set_epoch(logs_.leadership().epoch);
    const auto some =
        std::span(queries_).subspan(first, std::min(searched_together_max, queries_.size() - first));
    search_times(call_, executor_, index_, some,
                 [self = shared_from_this(), first](const std::vector<TimeResult>& results) {
                   self->on_results(first, results);
                 });
  }

  Code look_at(ListedPart& part, std::optional<PartId> id) {
    const auto span = id ? parts_.span(*id, call_->grant()) : std::nullopt;
    if (!span) return Code::unknown_topic_or_partition;
    if (part.asked < asks_for_last_tiered) return Code::invalid_request;
    if (part.is_search()) {
      if (!searched_ids_.insert(*id).second) return Code::invalid_request;
      queries_.push_back({*id, *span, part.asked >= 0 ? std::optional(part.asked) : std::nullopt});
      searched_.push_back(&part);
    } else if (part.asked == asks_for_next) {
      part.offset = static_cast<std::int64_t>(span->next);
    } else if (part.asked == asks_for_first || part.asked == asks_for_first_local) {
      part.offset = static_cast<std::int64_t>(span->first);
    }
    return Code::none;
  }

  // If no record is that young, version 0 gets the end, and later versions get no offset.
  void on_results(std::size_t first, const std::vector<TimeResult>& results) {
    for (std::size_t at = 0; at < results.size(); ++at) {
      ListedPart& part = *searched_[first + at];
      if (results[at].fault != service::PartFault::none) {
        part.error = code_of_search(results[at].fault);
        continue;
      }
      part.offset = results[at].offset;
      part.time_ms = results[at].time_ms;
      if (part.offset < 0 && part.asked >= 0 && call_->version().number == 0)
        part.offset = static_cast<std::int64_t>(queries_[first + at].span.next);
    }
    search_from(first + results.size());
  }

  const CallPtr call_;
  const asio::any_io_executor executor_;
  const std::shared_ptr<TimeIndex> index_;
  ListedLogs listed_;
  service::LogService& logs_;
  service::PartService& parts_;
  const StepName step_ = StepName::current();
  Cost cost_;
  std::unordered_set<PartId> searched_ids_;
  // These two have the same order.
  std::vector<TimeQuery> queries_;
  std::vector<ListedPart*> searched_;
};

}  // namespace

void add_list_offsets(Calls& calls, const asio::any_io_executor& executor) {
  calls.add<ListedLogs>(
      {.key = 2, .name = "ListOffsets", .last = 9, .flexible_from = 6},
      [executor, index = std::make_shared<TimeIndex>()](const CallPtr& call, ListedLogs request) {
        std::make_shared<ListOffsets>(call, std::move(request), executor, index)->start();
      });
}

}  // namespace bellwether::kafka
