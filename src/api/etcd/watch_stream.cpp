#include "api/etcd/watch_stream.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "api/etcd/errors.hpp"
#include "api/etcd/keys.hpp"
#include "service/topic_service.hpp"
#include "state/skipped_revisions.hpp"

namespace bellwether::etcd {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

constexpr std::int64_t no_watch = -1;

}  // namespace

WatchStream::WatchStream(grpc::Call& call, GrantPtr grant, const asio::any_io_executor& executor,
                         Shared& shared)
    : call_(call),
      grant_(std::move(grant)),
      shared_(shared),
      pauses_(call),
      answer_timer_{asio::steady_timer(executor)},
      report_timer_{asio::steady_timer(executor)},
      age_timer_{asio::steady_timer(executor)} {}

WatchStream::~WatchStream() {
  count(0, watchers_.size());
  drop_in_turns(age_timer_.timer.get_executor(), std::make_shared<Watchers>(std::move(watchers_)));
}

// To end 10,000 watches takes some 20 ms.
void WatchStream::drop_in_turns(const asio::any_io_executor& executor, std::shared_ptr<Watchers> watchers) {
  constexpr int dropped_per_turn = 256;
  for (int i = 0; i < dropped_per_turn && !watchers->empty(); ++i) watchers->erase(watchers->begin());
  if (!watchers->empty())
    asio::post(executor, [executor, rest = std::move(watchers)] { drop_in_turns(executor, rest); });
}

void WatchStream::count(std::size_t more, std::size_t fewer) {
  const grpc::Client* client = &call_.request().client;
  std::size_t& of_client = shared_.watches_of[client];
  of_client += more - fewer;
  shared_.watches += more - fewer;
  if (of_client == 0) shared_.watches_of.erase(client);
}

void WatchStream::set(Timer& timer, asio::steady_timer::duration time, void (WatchStream::*then)()) {
  if (std::exchange(timer.is_set, true)) return;
  timer.timer.expires_after(time);
  timer.timer.async_wait([this, &timer, then, life = std::weak_ptr(life_)](const std::error_code& error) {
    if (error || life.expired()) return;
    name_.begin();
    timer.is_set = false;
    (this->*then)();
  });
}

service::Requester WatchStream::requester() const {
  return {&call_.request().client, [life = std::weak_ptr(life_)] { return life.expired(); }};
}

template <typename Use>
void WatchStream::with_store(Freshness freshness, Use use) {
  auto done = [this, life = std::weak_ptr(life_), use = std::move(use)](const auto& store) {
    if (life.expired()) return;
    if (store) revision_ = std::max(revision_, store->revision());
    use(store);
  };
  shared_.service.store()->ask(
      freshness, grant_, access::Right::keys, service::StoreService::glance,
      [](const state::Store& store) { return store; }, std::move(done));
}

// ---- requests

void WatchStream::on_message(std::string_view message) {
  name_.begin();
  auto take = [this](const Parsed<WatchRequest>& request) {
    request ? add_request(*request) : call_.finish(request.error());
  };
  parse_in_order<WatchRequest>(shared_.service.workers(), message, pauses_, take,
                               [this] { return requester(); });
}

// A watch from now on and a progress report need the latest revision. All requests take the same way, because their
// responses come in order. Without a leader the member's own store serves.
void WatchStream::add_request(Ptr<WatchRequest> request) {
  requests_.push_back({std::move(request), std::nullopt, shared_.service.store()->commands_received()});
  if (shared_.service.sync_state() != service::SyncState::behind)
    requests_.back().arrival = shared_.service.store()->known_revision();
  if (++requests_in_turn_ == requests_per_turn) pauses_.begin();
  with_store(Freshness::latest, [this](const auto& latest) {
    if (latest) return serve_request(*latest);
    with_store(Freshness::stale,
               [this](const auto& own) { own ? serve_request(*own) : call_.finish(status_of(own.error())); });
  });
}

