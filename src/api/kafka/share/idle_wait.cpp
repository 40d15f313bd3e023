#include "api/kafka/share/idle_wait.hpp"

#include <asio/steady_timer.hpp>

#include "base/printable.hpp"
#include "service/http_workers.hpp"

namespace bellwether::kafka {
namespace {

class IdleWait : public std::enable_shared_from_this<IdleWait> {
 public:
  IdleWait(const ShareCallShared& shared, service::Service& service, std::string group_id,
           service::OnReply<JobsAnswer> done)
      : runtime_(shared.runtime),
        service_(service),
        group_id_(std::move(group_id)),
        done_(std::move(done)),
        timer_(shared.executor) {}

  void look() {
    if (const auto runtime = runtime_.lock()) {
      runtime->run([self = shared_from_this(), &callers = runtime->http_callers()](
                       Coordinator* coordinator, const state::ConsumerGroups& group_store) {
        self->decide(callers, self->has_locks(coordinator, group_store));
      });
    }
  }

 private:
  static constexpr std::chrono::milliseconds look_every{100};

  bool has_locks(Coordinator* coordinator, const state::ConsumerGroups& group_store) const {
    bool found = false;
    const auto count = [&found](ShareGroup& group) {
      found = group.is_open() && group.queue().http_locks() > 0;
    };
    if (coordinator != nullptr)
      coordinator->with_share_group(group_store, group_id_, Coordinator::IfAbsent::fail, count);
    return found;
  }

  void decide(const HttpCallers& callers, bool has_locks) {
    if (!service_.logs()->leadership().is_here())
      return done_(std::unexpected(refusal(ErrorCode::retry, "the leader has just changed", "try again")));
    const auto now = FetchClock::now();
    const auto quiet_at = callers.quiet_at(group_id_, now);
    if (quiet_at <= now && !has_locks) return done_(JobsAnswer());
    if (std::max(quiet_at, now) > deadline_) {
      return done_(std::unexpected(
          refusal(ErrorCode::id_in_use, "the group " + printable(group_id_) + " has HTTP workers",
                  has_locks ? "stop them first; if they were killed, wait for their locks to expire"
                            : "stop them first")));
    }
    timer_.expires_after(look_every);
    timer_.async_wait([self = shared_from_this()](const std::error_code& error) {
      if (!error) self->look();
    });
  }

  const std::weak_ptr<CoordinatorRuntime> runtime_;
  service::Service& service_;
  const std::string group_id_;
  const service::OnReply<JobsAnswer> done_;
  asio::steady_timer timer_;
  const FetchClock::time_point deadline_ = FetchClock::now() + service::http_workers_awaited_for;
};

}  // namespace

void await_idle_group(const ShareCallShared& shared, service::Service& service, std::string group_id,
                      service::OnReply<JobsAnswer> done) {
  std::make_shared<IdleWait>(shared, service, std::move(group_id), std::move(done))->look();
}

}  // namespace bellwether::kafka
