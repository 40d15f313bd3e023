#include "api/problems/monitor.hpp"

#include <asio/post.hpp>
#include <functional>

#include "api/problems/queue_rules.hpp"
#include "service/group_members.hpp"
#include "service/store_service.hpp"

namespace bellwether::problems {

struct Monitor::Facts {
  MemberFacts members;
  TopicFacts topics;
  state::Store store;
  consul::Nodes nodes;
  std::shared_ptr<const History> history;
  Time now;
  std::vector<std::pair<PartitionId, Offset>> first_offsets = {};

  void add_topics(service::Service& node);
  // Adds the topics in the next step, and then gives the facts to `work`, on a worker if they are large.
  template <typename Work, typename Done>
  void complete(Monitor& monitor, Work work, Done done) &&;

  Cost cost() const {
    // Each offset and each transaction may need a few sentences.
    constexpr std::uint64_t text_bytes = 512;
    const std::uint64_t items = topics.groups.size() + topics.groups.offset_count() +
                                topics.transactions.open_count() + topics.transactions.open_partition_count();
    // Each group may be assigned every partition without having committed in any.
    const std::uint64_t partitions = (2 + topics.groups.size()) * topics.topics.partition_count();
    return catalog::size_of(store, catalog::range_of_all()) + cost_of_silences(store) +
           Cost{.records = items + partitions, .bytes = items * text_bytes + topics.groups.bytes()};
  }

  Silences silences() const {
    Silences all = read_silences(store, topics.wall_clock_ms);
    if (all.empty()) return all;
    const state::TopicsView::Lags lags(topics.topics);
    for (auto& [key, silence] : all) {
      const state::ConsumerGroup* group = topics.groups.find(key.second);
      if (traits_of(key.first).subject != Subject::group || group == nullptr) continue;
      if (const auto read = lags.of(*group); !read.empty())
        silence.topic = topics.topics.topics()[read.begin()->first].name;
    }
    return all;
  }

  Report report(service::ProblemQuery query, std::size_t kept_of_a_kind) const {
    Report result(std::move(query), silences(), kept_of_a_kind);
    check_members(members, *history, now, result);
    // In an outdated copy, groups and transactions only seem to stand still.
    if (!is_current()) return result;
    check_topics(topics, *history, now, result);
    check_job_retention(members, topics, result);
    check_timers(topics, result);
    check_services(store, nodes, *history, now, result);
    return result;
  }

