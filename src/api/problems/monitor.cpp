#include "api/problems/monitor.hpp"

#include "service/store_service.hpp"

namespace bellwether::problems {

struct Monitor::Facts {
  MemberFacts members;
  TopicFacts topics;
  state::Store store;
  consul::Nodes nodes;
  std::shared_ptr<const History> history;
  Time now;

  Cost cost() const {
    // Each offset and each transaction may need a few sentences.
    constexpr std::uint64_t text_bytes = 512;
    const std::uint64_t items = topics.groups.size() + topics.groups.offset_count() +
                                topics.transactions.open_count() + topics.transactions.open_partition_count();
    return catalog::size_of(store, catalog::range_of_all()) +
           Cost{.records = items + 2 * topics.topics.partition_count(), .bytes = items * text_bytes};
  }

  Report report(service::ProblemQuery query) const {
    Report result(std::move(query));
    check_members(members, *history, now, result);
    // In an outdated copy, groups and transactions only seem to stand still.
    if (!is_current()) return result;
    check_topics(topics, *history, now, result);
    check_services(store, nodes, result);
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

Monitor::Facts Monitor::gather() const {
  const service::TopicService& topics = *service_.logs();
  const state::TopicsView::Viewer everything{
      [](std::string_view) { return true; },
      [&topics](PartitionId partition) { return topics.start_offset(partition, service::own_work); }};
  const state::Store store = service_.store()->snapshot();
  return {
      {std::get<StatusAnswer>(service_.status()), service_.vitals()},
      {state::TopicsView(topics.logs(), everything), store.readers(), topics.transactions(), topics.now_ms()},
      store,
      consul::Nodes(service_),
      history_,
      Time::clock::now()};
}

void Monitor::list(service::ProblemQuery query, std::function<void(std::string)> done) {
  Facts facts = gather();
  const Cost cost = facts.cost();
  auto write = [facts = std::move(facts), query = std::move(query)]() mutable {
    std::string json = facts.report(query).json();
    facts.history.reset();
    return json;
  };
  service_.workers().run(cost, std::move(write), std::move(done));
}

void Monitor::look_later() {
  timer_.expires_after(std::chrono::seconds(5));
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    if (const auto self = weak.lock(); self && !error) self->look();
  });
}

void Monitor::look() {
  if (service_.logs() == nullptr) return look_later();
  name_.begin();
  Facts facts = gather();
  const Cost cost = facts.cost();
  auto follow = [facts = std::move(facts)]() mutable {
    auto next = std::make_shared<History>();
    follow_members(facts.members, *facts.history, facts.now, *next);
    if (facts.is_current()) {
      follow_groups(facts.topics, *facts.history, facts.now, *next);
    } else {
      next->standstills = facts.history->standstills;
    }
    facts.history = next;
    return std::pair(std::move(next), facts.report({}).counts());
  };
  service_.workers().run(cost, std::move(follow), [weak = weak_from_this()](auto result) {
    const auto self = weak.lock();
    if (!self) return;
    self->counts_ = result.second;
    // Freeing a large history takes milliseconds, so a worker always has the last reference to it.
    if (auto old = std::exchange(self->history_, std::move(result.first)); !old->standstills.empty())
      self->service_.workers().put_aside([old = std::move(old)]() mutable { return old.reset(), true; },
                                         [](bool) {});
    self->look_later();
  });
}

void Monitor::tell_metrics(metrics::Exposition& exposition) const {
  std::vector<metrics::Exposition::Sample> samples;
  for (std::size_t kind = 0; kind < counts_.size(); ++kind)
    samples.push_back({{{"kind", kind_names.at(kind)}}, static_cast<double>(counts_.at(kind))});
  exposition.gauges("bellwether_problems", "Problems that bellwetherctl doctor lists, by kind.", samples);
}

}  // namespace bellwether::problems
