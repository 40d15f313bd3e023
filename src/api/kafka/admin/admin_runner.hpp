// api/kafka/admin/admin_runner.hpp: processes the topics of an admin request one at a time. A majority confirms
// this node's topic table first, so that a lagging node never misreports whether a topic exists (KA11).
// Errors:  each topic has its own error. After a cluster failure the remaining topics fail at once.
// Cost:    one topic per step of the I/O thread (CA2).
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "api/kafka/api_table.hpp"
#include "api/kafka/limits.hpp"
#include "api/kafka/shared_messages.hpp"
#include "protocol/topic_change.hpp"
#include "state/topics.hpp"

namespace bellwether::kafka {

// The result for one topic or resource. The default value means success.
struct ApiError {
  Code error_code = Code::none;
  std::optional<std::string> error_message = {};
};

struct AdminStep {
  ContextPtr context;
  bool validate_only = false;
  std::function<void(ApiError)> finish;
};
using AdminAction = std::function<void(const AdminStep&)>;

// A plan is the result for a topic that stays unchanged, a change to submit, or an action on another kind of resource.
using Plan = std::variant<ApiError, ChangeTopicRequest, AdminAction>;

struct AdminJob {
  std::size_t count = 0;
  // If set, nothing is changed, and a planned change is reported as successful if the client's share allows it.
  bool validate_only = false;
  std::function<Plan(std::size_t)> plan = {};
  std::function<void(std::size_t, ApiError)> on_result = {};
  std::function<void()> finish = {};
};
void run_admin_job(const ContextPtr& context, AdminJob job);

// Adds an API whose request has `validate_only` and a list of `items`. Each item provides `plan(context)`,
// and `result(context, error)`, which returns one element of the response's `results`.
template <typename Response, typename Request, typename Items>
void add_admin_api(ApiTable& apis, Items Request::*items, const Api& api) {
  apis.add<Request>(api, [items](const ContextPtr& context, Request request) {
    const auto all = std::make_shared<Items>(std::move(request.*items));
    const auto response = std::make_shared<Response>();
    response->results.reserve(all->size());
    AdminJob job{.count = all->size(), .validate_only = request.validate_only};
    job.plan = [context, all](std::size_t at) -> Plan {
      if (all->size() <= limits::request_topics_max) return (*all)[at].plan(*context);
      return ApiError{Code::policy_violation, "a request may name 2,000 topics"};
    };
    job.on_result = [context, all, response](std::size_t at, ApiError error) {
      response->results.push_back((*all)[at].result(*context, std::move(error)));
    };
    job.finish = [context, response] {
      // The result for one topic may have forty configs.
      const Cost cost{.records = 40 * response->results.size(), .bytes = context->request_bytes()};
      context->respond(std::move(*response), cost);
    };
    run_admin_job(context, std::move(job));
  });
}

ApiError api_error_of(const ErrorAnswer& error);
ApiError invalid_topic_name();
// Returns the error for an attempt to change the topic `messages`.
ApiError default_topic_is_fixed();
// Looks up a topic to be changed. A client without the permission does not learn which topics exist.
std::expected<const state::Topic*, ApiError> topic_to_change(
    const RequestContext& context, std::string_view name,
    ChangeTopicRequest::Action action = ChangeTopicRequest::Action::set);

}  // namespace bellwether::kafka
