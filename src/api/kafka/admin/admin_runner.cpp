#include "api/kafka/admin/admin_runner.hpp"

#include <asio/post.hpp>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "base/step_name.hpp"
#include "service/audit.hpp"
#include "service/topic_service.hpp"
#include "service/topic_shares.hpp"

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
    // After NOT_CONTROLLER, clients look up the controller and retry.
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

class AdminRunner : public std::enable_shared_from_this<AdminRunner> {
 public:
  AdminRunner(ContextPtr context, AdminJob job) : context_(std::move(context)), job_(std::move(job)) {}

  // Without a confirmed leader the connection is closed. The Java client retries after that, whereas it
  // passes NOT_CONTROLLER to the application if any broker may serve the request.
  void start() {
    with_leader(context_, [self = shared_from_this()](bool is_confirmed) {
      is_confirmed ? self->post_next() : self->context_->disconnect();
    });
  }

 private:
  void post_next() {
    asio::post(context_->executor(), [self = shared_from_this()] { self->run_next(); });
  }

  void run_next() {
    service::TopicService* topics = context_->service().logs();
    if (context_->is_gone() || topics == nullptr) return;
    step_.begin();
    if (at_ == job_.count) return job_.finish();
    if (failure_) return on_result(*failure_);
    Plan plan = job_.plan(at_);
    if (auto* error = std::get_if<ApiError>(&plan)) return on_result(std::move(*error));
    if (const auto* action = std::get_if<AdminAction>(&plan))
      return (*action)(
          {context_, job_.validate_only, std::bind_front(&AdminRunner::on_changed, shared_from_this())});
    const auto& change = std::get<ChangeTopicRequest>(plan);
    if (job_.validate_only) return on_result(validate(change, *topics));
    topics->change(change, context_->grant(), [self = shared_from_this(), change](const auto& response) {
      self->context_->audit(service::audit_of(change, response));
      self->on_changed(response ? ApiError() : api_error_of(response.error()));
    });
  }

  // A validation has shares of its own, so that it neither takes from real requests nor raises `share-used-up`. It keeps its
  // reservations, because the real request would have made the earlier changes by now (SH5).
  ApiError validate(const ChangeTopicRequest& change, service::TopicService& topics) {
    if (topics.shares() == nullptr) return {};
    if (!trial_shares_) {
      trial_shares_.emplace(service::TopicShares::Cluster{
          .topics = [this]() -> const state::Topics& { return context_->service().logs()->logs(); },
          .members = [] { return std::size_t{1}; },
          .default_partitions = topics.default_partitions()});
    }
    auto reserved = trial_shares_->reserve(context_->grant().get(), change);
    if (!reserved) return api_error_of(reserved.error());
    validated_.push_back(*std::move(reserved));
    return {};
  }

  void on_changed(ApiError error) {
    if (context_->is_gone() || context_->service().logs() == nullptr) return;
    if (error.error_code == Code::not_controller || error.error_code == Code::request_timed_out)
      failure_ = error;
    on_result(std::move(error));
  }

  void on_result(ApiError error) {
    if (is_authorization_failure(error.error_code) && error.error_message)
      context_->note_denial(*error.error_message);
    job_.on_result(at_++, std::move(error));
    post_next();
  }

  const ContextPtr context_;
  const AdminJob job_;
  const StepName step_{"Kafka/" + std::string(context_->name())};
  std::size_t at_ = 0;
  std::optional<ApiError> failure_;
  std::optional<service::TopicShares> trial_shares_;
  std::vector<Reservation> validated_;
};

}  // namespace

void run_admin_job(const ContextPtr& context, AdminJob job) {
  std::make_shared<AdminRunner>(context, std::move(job))->start();
}

ApiError api_error_of(const ErrorAnswer& error) {
  return {admin_code_of(error.code), error.hint.empty() ? error.message : error.message + "; " + error.hint};
}

ApiError invalid_topic_name() { return {Code::invalid_topic_exception, std::string(log_name_rule)}; }

std::expected<const state::Topic*, ApiError> topic_to_change(const RequestContext& context,
                                                             std::string_view name,
                                                             ChangeTopicRequest::Action action) {
  if (const auto refusal = service::refuse_change(context.grant(), {action, std::string(name)}))
    return std::unexpected(api_error_of(*refusal));
  if (!is_log_name(name)) return std::unexpected(invalid_topic_name());
  const service::TopicService& topics = *context.service().logs();
  if (const state::Topic* topic = topics.logs().find(name)) return topic;
  return std::unexpected(api_error_of(topics.no_such_topic(name, context.grant())));
}

ApiError default_topic_is_fixed() {
  return {Code::policy_violation,
          "the topic messages is always there, has one partition, and cannot be compacted; use a topic of "
          "another name"};
}

}  // namespace bellwether::kafka
