// api/native/topics/topic_call.hpp: one call about topics or consumer groups that is in flight. Such a call makes several requests to
// the node in turn, so its steps are callbacks, which share this object.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "base/cost.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::http {

class TopicCall : public std::enable_shared_from_this<TopicCall> {
 public:
  using Ptr = std::shared_ptr<TopicCall>;
  using Step = std::function<void(const Ptr&)>;

  // Calls `first` if this node is a member, and returns the response that some step has given.
  static asio::awaitable<Response> serve(Request request, Exchange& exchange, Step first);

  TopicCall(Request request, service::Service& service) : request_(std::move(request)), service_(service) {}

  const Request& request() const { return request_; }
  const service::GrantPtr& grant() const { return request_.grant; }
  service::Service& service() const { return service_; }
  const state::Topics& topics() const { return service_.logs()->logs(); }
  // Returns true if the query sets the flag.
  bool asks_for(std::string_view flag) const;
  // Only a GET takes `local`, with which it gets what this member has at once.
  bool is_local() const { return asks_for("local"); }

  // Returns a callback for the node. It answers an error, and otherwise goes on with `next`.
  service::OnReply<Done> then(Step next);
  // Goes on with `next` when this member has all that was decided before the call (Q2), unless the call is local.
  void confirm(Step next);
  // A step that the node calls back says this first, so that its time counts for the call (CA20).
  void resume() const { step_.begin(); }
  // Logs that the client has done `what` (service/audit.hpp), unless the text is empty.
  void audit(const std::string& what) const;
  // Changes a topic for the client, and logs that.
  void change(const ChangeTopicRequest& change, service::OnReply<Done> done);

  // These functions answer the call.
  void answer(std::string json);
  void answer(const Cost& cost, std::function<std::string()> make_json);
  void refuse(const Refusal& refusal) { finish(response_of(refusal)); }
  void refuse(const ErrorAnswer& error);
  // Returns the topic. If the topic does not exist, refuses the call and returns null.
  const state::Topic* find_or_refuse(const std::string& name);

 private:
  void finish(Response response);

  const Request request_;
  service::Service& service_;
  const StepName step_ = StepName::current();
  Response response_;
  service::Service::OnAnswered on_finished_;
};

// Returns TopicService::now_ms(), or the clock of a node that has not joined yet.
std::uint64_t now_ms_at(service::Service& service);

}  // namespace bellwether::http
