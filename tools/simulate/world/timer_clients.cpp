#include "world/timer_clients.hpp"

#include <utility>
#include <variant>

#include "checks/timer_checks.hpp"
#include "records/builder.hpp"
#include "records/fields.hpp"
#include "records/timer_records.hpp"

namespace bellwether::simulation {

TimerClients::TimerClients(Cluster& cluster, std::string topic, std::uint64_t seed)
    : cluster_(cluster), to_{.log = std::move(topic), .part = 0}, random_(seed) {
  tick();
}

void TimerClients::tick() {
  if (is_stopped_) return;
  cluster_.after(units(random_.waiting(8)), [this] { tick(); });
  if (!random_.chance(0.05)) return append(some_records({}), 3);
  const std::string id = std::to_string(cluster_.next_tag());
  transact({.id = id, .is_version_2 = true, .timeout_ms = static_cast<std::uint32_t>(rounds(4))},
           [this, id](txn::Producer producer) { produce_in_transaction(id, producer); });
}

// The tag is the batch's timestamp and its base offset, which is where History looks for it.
TimerClients::Records TimerClients::some_records(const BatchNumber& number) {
  const Tag tag = cluster_.next_tag();
  const std::uint64_t now_ms = majority_clock_ms(cluster_, cluster_.ids());
  records::BatchBuilder builder;
  for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
    const std::string id = "id" + std::to_string(random_.below(ids_));
    const std::string due =
        std::to_string(now_ms - unit + random_.below(rounds(random_.one_of({0.2, 2.0, 20.0}))));
    const std::string value = due + " " + std::to_string(cluster_.next_tag());
    records::Message record{.key = id, .time_ms = static_cast<std::int64_t>(tag)};
    if (random_.chance(0.8)) {
      record.value = value;
      record.headers = {{records::due_header, due}};
    }
    builder.add(record);
  }
  Group group{.count = builder.count(), .is_record_batch = true, .number = number};
  std::string bytes(
      std::move(builder).finish(tag, {.producer_id = static_cast<std::int64_t>(number.producer)}).text());
  // The builder sets this attribute only in control batches. Nothing here verifies the CRC.
  if (number.is_transactional) bytes[records::at::attributes + 1] = records::transactional_bit;
  if (!number.is_transactional) group.key = {tag, tag};
  group.bytes = static_cast<std::uint32_t>(bytes.size());
  return {group, Bytes::copy_of(bytes)};
}

// A deposed leader is among the leaders until it notices.
void TimerClients::ask(Question question) {
  const auto leaders = cluster_.leaders();
  if (!leaders.empty()) cluster_.ask(random_.pick(leaders), std::move(question));
}

// The client retries whether or not it has got a response, as if that were lost.
void TimerClients::append(const Records& records, int attempts_left) {
  Question question;
  question.what = "append timers";
  question.tag = tag_of(records.group, records.bytes);
  question.ask = [this, records](replication::Replica& replica, replication::RequestId request) {
    replica.append(request, records.group, records.bytes, {.to = &to_, .may_make_topic = false});
  };
  question.hear = [](const replication::Answer&) {};
  ask(std::move(question));
  if (attempts_left > 1 && random_.chance(0.3))
    cluster_.after(units(random_.waiting(20)), [this, records, attempts_left] {
      if (!is_stopped_) append(records, attempts_left - 1);
    });
}

// A transaction that meets any trouble is left to its timeout.
void TimerClients::transact(const txn::Request& call, std::function<void(txn::Producer)> on_done) {
  Question question;
  question.what = "call the transaction coordinator";
  question.ask = [call](replication::Replica& replica, replication::RequestId request) {
    txn::Request current = call;
    current.seen = replica.decided();
    replica.transact(request, current);
  };
  question.hear = [on_done = std::move(on_done)](const replication::Answer& answer) {
    const auto* done = std::get_if<replication::TransactionDone>(&answer);
    if (done != nullptr && done->status == txn::Status::ok) on_done(done->producer);
  };
  ask(std::move(question));
}

void TimerClients::produce_in_transaction(const std::string& id, txn::Producer producer) {
  const Records records = some_records({producer.id, 0, producer.epoch, true});
  Question question;
  question.what = "append timers in a transaction";
  question.tag = tag_of(records.group, records.bytes);
  question.ask = [this, id, records](replication::Replica& replica, replication::RequestId request) {
    replica.append(request, records.group, records.bytes,
                   {.to = &to_, .may_make_topic = false, .adds_partition = true, .transactional_id = id});
  };
  question.hear = [this, id, producer](const replication::Answer& answer) {
    if (!std::holds_alternative<replication::AppendDone>(answer)) return;
    const auto action = random_.one_of({txn::Request::Action::commit, txn::Request::Action::abort});
    cluster_.after(units(random_.waiting(30)), [this, id, producer, action] {
      transact({.action = action, .id = id, .producer = producer, .is_version_2 = true},
               [](txn::Producer) {});
    });
  };
  ask(std::move(question));
}

}  // namespace bellwether::simulation
