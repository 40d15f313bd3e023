#include "api/catalog/duties.hpp"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <cstdint>

#include "base/random_name.hpp"

namespace bellwether::catalog {
namespace {

// New checks begin within this time.
constexpr std::uint64_t first_within_ms = 2'000;

bool is_loopback(const std::string& address) {
  std::error_code error;
  return asio::ip::make_address(address, error).is_loopback();
}

// For another member's service this one looks from another place, unless both are on one machine.
Vantage vantage_for(NodeId member, const Check& check, const Members& members, transport::Reach reach) {
  Vantage vantage{reach, check.client, {}};
  const std::string host = members.host_of(member);
  if (member == members.self || (!host.empty() && host == members.host_of(members.self))) return vantage;
  vantage.absent_member = "node " + std::to_string(number(member));
  if (is_loopback(check.client)) vantage.client = host;
  return vantage;
}

}  // namespace

bool Duties::is_up_to_date(const state::Store& store, const Members& members) const {
  return store.index_of(range_of_all()) == index_ && members == members_;
}

Cost Duties::size_of_update(const state::Store& store, const Members& members) const {
  if (is_up_to_date(store, members)) return {};
  return size_of(store, range_of_all()) + Cost{.records = known_.size()};
}

Duties::News Duties::update(const state::Store& store, const Members& members) {
  News news;
  if (is_up_to_date(store, members)) return news;
  members_ = members;
  KeyRange all = range_of_all();
  take_instances(store, all, [&](Instance& instance) {
    if (members.looks_after(instance.member)) compare(instance, news);
    return true;
  });
  for (auto known = known_.begin(); known != known_.end();) {
    const bool is_gone = !std::exchange(known->second.is_still_there, false) && news.size() < news_max;
    if (is_gone) news.emplace_back(known->first, nullptr);
    known = is_gone ? known_.erase(known) : std::next(known);
  }
  index_ = news.size() < news_max ? store.index_of(range_of_all()) : 0;
  return news;
}

void Duties::compare(Instance& instance, News& news) {
  for (std::size_t i = 0; i < instance.states.size() && news.size() < news_max; ++i) {
    Check& check = instance.service.checks[i];
    if (!check.is_run_by_members() && check.removes_after_ms == 0) continue;
    DutyName name{key_of(instance.place()), check.id};
    auto& [known, is_still_there] = known_[name];
    is_still_there = true;
    Duty duty{instance.place(), nullptr, vantage_for(instance.member, check, members_, reach_),
              std::move(instance.states[i].finding), std::nullopt};
    const bool is_same_check = known && *known->check == check;
    if (is_same_check && known->last == duty.last && known->vantage == duty.vantage) continue;
    if (check.is_run_by_members())
      duty.first_after.emplace(random_number() % std::min(check.every_ms + 1, first_within_ms));
    duty.check = is_same_check ? known->check : std::make_shared<const Check>(std::move(check));
    known = std::make_shared<const Duty>(std::move(duty));
    news.emplace_back(std::move(name), known);
  }
}

}  // namespace bellwether::catalog
