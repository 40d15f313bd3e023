// api/kafka/share/queue_watch.hpp: looks up the share groups' oldest jobs, and where their due jobs end, so that no
// scrape or listing has to read a partition (QU26).
// Bounds:  one lookup is in flight. There is a probe for each start, and at most as many for partitions without one as
//          there can be starts.
// Threads: the I/O thread. A worker plans the lookups of a large cluster, and sums them up.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <vector>

#include "base/lifetime.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "state/queue_ages.hpp"

namespace bellwether::kafka {

struct QueueProbe;
struct QueueSurvey;

class QueueWatch {
 public:
  QueueWatch(service::Service& service, const asio::any_io_executor& executor)
      : service_(service), timer_(executor) {}

  void start() { look_later(); }
  void stop();
  const state::QueueAgesPtr& ages() const { return ages_; }

 private:
  using SurveyPtr = std::shared_ptr<QueueSurvey>;
  // The probes of a round are for different partitions, as a read requires.
  using Round = std::vector<QueueProbe*>;

  void look_later();
  void look();
  void begin_round(const SurveyPtr& survey);
  void find_jobs(const SurveyPtr& survey, const Round& round);
  void find_due_ends(const SurveyPtr& survey, Round round);
  void finish(const SurveyPtr& survey);
  template <typename Step>
  void in_next_step(Step step);

  service::Service& service_;
  const StepName name_{"Kafka/groups"};
  asio::steady_timer timer_;
  std::chrono::steady_clock::time_point refresh_at_;
  std::shared_ptr<const QueueSurvey> last_;
  state::QueueAgesPtr ages_ = std::make_shared<state::QueueAges>();
  bool is_stopped_ = false;
  Lifetime lifetime_;
};

}  // namespace bellwether::kafka
