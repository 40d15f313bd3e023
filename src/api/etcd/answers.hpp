// api/etcd/answers.hpp: the ways in which a unary call comes to its answer: at once if that is little work, and otherwise by a worker, who
// serves the connections in turn and passes over calls that were given up (docs/internals/calm.md, CA3, CA6 and CA8).
// Errors:  if the store cannot be asked, the call fails with the reason.
// Threads: the I/O thread. `look` and `work` may run on any thread.
#pragma once

#include <string>
#include <utility>

#include "api/etcd/costs.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/headers.hpp"
#include "api/etcd/reply.hpp"
#include "api/etcd/space_alarm.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"

namespace bellwether::etcd {

using Freshness = service::StoreService::Freshness;

inline Answer refusal(Status status) { return std::unexpected(std::move(status)); }

template <typename Response>
std::string header_alone(const Outcome& outcome, const Stamp& stamp) {
  Response response;
  stamp.fill(*response.mutable_header(), outcome.revision);
  return response.SerializeAsString();
}

// Calls `use` with the asker and what `look` has seen in the store.
template <typename Size, typename Look, typename Use>
void ask_for(const Asker& asker, service::StoreService& store, Freshness freshness, const service::Need& need,
             Size size, Look look, Use use) {
  auto done = [asker, use = std::move(use)](auto seen) mutable {
    seen ? use(asker, *std::move(seen)) : asker.fail(status_of(seen.error()));
  };
  store.ask(freshness, asker.grant, need, std::move(size), std::move(look), std::move(done),
            asker.reply->requester());
}

class Answers {
 public:
  // The node's store is there whenever a call comes.
  Answers(service::Service& service, Headers& headers, SpaceAlarm& alarm)
      : service_(service), headers_(headers), alarm_(alarm) {}

  // `look(store, stamp)` returns the Answer. The stamp is taken when the store is there, because a read may wait for the next term.
  template <typename Size, typename Look>
  void from_store(const Asker& asker, Freshness freshness, const service::Need& need, Size size,
                  Look look) const {
    Stamp* stamp = &asker.reply->stamp;
    ask_for(
        asker, *service_.store(), freshness, need,
        [&headers = headers_, stamp, size = std::move(size)](const state::Store& store) {
          *stamp = headers.stamp();
          return size(store);
        },
        [stamp, look = std::move(look)](const state::Store& store) -> Answer { return look(store, *stamp); },
        [](const Asker& waiting, Answer answer) { waiting.finish(std::move(answer)); });
  }

  // Runs the command. If it succeeds, `show(outcome, stamp)` returns the Answer, and `more` is its cost beside the outcome's
  // records.
  template <typename Show>
  void from_command(const Asker& asker, const command::Command& command, Show show, Cost more = {}) const {
    const auto* transaction = std::get_if<command::Transaction>(&command);
    auto done = [this, asker, show = std::move(show), more, needs_room = command::may_grow(command),
                 audit = transaction == nullptr ? service::KeyAudit()
                                                : service::KeyAudit(service_, asker.actor(), *transaction)](
                    auto outcome) mutable {
      audit.on_outcome(outcome);
      if (!outcome) {
        alarm_.on_error(outcome.error(), *service_.store());
        return asker.fail(status_of(outcome.error()));
      }
      if (needs_room) alarm_.end();
      if (outcome->verdict != Outcome::Verdict::done) return asker.fail(status_of(*outcome));
      const Cost cost = cost_of_showing(*outcome) + more;
      // The records are let go of where they are shown, since that is work for each of them, too.
      auto work = [show = std::move(show), told = *std::move(outcome), stamp = headers_.stamp()]() mutable {
        return Answer(show(std::exchange(told, {}), stamp));
      };
      auto finish = [waiting = asker](Answer answer) { waiting.finish(std::move(answer)); };
      service_.workers().run(cost, std::move(work), std::move(finish), asker.reply->requester());
    };
    service_.store()->run(command, asker.grant, std::move(done), asker.reply->requester());
  }

 private:
  service::Service& service_;
  Headers& headers_;
  SpaceAlarm& alarm_;
};

}  // namespace bellwether::etcd
