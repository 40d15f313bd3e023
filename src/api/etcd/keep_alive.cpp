#include "api/etcd/keep_alive.hpp"

#include <etcd.pb.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "api/etcd/answers.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/requests.hpp"
#include "service/store_service.hpp"

namespace bellwether::etcd {
namespace {

constexpr std::size_t renewals_max = 1'000;  // under way at once, of one stream

struct Renewal {
  etcdserverpb::LeaseKeepAliveResponse response;
  bool is_answered = false;
};

struct KnownLease {
  Revision revision = 0;
  // This is 0 if the store has no such lease.
  std::uint64_t ttl_ms = 0;
};

}  // namespace

// Outlives the stream while the store still answers.
struct KeepAlive::Renewals : std::enable_shared_from_this<Renewals> {
  using RenewalPtr = std::shared_ptr<Renewal>;

  Renewals(grpc::Call& its_call, GrantPtr its_grant, service::Service& node, Headers& its_headers)
      : call(&its_call), pauses(its_call), grant(std::move(its_grant)), service(node), headers(its_headers) {}

  // The job has to keep this object alive.
  service::Requester requester() const {
    return {&call->request().client, [this] { return call == nullptr; }};
  }

  template <typename Use>
  void look_up(LeaseId id, Freshness freshness, Use use) {
    if (call == nullptr) return;
    auto look = [id](const state::Store& store) {
      const Session* lease = store.sessions().find(session_of(id));
      return KnownLease{.revision = store.revision(), .ttl_ms = lease == nullptr ? 0 : lease->ttl_ms};
    };
    auto done = [self = shared_from_this(), use = std::move(use)](const auto& known) {
      known ? use(*known) : self->fail(status_of(known.error()));
    };
    service.store()->ask(freshness, grant, service::Deed::see_sessions, service::StoreService::glance,
                         std::move(look), std::move(done), requester());
  }

  // The revision is that of before the renewal.
  void add(std::int64_t lease) {
    const auto renewal = std::make_shared<Renewal>();
    renewal->response.set_id(lease);
    waiting.push_back(renewal);
    if (waiting.size() == renewals_max) pauses.begin();
    look_up(static_cast<LeaseId>(lease), Freshness::present, [this, renewal](const KnownLease& known) {
      headers.fill(*renewal->response.mutable_header(), known.revision);
      renew(renewal, known.ttl_ms);
    });
  }

  void renew(const RenewalPtr& renewal, std::uint64_t ttl_ms) {
    if (renewal->response.id() <= 0) return answer(renewal, 0);
    const auto id = static_cast<LeaseId>(renewal->response.id());
    auto done = [self = shared_from_this(), renewal, id, ttl_ms](const auto& is_alive) {
      self->name.begin();
      if (!is_alive) return self->fail(status_of(is_alive.error()));
      if (!*is_alive || ttl_ms != 0) return self->answer(renewal, *is_alive ? ttl_ms : 0);
      // The lease was granted a moment ago at another member, and this one did not know it yet.
      self->look_up(id, Freshness::latest,
                    [self, renewal](const KnownLease& known) { self->answer(renewal, known.ttl_ms); });
    };
    service.store()->renew(session_of(id), grant, std::move(done), requester());
  }

  void answer(const RenewalPtr& renewal, std::uint64_t ttl_ms) {
    constexpr std::uint64_t ms_per_s = 1'000;
    renewal->response.set_ttl(static_cast<std::int64_t>(ttl_ms / ms_per_s));
    renewal->is_answered = true;
    if (call == nullptr) return;
    const bool was_full = waiting.size() >= renewals_max;
    while (!waiting.empty() && waiting.front()->is_answered) {
      call->send(waiting.front()->response.SerializeAsString());
      waiting.pop_front();
    }
    if (was_full && waiting.size() < renewals_max) pauses.end();
    finish_if_over();
  }

  void finish_if_over() {
    if (has_ended && waiting.empty() && call != nullptr) call->finish();
  }

  void fail(Status status) {
    if (call != nullptr) call->finish(std::move(status));
  }

  grpc::Call* call;  // null: it is over
  Pauses pauses;
  const StepName name = StepName::current();
  const GrantPtr grant;
  service::Service& service;
  Headers& headers;
  std::deque<RenewalPtr> waiting;
  bool has_ended = false;  // no more requests come
};

KeepAlive::KeepAlive(grpc::Call& call, GrantPtr grant, service::Service& service, Headers& headers)
    : renewals_(std::make_shared<Renewals>(call, std::move(grant), service, headers)) {}

KeepAlive::~KeepAlive() { renewals_->call = nullptr; }

void KeepAlive::on_message(std::string_view message) {
  renewals_->name.begin();
  auto take = [renewals = renewals_](const auto& request) {
    request ? renewals->add((*request)->id()) : renewals->fail(request.error());
  };
  parse_in_order<etcdserverpb::LeaseKeepAliveRequest>(renewals_->service.workers(), message,
                                                      renewals_->pauses, std::move(take),
                                                      [this] { return renewals_->requester(); });
}

void KeepAlive::on_end() {
  renewals_->has_ended = true;
  renewals_->finish_if_over();
}

}  // namespace bellwether::etcd
