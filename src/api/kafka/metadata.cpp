// Metadata: the members, who leads, and the parts of logs (KA2). It makes the logs that a client asks for and permits to be made (LG5).
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/log_calls.hpp"
#include "api/kafka/operations.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {
namespace {

// One request makes at most so many logs. Its client is told to ask again for the others.
constexpr std::size_t logs_made_at_once = 64;

struct MetadataRequest {
  struct Log {
    Uuid id{};
    std::optional<std::string_view> name;

    void fields(Wire& io) {
      if (io.from(10)) io.field(id);
      io.field(name);
    }
    bool is_by_id() const { return name.value_or("").empty() && id != Uuid{}; }
    friend auto operator<=>(const Log&, const Log&) = default;
  };
  // Nullopt asks for all logs.
  std::optional<std::vector<Log>> logs;
  bool may_make = true;
  bool with_cluster_operations = false;
  bool with_topic_operations = false;

  void fields(Wire& io) {
    io.field(logs);
    if (logs) io.limit_logs(logs->size());
    if (io.from(4)) io.field(may_make);
    if (io.between(8, 10)) io.field(with_cluster_operations);
    if (io.from(8)) io.field(with_topic_operations);
  }

  void prepare(std::int16_t version) {
    if (version == 0 && logs && logs->empty()) logs.reset();
    if (!logs) return;
    // Otherwise a short request that names one log again and again would have a very long answer.
    for (Log& log : *logs)
      if (!log.is_by_id()) log.id = {};
    std::sort(logs->begin(), logs->end());
    logs->erase(std::unique(logs->begin(), logs->end()), logs->end());
  }
};

struct MetadataAnswer {
  struct Part {
    std::int32_t number = 0;
    ClusterView* view = nullptr;
    void fields(Wire& io) {
      io.constant(view->leader.id == no_broker ? Code::leader_not_available : Code::none);
      io.field(number);
      io.field(view->leader.id);
      if (io.from(7)) io.field(view->epoch);
      io.field(view->replicas);
      io.field(view->in_sync);
      if (io.from(5)) io.field(view->offline);
    }
  };
  struct Log {
    Code error = Code::none;
    std::optional<std::string> name;
    Uuid id{};
    std::size_t parts = 0;
    std::int32_t allowed = operations::not_told;
    ClusterView* view = nullptr;
    void fields(Wire& io) {
      io.field(error);
      if (!name && !io.from(12)) name = "";
      io.field(name);
      if (io.from(10)) io.field(id);
      if (io.from(1)) io.constant(false);  // is internal
      std::vector<Part> all;
      while (all.size() < parts) all.push_back({static_cast<std::int32_t>(all.size()), view});
      io.field(all);
      if (io.from(8)) io.field(allowed);
    }
  };
  ClusterView view;
  std::vector<Log> logs;
  std::int32_t allowed = operations::not_told;

  void fields(Wire& io) {
    if (io.from(3)) io.constant(std::int32_t{0});  // throttle time
    write_brokers(io, view, io.from(1));
    if (io.from(2)) io.field(view.id);
    if (io.from(1)) io.field(view.leader.id);
    for (Log& log : logs) log.view = &view;
    io.field(logs);
    if (io.between(8, 10)) io.field(allowed);
  }
};

class Metadata : public std::enable_shared_from_this<Metadata> {
 public:
  Metadata(CallPtr call, MetadataRequest request)
      : call_(std::move(call)), request_(std::move(request)), logs_(*call_->service().logs()) {}

  void go_on(bool is_confirmed) {
    step_.begin();
    is_confirmed_ = is_confirmed;
    if (!is_confirmed && !needs_directions()) return call_->hang_up();
    if (is_confirmed && request_.may_make && request_.logs && !call_->is_gone()) make_missing_logs();
    on_one_less();
  }

 private:
  // A member that may be behind tells nothing of the topics (KA2). An error for a topic makes a running consumer rebalance, so the
  // member responds only to a client that may know no other address. Running clients dial a member that was cut off for as long
  // as the others list it. A list of all topics has no place for an error.
  bool needs_directions() const {
    const auto since = logs_.leadership().cut_off_since;
    const bool is_still_listed = since && std::chrono::steady_clock::now() - *since <
                                              std::chrono::milliseconds(limits::silent_broker_ms);
    return request_.logs && (request_.logs->empty() || (!call_->client().knows_brokers && !is_still_listed));
  }