// A follower may lack a write that another member has acknowledged, so its watch starts at the latest revision. But that
// may include a write that came after the watch, since clients such as jetcd do not wait for `created` (WA2).
void WatchStream::serve_request(const state::Store& store) {
  auto [request, arrival, commands_before] = std::move(requests_.front());
  requests_.pop_front();
  const service::TopicService* topics = shared_.service.logs();
  const bool leads = topics != nullptr && topics->leadership().is_here();
  if (!leads && shared_.service.store()->commands_received() == commands_before) arrival.reset();
  if (request->has_create_request())
    create(request->create_request(), store, arrival.value_or(store.revision()));
  if (request->has_cancel_request()) cancel(request->cancel_request().watch_id(), store.revision());
  if (request->has_progress_request()) {
    is_progress_asked_ = true;
    progress_min_ = std::max(progress_min_, store.revision());
  }
  go_on();
  if (!requests_.empty() || requests_in_turn_ < requests_per_turn) return;
  requests_in_turn_ = 0;
  asio::post(age_timer_.timer.get_executor(), [this, life = std::weak_ptr(life_)] {
    if (!life.expired()) pauses_.end();
  });
}

std::string WatchStream::refuse(const WatchCreateRequest& request, const Watcher& watcher) const {
  const KeyRange& keys = watcher.selection->keys();
  if (!watcher.alarm) {
    audit_denial(shared_.service.audit_trail(), call_, grant_,
                 service::refuse(grant_, &keys).value_or(ErrorAnswer()).message);
    return Status(errors::permission_denied).text;
  }
  if (!keys.end.empty() && keys.end <= keys.first) return "mvcc: watcher range is empty";
  if (request.watch_id() != 0 && watchers_.contains(request.watch_id()))
    return "mvcc: duplicate watch ID provided on the WatchStream";
  const auto counted = shared_.watches_of.find(&call_.request().client);
  if (counted != shared_.watches_of.end() && counted->second >= watches_per_client_max)
    return Status(errors::too_many_requests).text;
  return {};
}

// The client is told of the watch before it gets an event of it.
void WatchStream::create(const WatchCreateRequest& request, const state::Store& store, Revision arrival) {
  while (watchers_.contains(next_id_)) ++next_id_;
  const std::int64_t id = request.watch_id() != 0 ? request.watch_id() : next_id_;
  Watcher watcher(request, id, store, arrival);
  watcher.alarm = shared_.service.store()->watch(watcher.selection->keys(), grant_,
                                                 [this, id, life = std::weak_ptr(life_)] {
                                                   if (!life.expired()) on_change(id);
                                                 });
  WatchResponse response;
  response.set_created(true);
  if (std::string reason = refuse(request, watcher); !reason.empty()) {
    response.set_canceled(true);
    response.set_cancel_reason(std::move(reason));
    return send(response, no_watch, store.revision());
  }
  if (shared_.watches >= watches_max) return call_.finish(errors::too_many_requests);
  if (request.watch_id() == 0) ++next_id_;
  // A client that loses the connection resumes such a watch at the revision of this response.
  send(response, id, request.start_revision() > 0 ? store.revision() : std::min(arrival, store.revision()));
  if (watcher.reports_progress) set(report_timer_, progress_every, &WatchStream::report_progress);
  count(1, 0);
  line_up(id, watchers_.emplace(id, std::move(watcher)).first->second);
}

void WatchStream::cancel(std::int64_t id, Revision revision, Revision compacted) {
  const auto found = watchers_.find(id);
  if (found == watchers_.end()) return;
  if (found->second.is_in_line) std::erase(line_, id);
  watchers_.erase(found);
  count(0, 1);
  WatchResponse response;
  response.set_canceled(true);
  response.set_compact_revision(static_cast<std::int64_t>(compacted));
  send(response, id, revision);
}

// ---- events

void WatchStream::on_change(std::int64_t id) {
  service::StoreService& service = *shared_.service.store();
  if (service.is_ending()) return call_.finish(errors::stopped);
  with_store(Freshness::present, [this, id, &service](const auto& present) {
    if (!present) return call_.finish(status_of(present.error()));
    const state::Store* earlier = service.store_before_compaction();
    Watcher& watcher = watchers_.at(id);
    if (watcher.is_behind() && service.is_too_old(watcher.source())) watcher.go_on_with(*present);
    watcher.add_changes(earlier != nullptr ? *earlier : *present, service.told_upto());
    line_up(id, watcher);
    go_on();
  });
}

void WatchStream::on_room() {
  name_.begin();
  go_on();
}

void WatchStream::line_up(std::int64_t id, Watcher& watcher) {
  if (!watcher.is_behind() && !watcher.owes_progress) return;
  if (!std::exchange(watcher.is_in_line, true)) line_.push_back(id);
}

