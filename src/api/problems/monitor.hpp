// api/problems/monitor.hpp: applies the rules to this member's own copy, for each request and every few seconds. The
// regular looks keep the history, and the report for the metrics.
// Threads: the I/O thread. A worker applies the rules to a large cluster (docs/internals/calm.md, CA1).
#pragma once

#include <asio/steady_timer.hpp>
#include <memory>
#include <set>

#include "api/problems/rules.hpp"
#include "base/step_name.hpp"
#include "metrics/exposition.hpp"
#include "service/service.hpp"

namespace bellwether::problems {

class Monitor : public service::ProblemList, public std::enable_shared_from_this<Monitor> {
 public:
  Monitor(service::Service& service, const asio::any_io_executor& executor)
      : service_(service), timer_(executor) {}

  void start();
  void list(service::ProblemQuery query, std::function<void(std::string)> done) override;
  void silence(service::SilenceChange change, const service::GrantPtr& grant,
               service::OnReply<Done> done) override;
  std::function<std::string()> metrics_for(const service::GrantPtr& grant, Cost& cost) const override;
  void look_soon() override;
  void tell_metrics(metrics::Exposition& exposition) const;

 private:
  struct Facts;

  Facts gather() const;
  void look_later(std::chrono::seconds pause = std::chrono::seconds(5));
  void look_once_in_sync(Time at_latest);
  void log_expired(const service::Vitals& vitals);
  void look();

  service::Service& service_;
  const StepName name_{"GET /v1/problems"};
  asio::steady_timer timer_;
  std::shared_ptr<const History> history_ = std::make_shared<History>();
  std::shared_ptr<const Report> report_ = std::make_shared<Report>(service::ProblemQuery());
  std::set<std::string> logged_expiries_;
  Time may_hurry_at_;
  // The first looks have a limit of their own, so that they do not suppress one that look_soon() asks for.
  Time may_look_early_at_;
};

}  // namespace bellwether::problems
