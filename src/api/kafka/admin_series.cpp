#include "api/kafka/admin_series.hpp"

#include <asio/post.hpp>

#include "api/kafka/cluster_view.hpp"
#include "base/step_name.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {
namespace {

Code admin_code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::refused:
      return Code::topic_authorization_failed;
    case ErrorCode::no_log:
      return Code::unknown_topic_or_partition;
    case ErrorCode::log_exists:
      return Code::topic_already_exists;
    case ErrorCode::bad_packet:
      return Code::invalid_request;
    case ErrorCode::log_limit:
    case ErrorCode::version:
      return Code::policy_violation;
    case ErrorCode::disk_full:
      return Code::kafka_storage_error;
    // After this code, clients ask who the controller is and send the request again.
    case ErrorCode::not_leader:
    case ErrorCode::no_leader:
    case ErrorCode::no_majority:
    case ErrorCode::leaving:
    case ErrorCode::retry:
    case ErrorCode::busy:
      return Code::not_controller;
    default:
      return Code::request_timed_out;
  }
}

class SeriesRun : public std::enable_shared_from_this<SeriesRun> {
 public:
  SeriesRun(asio::any_io_executor executor, CallPtr call, Series series)
      : executor_(std::move(executor)), call_(std::move(call)), series_(std::move(series)) {}

  // Java's client retries a call after a closed connection, but passes NOT_CONTROLLER on to its caller if any broker may take the call.
  void start() {
    with_leader(call_, executor_, [self = shared_from_this()](bool is_confirmed) {
      is_confirmed ? self->go_on_soon() : self->call_->hang_up();
    });
  }

 private:
  void go_on_soon() {
    asio::post(executor_, [self = shared_from_this()] { self->go_on(); });
  }

  void go_on() {
    service::LogService* logs = call_->service().logs();
    if (call_->is_gone() || logs == nullptr) return;
    step_.begin();
    if (at_ == series_.count) return series_.finish();
    if (failure_) return note(*failure_);
    Plan plan = series_.plan(at_);
    if (auto* verdict = std::get_if<Verdict>(&plan)) return note(std::move(*verdict));
    if (series_.only_validates) return note({});
    logs->change(std::get<ChangeLogRequest>(std::move(plan)), call_->grant(),
                 [self = shared_from_this()](const Packet& answer) { self->on_changed(answer); });
  }

  void on_changed(const Packet& answer) {
    if (call_->is_gone() || call_->service().logs() == nullptr) return;
    const auto* error = std::get_if<ErrorAnswer>(&answer);
    Verdict verdict = error == nullptr ? Verdict() : verdict_of(*error);
    if (verdict.code == Code::not_controller || verdict.code == Code::request_timed_out) failure_ = verdict;
    note(std::move(verdict));
  }

  void note(Verdict verdict) {
    series_.note(at_++, std::move(verdict));
    go_on_soon();
  }

  const asio::any_io_executor executor_;
  const CallPtr call_;
  const Series series_;
  const StepName step_{"Kafka/" + std::string(call_->name())};
  std::size_t at_ = 0;
  std::optional<Verdict> failure_;
};

}  // namespace

void run_series(const asio::any_io_executor& executor, const CallPtr& call, Series series) {
  std::make_shared<SeriesRun>(executor, call, std::move(series))->start();
}

Verdict verdict_of(const ErrorAnswer& error) {
  return {admin_code_of(error.code), error.hint.empty() ? error.message : error.message + "; " + error.hint};
}

tl::expected<const state::NamedLog*, Verdict> log_to_change(const Call& call, std::string_view name) {
  if (const auto refusal = service::refuse(call.grant(), access::Right::operate))
    return tl::unexpected(verdict_of(*refusal));
  if (!is_log_name(name))
    return tl::unexpected(Verdict{Code::invalid_topic_exception, std::string(log_name_rule)});
  const service::LogService& logs = *call.service().logs();
  if (const state::NamedLog* log = logs.logs().find(name)) return log;
  return tl::unexpected(verdict_of(logs.no_such_log(name, call.grant())));
}

Verdict messages_is_fixed() {
  return {Code::policy_violation,
          "the log messages is always there, has one part, and keeps what the nodes' --retain-age and "
          "--retain-bytes say; use a log of another name"};
}

}  // namespace bellwether::kafka