void WatchStream::go_on() {
  while (!is_working_ && !line_.empty() && call_.has_room()) {
    const std::int64_t id = line_.front();
    line_.pop_front();
    Watcher& watcher = watchers_.at(id);
    watcher.is_in_line = false;
    serve(id, watcher);
  }
  if (!line_.empty()) set(age_timer_, age_checked_every, &WatchStream::drop_old_copies);
  answer_progress();
}

void WatchStream::serve(std::int64_t id, Watcher& watcher) {
  const bool owes_progress = std::exchange(watcher.owes_progress, false);
  if (!watcher.is_behind()) {
    if (!owes_progress) return;
    // A watch that has had its turn, or is new, is ahead of those that are still to be woken.
    const Revision told = shared_.service.store()->told_upto();
    WatchResponse response;
    return send(response, id, std::max(std::min(watcher.next() - 1, revision_), told));
  }
  const state::Store& store = watcher.source();
  if (watcher.has_lost_events()) return cancel(id, revision_, watcher.selection->earliest_start(store));
  // The client has come from the source of an import, whose history this store lacks (KV18).
  if (const auto skipped = state::skipped_revisions_in(store);
      skipped.has(watcher.next() - 1) && skipped.has(watcher.next()))
    return cancel(id, revision_, skipped.before);
  const Stamp stamp = shared_.headers.stamp();
  service::WorkService& workers = shared_.service.workers();
  if (workers.takes_at_once(watcher.selection->cost_of_taking(store, watcher.next())))
    return send_batch(id, watcher, watcher.selection->take(store, watcher.next(), stamp));
  is_working_ = true;
  auto work = [selection = watcher.selection, copy = store, next = watcher.next(), stamp] {
    return selection->take(copy, next, stamp);
  };
  // The watch may be cancelled by then, and a new one may have its id.
  auto done = [this, id, selection = watcher.selection](Selection::Batch batch) {
    is_working_ = false;
    const auto found = watchers_.find(id);
    if (found != watchers_.end() && found->second.selection == selection)
      send_batch(id, found->second, std::move(batch));
    go_on();
  };
  workers.put_aside(std::move(work), std::move(done), requester());
}

void WatchStream::send_batch(std::int64_t id, Watcher& watcher, Selection::Batch batch) {
  if (batch.compacted != 0) return cancel(id, revision_, batch.compacted);
  watcher.sent_upto(batch.upto);
  line_up(id, watcher);
  if (batch.responses.empty()) return;
  watcher.is_quiet = false;
  progress_min_ = std::max(progress_min_, batch.upto);
  for (std::string& response : batch.responses) call_.send(std::move(response));
}

void WatchStream::send(WatchResponse& response, std::int64_t id, Revision revision) {
  shared_.headers.fill(*response.mutable_header(), revision);
  progress_min_ = std::max(progress_min_, revision);
  response.set_watch_id(id);
  call_.send(response.SerializeAsString());
}

// A copy keeps all that was replaced since it was taken, also in ranges of which its watch hears nothing (docs/internals/calm.md, CA9).
void WatchStream::drop_old_copies() {
  with_store(Freshness::present, [this](const auto& present) {
    if (!present) return call_.finish(status_of(present.error()));
    for (const std::int64_t id : line_) {
      Watcher& watcher = watchers_.at(id);
      if (watcher.is_behind() && shared_.service.store()->is_too_old(watcher.source()))
        watcher.go_on_with(*present);
    }
    go_on();
  });
}

// ---- progress

// Its revision holds for all watches of the stream, so it waits until none is behind, and until none is still to be woken. Those
// that are still to be woken may all belong to other streams, so only a timer can bring the answer about then.
void WatchStream::answer_progress() {
  if (!is_progress_asked_ || is_working_ || !line_.empty()) return;
  const Revision told = shared_.service.store()->told_upto();
  if (told < progress_min_)
    return set(answer_timer_, std::chrono::milliseconds(1), &WatchStream::answer_progress);
  is_progress_asked_ = false;
  WatchResponse response;
  send(response, no_watch, told);
}

void WatchStream::report_progress() {
  for (auto& [id, watcher] : watchers_) {
    if (!watcher.reports_progress) continue;
    set(report_timer_, progress_every, &WatchStream::report_progress);
    if (!std::exchange(watcher.is_quiet, true) || watcher.is_behind()) continue;
    watcher.owes_progress = true;
    line_up(id, watcher);
  }
  go_on();
}

}  // namespace bellwether::etcd
