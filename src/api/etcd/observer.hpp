// api/etcd/observer.hpp: who leads an election (candidate.hpp), and the stream that tells each leader and each value that it proclaims.
// A slow reader skips leaders that have come and gone, and values that are compacted. It always gets the last value.
// Threads: the functions have no state. The stream belongs to the I/O thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "api/etcd/headers.hpp"
#include "api/etcd/requests.hpp"
#include "api/grpc/call.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"

namespace bellwether::etcd {

// Returns the oldest key of the range, or null if it has none.
KeyRecordPtr leader_in(const state::Store& store, const KeyRange& candidates);
Cost cost_of_leader(const state::Store& store, const KeyRange& candidates);
// Returns the bytes of a LeaderResponse.
std::string leader_answer(const KeyRecord& leader, Revision revision, const Stamp& stamp);

class Observer : public grpc::Handler {
 public:
  Observer(grpc::Call& call, GrantPtr grant, service::Service& service, Headers& headers)
      : call_(call), grant_(std::move(grant)), service_(service), headers_(headers), pauses_(call) {}

  void on_message(std::string_view message) override;
  void on_end() override;
  void on_room() override { go_on(); }

 private:
  // The client knows what has happened up to `revision`, and `leader` is the last record that it was told.
  struct Known {
    KeyRecordPtr leader;
    Revision revision = 0;
  };
  struct News;
  static News news_in(const state::Store& store, const KeyRange& candidates, const Known& known,
                      const Stamp& stamp);

  service::Requester requester() const;
  void begin(std::string_view name);
  void go_on();
  void tell(News news);

  grpc::Call& call_;
  const GrantPtr grant_;
  service::Service& service_;
  Headers& headers_;
  const StepName name_ = StepName::current();
  Pauses pauses_;
  bool has_asked_ = false;
  KeyRange candidates_;
  Known known_;
  bool is_behind_ = false;
  bool is_looking_ = false;
  Subscription watch_;
  std::shared_ptr<int> life_ = std::make_shared<int>(0);  // ends with the stream
};

}  // namespace bellwether::etcd
