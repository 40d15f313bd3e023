#include "api/etcd/observer.hpp"

#include <election.pb.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "api/etcd/answers.hpp"
#include "api/etcd/candidate.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/past.hpp"

namespace bellwether::etcd {

KeyRecordPtr leader_in(const state::Store& store, const KeyRange& candidates) {
  const KeyRecordPtr* oldest = nullptr;
  store.keys().visit_present(candidates, [&](const KeyRecordPtr& record) {
    if (oldest == nullptr || record->created < (*oldest)->created) oldest = &record;
    return true;
  });
  return oldest == nullptr ? nullptr : *oldest;
}

Cost cost_of_leader(const state::Store& store, const KeyRange& candidates) {
  const auto all = store.keys().summary_of_range(candidates);
  return Cost{.records = 1 + all.keys} + copying(std::min<std::uint64_t>(all.bytes, request_bytes_max));
}

std::string leader_answer(const KeyRecord& leader, Revision revision, const Stamp& stamp) {
  v3electionpb::LeaderResponse response;
  stamp.fill(*response.mutable_header(), revision);
  fill(*response.mutable_kv(), leader);
  return response.SerializeAsString();
}

struct Observer::News {
  std::vector<std::string> responses;
  Known known;
  bool is_all = true;
};

// The values that the last leader has proclaimed since come first, and then whoever leads now.
Observer::News Observer::news_in(const state::Store& store, const KeyRange& candidates, const Known& known,
                                 const Stamp& stamp) {
  constexpr std::size_t told_bytes_max = 256 * 1024;
  News news{.responses = {}, .known = {known.leader, store.revision()}};
  std::size_t bytes = 0;
  const auto tell = [&](const KeyRecordPtr& leader, Revision revision) {
    bytes += news.responses.emplace_back(leader_answer(*leader, revision, stamp)).size();
    news.known.leader = leader;
  };
  if (known.leader) {
    const Revision last = store.keys().summary_of_range(one_key(known.leader->key)).newest;
    const Revision from = std::max(known.revision, known.leader->modified);
    store.history().visit_after(last > from ? from : store.revision(), [&](const state::Event& event) {
      if (event.after->key != known.leader->key) return event.revision() <= last;
      if (event.after->created != known.leader->created) return false;
      tell(event.after, event.revision());
      news.is_all = bytes < told_bytes_max;
      if (!news.is_all) news.known.revision = event.revision();
      return news.is_all;
    });
  }
  if (!news.is_all) return news;
  const KeyRecordPtr leader = leader_in(store, candidates);
  const KeyRecordPtr told = news.known.leader;
  if (leader && (!told || leader->modified != told->modified || leader->key != told->key))
    tell(leader, store.revision());
  return news;
}

service::Requester Observer::requester() const {
  return {&call_.request().client, [life = std::weak_ptr(life_)] { return life.expired(); }};
}

void Observer::on_message(std::string_view message) {
  if (std::exchange(has_asked_, true)) return;
  name_.begin();
  auto take = [this](const Parsed<v3electionpb::LeaderRequest>& request) {
    request ? begin((*request)->name()) : call_.finish(request.error());
  };
  parse_in_order<v3electionpb::LeaderRequest>(service_.workers(), message, pauses_, take,
                                              [this] { return requester(); });
}

void Observer::on_end() {
  if (!has_asked_) call_.finish({Code::internal, "the call has no request"});
}

void Observer::begin(std::string_view name) {
  if (name.size() > key_bytes_max) return call_.finish(errors::too_large);
  candidates_ = keys_of_candidates(name);
  watch_ = service_.store()->watch(candidates_, grant_, [this] {
    if (service_.store()->is_ending()) return call_.finish(errors::stopped);
    is_behind_ = true;
    go_on();
  });
  if (!watch_) {
    audit_denial(service_.audit_trail(), call_, grant_,
                 service::refuse(grant_, &candidates_).value_or(ErrorAnswer()).message);
    return call_.finish(errors::permission_denied);
  }
  is_behind_ = true;
  go_on();
}

// The first look sees all that was answered before the call, and whatever changes afterwards is newer (docs/internals/store.md, WA4).
void Observer::go_on() {
  if (!is_behind_ || is_looking_ || !call_.has_room()) return;
  is_behind_ = false;
  is_looking_ = true;
  const auto stamp = std::make_shared<Stamp>();
  auto size = [&headers = headers_, stamp, all = candidates_, known = known_](const state::Store& store) {
    *stamp = headers.stamp();
    const Cost of_values =
        known.leader ? cost_of_past(store, known.revision, one_key(known.leader->key)) : Cost{};
    return cost_of_leader(store, all) + of_values;
  };
  auto look = [stamp, all = candidates_, known = known_](const state::Store& store) {
    return news_in(store, all, known, *stamp);
  };
  auto done = [this, life = std::weak_ptr(life_)](auto news) {
    if (life.expired()) return;
    news ? tell(*std::move(news)) : call_.finish(status_of(news.error()));
  };
  service_.store()->ask(known_.revision == 0 ? Freshness::latest : Freshness::present, grant_, &candidates_,
                        std::move(size), std::move(look), std::move(done), requester());
}

void Observer::tell(News news) {
  for (std::string& response : news.responses) call_.send(std::move(response));
  known_ = std::move(news.known);
  is_behind_ = is_behind_ || !news.is_all;
  is_looking_ = false;
  go_on();
}

}  // namespace bellwether::etcd