  void make_missing_logs() {
    for (const MetadataRequest::Log& log : *request_.logs) {
      const std::string_view name = log.name.value_or("");
      if (!is_log_name(name) || logs_.logs().find(name) != nullptr) continue;
      if (service::refuse(call_->grant(), service::OfLog{access::Right::append, name})) continue;
      outcomes_.emplace(name, Code::leader_not_available);
      if (outcomes_.size() > logs_made_at_once) continue;
      ++awaited_;
      ChangeLogRequest change{.action = ChangeLogRequest::Action::ensure, .log = std::string(name)};
      logs_.change(std::move(change), call_->grant(),
                   [self = shared_from_this(), name](const Packet& answer) { self->on_made(name, answer); });
    }
  }

  void on_made(std::string_view name, const Packet& answer) {
    step_.begin();
    if (const auto* error = std::get_if<ErrorAnswer>(&answer)) {
      makes_no_logs_ = makes_no_logs_ || error->code == ErrorCode::no_log;
      if (error->code == ErrorCode::log_limit) outcomes_[name] = Code::policy_violation;
      // This answer has no room for words.
      if (error->code == ErrorCode::log_limit || error->code == ErrorCode::version)
        call_->complain("cannot have the log " + std::string(name) + " made: " + error->message);
    }
    on_one_less();
  }

  void on_one_less() {
    if (--awaited_ > 0) return;
    MetadataAnswer answer{view_of(*call_), {}};
    call_->client().knows_brokers = true;
    if (request_.with_cluster_operations) answer.allowed = operations::on_cluster(call_->grant());
    if (request_.logs) {
      for (const MetadataRequest::Log& asked : *request_.logs) answer.logs.push_back(describe(asked));
    } else {
      for (const auto& [name, log] : logs_.logs().all())
        if (service::may_use_log(call_->grant(), name)) answer.logs.push_back(describe(log));
    }
    Cost cost;
    for (const MetadataAnswer::Log& log : answer.logs) cost.records += 1 + log.parts;
    call_->answer(std::move(answer), cost);
  }

  MetadataAnswer::Log describe(const state::NamedLog& log) const {
    return {Code::none, log.name, uuid_of(log.id), log.parts.size(),
            request_.with_topic_operations ? operations::on_topic(call_->grant(), log.name)
                                           : operations::not_told};
  }

  MetadataAnswer::Log describe(const MetadataRequest::Log& asked) const {
    if (asked.is_by_id()) {
      if (!is_confirmed_) return {Code::leader_not_available, std::nullopt, asked.id};
      const state::NamedLog* log = logs_.logs().find(log_id_of(asked.id));
      if (log != nullptr && service::may_use_log(call_->grant(), log->name)) return describe(*log);
      return {log == nullptr ? Code::unknown_topic_id : Code::topic_authorization_failed, std::nullopt,
              asked.id};
    }
    const std::string name(asked.name.value_or(""));
    if (!service::may_use_log(call_->grant(), name)) return {Code::topic_authorization_failed, name};
    if (const state::NamedLog* log = logs_.logs().find(name); log != nullptr && is_confirmed_)
      return describe(*log);
    if (!is_log_name(name)) return {Code::invalid_topic_exception, name};
    if (!is_confirmed_) return {Code::leader_not_available, name};
    const auto outcome = outcomes_.find(name);
    if (outcome == outcomes_.end() || makes_no_logs_) return {Code::unknown_topic_or_partition, name};
    return {outcome->second, name};
  }

  const CallPtr call_;
  const MetadataRequest request_;
  service::LogService& logs_;
  const StepName step_ = StepName::current();
  bool is_confirmed_ = false;
  // The leader has `--no-new-logs`.
  bool makes_no_logs_ = false;
  // The confirmation, and each log that is being made.
  std::size_t awaited_ = 1;
  // What the client is told about a log that was to be made, if it is not there at the end.
  std::map<std::string_view, Code> outcomes_;
};

}  // namespace

void add_metadata(Calls& calls, const asio::any_io_executor& executor) {
  calls.add<MetadataRequest>({.key = 3, .name = "Metadata", .last = 12, .flexible_from = 9},
                             [executor](const CallPtr& call, MetadataRequest request) {
                               const auto metadata = std::make_shared<Metadata>(call, std::move(request));
                               with_leader(call, executor,
                                           [metadata](bool is_confirmed) { metadata->go_on(is_confirmed); });
                             });
}

}  // namespace bellwether::kafka