  bool is_current() const {
    const auto own = members.vitals.members.find(members.status.id);
    return own != members.vitals.members.end() && own->second.is_in_sync;
  }
};

void Monitor::start() {
  service_.offer_problems(weak_from_this());
  look_later();
}

// With 10,000 partitions one step cannot gather everything (CA1), so Facts::complete() adds the topics in the next.
Monitor::Facts Monitor::gather() const {
  const service::TopicService& topics = *service_.logs();
  const state::TopicsView placeholder(
      {}, {[](std::string_view) { return true; }, [](PartitionId) { return Offset{0}; }});
  Facts facts{{std::get<StatusAnswer>(service_.status()), service_.vitals(), topics.node_retention()},
              {placeholder, {}, state::Transactions(), topics.now_ms()},
              service_.store()->snapshot(),
              consul::Nodes(service_),
              history_,
              Time::clock::now()};
  facts.topics.dead_letter_topics = dead_letter_topics_in(topics.logs());
  facts.topics.timers = topics.timers();
  if (const auto groups = service_.group_members()) {
    facts.topics.expiring_locks = groups->expiring_locks();
    facts.topics.job_outcomes = groups->job_outcomes();
    facts.topics.http_workers = groups->http_workers();
  }
  facts.first_offsets.reserve(topics.logs().named_partitions() + 1);
  for (const auto& [name, topic] : topics.logs().all()) {
    for (const PartitionId id : topic.partitions)
      facts.first_offsets.emplace_back(id, topics.start_offset(id, service::own_work));
  }
  return facts;
}

void Monitor::Facts::add_topics(service::Service& node) {
  if (node.logs() == nullptr) return;
  const service::TopicService& current = *node.logs();
  std::size_t next = 0;
  // The view asks in the order of the list, unless a topic was created or deleted since.
  const auto first_kept = [&](PartitionId id) {
    if (next < first_offsets.size() && first_offsets[next].first == id) return first_offsets[next++].second;
    return current.start_offset(id, service::own_work);
  };
  topics.topics =
      state::TopicsView(current.logs(), {[](std::string_view) { return true; }, first_kept,
                                         service::assigned_topics_at(node), service::queue_ages_at(node)});
  topics.groups = node.store()->snapshot().readers();
  topics.transactions = current.transactions();
  topics.wall_clock_ms = current.now_ms();
}

template <typename Work, typename Done>
void Monitor::Facts::complete(Monitor& monitor, Work work, Done done) && {
  asio::post(monitor.timer_.get_executor(), [weak = monitor.weak_from_this(), facts = std::move(*this),
                                             work = std::move(work), done = std::move(done)]() mutable {
    const auto self = weak.lock();
    if (!self) return;
    self->name_.begin();
    facts.add_topics(self->service_);
    const Cost cost = facts.cost();
    self->service_.workers().run(cost, std::bind_front(std::move(work), std::move(facts)), std::move(done));
  });
}

void Monitor::list(service::ProblemQuery query, std::function<void(std::string)> done) {
  auto write = [query = std::move(query)](Facts& facts) {
    std::string json = facts.report(query, listed_of_a_kind_max).json(facts.topics.wall_clock_ms);
    facts.history.reset();
    return json;
  };
  gather().complete(*this, std::move(write), std::move(done));
}

void Monitor::silence(service::SilenceChange change, const service::GrantPtr& grant,
                      service::OnReply<Done> done) {
  change_silence(*service_.store(), std::move(change), grant, service_.logs()->now_ms(), std::move(done));
}

std::function<std::string()> Monitor::metrics_for(const service::GrantPtr& grant, Cost& cost) const {
  constexpr std::uint64_t records_of_series = 10;
  cost.records += records_of_series * report_->series_count();
  return [report = report_, grant] { return report->metrics_text(grant); };
}

// Nothing waits on the timer while a look is in progress.
void Monitor::look_soon() {
  const Time now = Time::clock::now();
  if (now < may_hurry_at_ || timer_.cancel() == 0) return;
  may_hurry_at_ = now + std::chrono::seconds(1);
  look_later(std::chrono::seconds(0));
}

void Monitor::log_expired(const service::Vitals& vitals) {
  const std::set<std::string> before = std::exchange(logged_expiries_, {});
  for (const auto& expiry : vitals.expiries) {
    if (!expiry.is_critical) continue;
    if (!before.contains(expiry.subject)) service_.warn(expiry.text);
    logged_expiries_.insert(expiry.subject);
  }
}

// The first look at the groups is the baseline of their failed jobs, so a job that fails before it is never reported.
void Monitor::look_once_in_sync(Time at_latest) {
  static constexpr std::chrono::milliseconds checked_every{20};
  timer_.expires_after(checked_every);
  timer_.async_wait([weak = weak_from_this(), at_latest](const std::error_code& error) {
    const auto self = weak.lock();
    if (!self || error) return;
    const bool is_in_sync = self->service_.sync_state() == service::SyncState::in_sync;
    // A look that has found the member behind after all is not repeated at once.
    if (!(is_in_sync && self->may_look_early_at_ <= Time::clock::now()) && Time::clock::now() < at_latest)
      return self->look_once_in_sync(at_latest);
    self->may_look_early_at_ = Time::clock::now() + 10 * checked_every;
    self->look();
  });
}

void Monitor::look_later(std::chrono::seconds pause) {
  if (!history_->has_seen_groups) return look_once_in_sync(Time::clock::now() + pause);
  timer_.expires_after(pause);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    if (const auto self = weak.lock(); self && !error) self->look();
  });
}

void Monitor::look() {
  if (service_.logs() == nullptr) return look_later();
  name_.begin();
  Facts gathered = gather();
  log_expired(gathered.members.vitals);
  auto follow = [](Facts& facts) {
    auto next = std::make_shared<History>();
    if (facts.is_current()) {
      follow_groups(facts.topics, *facts.history, facts.now, *next);
      follow_services(facts.store, *facts.history, facts.now, *next);
    } else {
      *next = *facts.history;
      next->behind_since.clear();
      next->login_failing_since.clear();
      next->news.clear();
    }
    follow_members(facts.members, *facts.history, facts.now, *next);
    facts.history = next;
    return std::pair(std::move(next), std::make_shared<const Report>(facts.report({}, series_of_a_kind_max)));
  };
  std::move(gathered).complete(*this, follow, [weak = weak_from_this()](auto result) {
    const auto self = weak.lock();
    if (!self) return;
    self->report_ = std::move(result.second);
    for (const std::string& line : result.first->news) self->service_.warn(line);
    // Freeing a large history takes milliseconds, so a worker always has the last reference to it.
    if (auto old = std::exchange(self->history_, std::move(result.first));
        !old->standstills.empty() || !old->losses.empty() || !old->lost_jobs.empty() ||
        !old->queue_progress.empty() || !old->last_attempts.empty() || !old->attempts.empty() ||
        !old->registrations.empty())
      self->service_.workers().put_aside([old = std::move(old)]() mutable { return old.reset(), true; },
                                         [](bool) {});
    self->look_later();
  });
}

void Monitor::tell_metrics(metrics::Exposition& exposition) const {
  std::vector<metrics::Exposition::Sample> samples;
  for (std::size_t kind = 0; kind < kinds.size(); ++kind)
    samples.push_back({{{"kind", kinds.at(kind).name}}, static_cast<double>(report_->counts().at(kind))});
  exposition.gauges("bellwether_problems", "Problems that bellwetherctl doctor lists, by kind.", samples);
  exposition.counter("bellwether_lost_messages_total", "Messages that were deleted before a group read them.",
                     static_cast<double>(history_->lost_messages));
}

}  // namespace bellwether::problems
