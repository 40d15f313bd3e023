// api/etcd/watch_stream.hpp: a stream that carries many watches of one client.
// Source:  https://etcd.io/docs/v3.5/learning/api/#watch-api, and docs/internals/store.md, WA1 to WA6.
// Errors:  a watch whose next events are compacted is cancelled, and says up to where they are. The stream ends when this member
//          stops; the client goes on at another one.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/etcd/answers.hpp"
#include "api/etcd/headers.hpp"
#include "api/etcd/reply.hpp"
#include "api/etcd/requests.hpp"
#include "api/etcd/watcher.hpp"
#include "api/grpc/call.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "state/store.hpp"

namespace etcdserverpb {
class WatchRequest;
class WatchResponse;
}  // namespace etcdserverpb

namespace bellwether::etcd {

class WatchStream : public grpc::Handler {
 public:
  // kubeadm gives its own etcd this time.
  static constexpr std::chrono::seconds progress_every{5};
  // So often a stream whose watches wait for room looks whether their copies of the store are too old.
  static constexpr std::chrono::seconds age_checked_every{1};
  static constexpr std::size_t watches_max = 100'000;            // of all streams
  static constexpr std::size_t watches_per_client_max = 10'000;  // of all streams of a connection
  // After so many requests of a stream the node's other work comes first.
  static constexpr std::size_t requests_per_turn = 256;

  struct Shared {  // by all streams
    service::Service& service;
    Headers& headers;
    std::size_t watches = 0;
    std::map<const grpc::Client*, std::size_t> watches_of = {};  // each connection that has some
  };

  WatchStream(grpc::Call& call, GrantPtr grant, const asio::any_io_executor& executor, Shared& shared);
  ~WatchStream() override;

  void on_message(std::string_view message) override;
  void on_room() override;

 private:
  using Watchers = std::map<std::int64_t, Watcher>;

  struct Waiting {
    Ptr<etcdserverpb::WatchRequest> request;
    // The request has arrived at this revision. It is unknown at a member that is behind.
    std::optional<Revision> arrival;
    std::uint64_t commands_before = 0;
  };

  // A timer that calls a function of the stream once, however often it is set meanwhile.
  struct Timer {
    asio::steady_timer timer;
    bool is_set = false;
  };
  void set(Timer& timer, asio::steady_timer::duration time, void (WatchStream::*then)());
  static void drop_in_turns(const asio::any_io_executor& executor, std::shared_ptr<Watchers> watchers);
  service::Requester requester() const;
  // Calls `use` with a std::expected of a copy of the store, unless the stream is over by then.
  template <typename Use>
  void with_store(Freshness freshness, Use use);
  void count(std::size_t more, std::size_t fewer);

  void add_request(Ptr<etcdserverpb::WatchRequest> request);
  void serve_request(const state::Store& store);
  void create(const etcdserverpb::WatchCreateRequest& request, const state::Store& store, Revision arrival);
  // Returns why there can be no such watch, or nothing.
  std::string refuse(const etcdserverpb::WatchCreateRequest& request, const Watcher& watcher) const;
  void cancel(std::int64_t id, Revision revision, Revision compacted = 0);

  void on_change(std::int64_t id);
  void line_up(std::int64_t id, Watcher& watcher);
  void go_on();
  void serve(std::int64_t id, Watcher& watcher);
  void send_batch(std::int64_t id, Watcher& watcher, Selection::Batch batch);
  void send(etcdserverpb::WatchResponse& response, std::int64_t id, Revision revision);
  void drop_old_copies();

  void answer_progress();
  void report_progress();

  grpc::Call& call_;
  const GrantPtr grant_;
  Shared& shared_;
  const StepName name_ = StepName::current();
  Pauses pauses_;
  // These requests wait for the store, in their order.
  std::deque<Waiting> requests_;
  std::size_t requests_in_turn_ = 0;
  Watchers watchers_;
  std::int64_t next_id_ = 0;
  // The watches that have something to send take turns. One batch of the stream is made at a time, and only while it has room.
  std::deque<std::int64_t> line_;
  bool is_working_ = false;
  // This is the newest revision that the stream has seen the store have.
  Revision revision_ = 0;
  // A client goes on from the revision of a progress report, so no report names an earlier one than the client may know.
  Revision progress_min_ = 0;
  bool is_progress_asked_ = false;  // and was not told yet
  Timer answer_timer_;
  Timer report_timer_;
  Timer age_timer_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);  // ends with the stream
};

}  // namespace bellwether::etcd
