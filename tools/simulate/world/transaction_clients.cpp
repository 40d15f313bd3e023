#include "world/transaction_clients.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "world/store_clients.hpp"

namespace bellwether::simulation {

using replication::Answer;
using replication::Refused;
using replication::Replica;
using replication::RequestId;
using replication::RunDone;
using replication::TransactionDone;

namespace {

constexpr double request_timeout_units = 20;
constexpr double lateness_units_max = 60;

bool has_succeeded(const RunDone& done) {
  return read_outcomes(done.outcomes.span(), 1)->front().verdict == bellwether::Outcome::Verdict::done;
}

bool is_retriable(const Answer& answer) {
  if (const auto* done = std::get_if<TransactionDone>(&answer))
    return done->status == txn::Status::late || done->status == txn::Status::tables_full;
  return std::holds_alternative<Refused>(answer);
}

}  // namespace

TransactionClients::TransactionClients(Cluster& cluster, std::uint64_t seed, const TransactionClients* former)
    : cluster_(cluster),
      random_(seed),
      timeout_(former != nullptr ? former->timeout_ : rounds(random_.one_of({3.0, 6.0, 12.0}))),
      has_checksums_(former != nullptr ? former->has_checksums_ : Random(seed + 1).chance(0.5)) {
  if (former != nullptr) {
    intents_ = former->intents_;
    clients_ = former->clients_;
  }
  for (Client& client : clients_) retry(client);
  cluster_.after(unit, [this] { tick(); });
}

void TransactionClients::tick() {
  cluster_.after(2 * unit, [this] { tick(); });
  checks_.follow();
  if (is_stopped_) return;
  if (random_.chance(0.3)) topics_.do_something(true);
  if (!cluster_.history().logs().part_of("long", 0)) return topics_.append("long", 1);
  const auto alive = std::ranges::count_if(clients_, [](const Client& client) {
    return client.steps.empty() || client.steps.front() != Step::exit;
  });
  if (alive < 4 || (alive < 8 && random_.chance(0.02))) add_client();
  if (random_.chance(0.01)) evict();
  const Machine& machine = cluster_.machine(random_.pick(cluster_.ids()));
  if (machine.is_running() && random_.chance(0.3)) checks_.check_member(machine, random_);
}

void TransactionClients::add_client() {
  Client& client = clients_.emplace_back(Client{.name = cluster_.next_tag(), .steps = {Step::init}});
  client.kind = random_.one_of({Kind::worker, Kind::worker, Kind::writer, Kind::sink, Kind::sink});
  client.is_version_2 = forgets_sequences() || random_.chance(0.5);
  client.id = client.kind == Kind::sink ? std::to_string(client.name) : random_.one_of({"a", "b", "c", "d"});
  if (client.kind == Kind::worker) client.steps = {Step::init, Step::join, Step::fetch_offset};
  attempt(client);
}

void TransactionClients::evict() {
  const Machine* leader = cluster_.settled_leader();
  if (leader == nullptr) return;
  Question question;
  question.what = "evict a transaction";
  question.ask = [](Replica& replica, RequestId request) {
    replica.transact(request, {.action = txn::Request::Action::evict, .id = "a"});
  };
  question.hear = [](const Answer&) {};
  cluster_.ask(leader->id, std::move(question));
}

void TransactionClients::check_ends() {
  const auto have_ended = [this] { return !checks_.is_anything_open(); };
  if (!cluster_.run_until(have_ended, timeout_ + rounds(100)))
    cluster_.fail("TX8: a transaction hangs" + cluster_.describe());
  for (const NodeId id : cluster_.running()) checks_.check_member(cluster_.machine(id), random_);
}

// ---- the steps of a client

bool TransactionClients::may_reuse_sequences() const {
  return has_checksums_ && cluster_.settled_leader() != nullptr;
}

// The first batch goes to a topic that is never deleted, so every commit shows. Returns false without that topic.
bool TransactionClients::begin_transaction(Client& client) {
  const TopicModel& topics = cluster_.history().logs();
  auto partition = topics.part_of("long", 0);
  if (!partition) return false;
  Intent intent{
      .producer = client.producer, .began = cluster_.now(), .has_own_id = client.kind == Kind::sink};
  client.unacknowledged.clear();
  for (int left = random_.one_of({1, 2, 3, 5}); left > 0 && partition; --left) {
    const Tag tag = cluster_.next_tag();
    const auto count = static_cast<std::uint32_t>(1 + random_.below(2));
    std::uint32_t& sequence = client.sequences[*partition];
    const BatchNumber number{client.producer.id, sequence, client.producer.epoch, true};
    // After a lost response, kafkajs may give the same sequence number to its next records.
    if (!may_reuse_sequences() || !random_.chance(0.05)) sequence += count;
    client.unacknowledged[tag] = {.count = count,
                                  .part = *partition,
                                  .is_record_batch = true,
                                  .number = number,
                                  .checksum = has_checksums_ ? static_cast<std::uint32_t>(tag) : 0};
    intent.batches[tag] = *partition;
    if (random_.chance(0.5)) partition = topics.part_of(random_.one_of({"short", "compacted", "deleted"}), 0);
  }
  std::deque<Step>& steps = client.steps;
  if (!client.is_version_2) steps.push_back(Step::add);
  steps.push_back(Step::produce);
  if (client.kind == Kind::worker) {
    intent.input_first = client.position;
    intent.input_end = client.position += 2;
    if (random_.chance(0.5)) steps.push_back(Step::stage_some);
    steps.push_back(Step::stage_all);
  }
  if (client.kind == Kind::sink) {
    if (random_.chance(0.8))
      steps.insert(steps.end(), {Step::commit, Step::commit, Step::init, Step::commit});
    steps.push_back(Step::exit);
  } else {
    steps.push_back(random_.chance(0.75) ? Step::commit : Step::abort);
    if (steps.back() == Step::abort && client.kind == Kind::worker) steps.push_back(Step::fetch_offset);
  }
  client.intent = intent.batches.begin()->first;
  intents_[client.intent] = std::move(intent);
  return true;
}

void TransactionClients::attempt_after(Client& client, double delay_units) {
  cluster_.after(units(delay_units), [this, &client, number = ++client.attempt] {
    if (client.attempt == number) attempt(client);
  });
}

void TransactionClients::attempt(Client& client) {
  if (is_stopped_) return;
  if (client.steps.empty() && !begin_transaction(client)) return retry(client);
  const Step step = client.steps.front();
  if (step == Step::exit) return;
  if (!client.connection) {
    // A deposed leader is among the leaders until it notices.
    const auto leaders = cluster_.leaders();
    const Machine& machine = cluster_.machine(random_.pick(leaders.empty() ? cluster_.ids() : leaders));
    if (!machine.is_running()) return retry(client);
    client.connection = std::make_shared<Connection>(Connection{machine.id, machine.replica->decided()});
  }
  cluster_.after(units(request_timeout_units), [this, &client, number = client.attempt] {
    if (client.attempt == number) retry(client);
  });
  if (step == Step::join) return join(client);
  if (step == Step::fetch_offset) return fetch_offset(client);
  if (step != Step::produce) return call_coordinator(client);
  Ticks delay = 0;
  for (const auto& [tag, group] : client.unacknowledged)
    produce(client, tag, group, std::exchange(delay, delay + unit / 2));
}

void TransactionClients::advance(Client& client) {
  client.steps.pop_front();
  // A pause before the commit gives late requests and rival workers their chance.
  const bool commits = !client.steps.empty() && client.steps.front() == Step::commit;
  const double pause_units_max = random_.chance(0.03) ? 200 : random_.chance(commits ? 0.5 : 0.1) ? 40 : 1;
  attempt_after(client, random_.between(0, pause_units_max));
}

void TransactionClients::retry(Client& client) {
  client.connection.reset();
  if (!client.steps.empty() && client.steps.front() == Step::produce && random_.chance(0.25))
    return give_up(client);
  attempt_after(client, random_.between(1, 8));
}

// A client of version 1 has to raise its epoch, because its batches may still be in flight.
void TransactionClients::give_up(Client& client) {
  const Step failed = client.steps.front();
  const bool has_ended = failed == Step::commit || failed == Step::abort;
  client.steps.clear();
  if (failed == Step::init || client.kind == Kind::sink) client.steps.push_back(Step::exit);
  if (!has_ended) client.steps.push_back(Step::abort);
  if (has_ended || !client.is_version_2) client.steps.push_back(Step::init);
  if (failed == Step::stage_some || failed == Step::stage_all)
    client.steps.push_back(random_.one_of({Step::join, Step::exit, Step::exit}));
  if (client.kind == Kind::worker) client.steps.push_back(Step::fetch_offset);
  attempt_after(client, 1);
}

// librdkafka does this if the application aborts before the retry of a batch whose response was lost (TX19).
void TransactionClients::abort_and_reuse_sequence(Client& client, const Group& batch) {
  client.sequences[batch.part] = batch.number.first;
  client.steps = {Step::abort};
  if (client.kind == Kind::worker) client.steps.push_back(Step::fetch_offset);
  attempt_after(client, 1);
}

// ---- requests

// The question hears only the responses to the current attempt that do not ask for a retry.
void TransactionClients::send(Client& client, Question question, Ticks delay) {
  question.hear = [this, &client, number = client.attempt, hear = question.hear](const Answer& answer) {
    if (client.attempt != number || random_.chance(0.03)) return;
    if (is_retriable(answer)) return retry(client);
    hear(answer);
  };
  if (random_.chance(late_share_)) delay += units(random_.between(request_timeout_units, lateness_units_max));
  cluster_.after(delay, [this, node = client.connection->node, question = std::move(question)] {
    cluster_.ask(node, question);
  });
}

txn::Request TransactionClients::request_of(const Client& client) {
  using Action = txn::Request::Action;
  txn::Request request{.id = client.id,
                       .producer = client.producer,
                       .is_version_2 = client.is_version_2,
                       .seen = client.connection->note};
  const Step step = client.steps.front();
  if (step == Step::init) {
    request.timeout_ms = static_cast<std::uint32_t>(timeout_);
  } else if (step == Step::add) {
    request.action = Action::add;
    for (const auto& [tag, group] : client.unacknowledged) request.partitions.push_back(group.part);
  } else if (step == Step::commit || step == Step::abort) {
    request.action = step == Step::commit ? Action::commit : Action::abort;
    if (client.kind == Kind::sink) request.is_version_2 = random_.chance(0.5);
  } else {
    request.action = Action::stage;
    const Offset next = client.position - (step == Step::stage_some ? 1 : 0);
    command::write(
        request.offsets,
        command::CommitOffsets{group_of_workers, {{messages_part, next}}, true, {client.generation}});
  }
  return request;
}

void TransactionClients::call_coordinator(Client& client) {
  const txn::Request call = request_of(client);
  if (call.action == txn::Request::Action::commit) intents_.at(client.intent).asks_to_commit = true;
  Question question;
  question.what = "call the transaction coordinator";
  question.ask = [this, call](Replica& replica, RequestId request) {
    cluster_.tell([&] { return "  " + text(call); });
    replica.transact(request, call);
  };
  question.check = [this, call, name = client.name, intent = client.intent, connection = client.connection](
                       const Machine& machine, const Answer& answer) {
    connection->note = machine.replica->decided();
    if (const auto* done = std::get_if<TransactionDone>(&answer))
      checks_.on_response(machine, name, intent, call, *done);
  };
  const bool learns_producer = client.kind == Kind::sink
                                   ? client.producer.id == 0
                                   : client.is_version_2 || call.action == txn::Request::Action::init;
  question.hear = [this, &client, learns_producer](const Answer& answer) {
    if (const auto* staged = std::get_if<RunDone>(&answer))
      return has_succeeded(*staged) ? advance(client) : give_up(client);
    const auto& done = std::get<TransactionDone>(answer);
    if (done.status != txn::Status::ok) return give_up(client);
    if (learns_producer && std::exchange(client.producer, done.producer) != done.producer)
      client.sequences.clear();
    advance(client);
  };
  send(client, std::move(question));
}

void TransactionClients::produce(Client& client, Tag tag, Group group, Ticks delay) {
  const Bytes batch = transactional_batch_with(tag, group);
  group.bytes = static_cast<std::uint32_t>(batch.size());
  Question question;
  question.what = "produce in a transaction";
  question.tag = tag;
  // The batch is bound to its partition: a new topic of the same name would not know a duplicate (TX6).
  question.ask = [&client, group, batch](Replica& replica, RequestId request) {
    const state::Topics& topics = replica.tail_state().logs();
    const state::Partition* partition = topics.find(group.part);
    const Destination to{.log = partition == nullptr ? "unknown" : topics.find(partition->topic_id)->name,
                         .part = 0};
    replica.append(request, group, batch,
                   {.to = &to,
                    .may_make_topic = false,
                    .adds_partition = client.is_version_2,
                    .transactional_id = client.id});
  };
  question.hear = [this, &client, tag, group](const Answer& answer) {
    if (!std::holds_alternative<replication::AppendDone>(answer)) return give_up(client);
    client.unacknowledged.erase(tag);
    if (!client.unacknowledged.empty()) return;
    if (!client.is_version_2 && client.kind != Kind::sink && random_.chance(0.1))
      return abort_and_reuse_sequence(client, group);
    advance(client);
  };
  send(client, std::move(question), delay);
}

// The worker becomes the group's only member, so a generation stands for the member id, too.
void TransactionClients::join(Client& client) {
  const Machine& machine = cluster_.machine(client.connection->node);
  if (!machine.is_running()) return;
  const state::ConsumerGroup* group = machine.replica->store().readers().find(group_of_workers);
  client.generation = static_cast<std::uint32_t>(cluster_.next_tag());
  GroupOfCommands joining{{.caller = CallerId{client.generation}, .sequence = 1, .count = 1}, {}};
  const command::GroupFence fence{group == nullptr ? 0 : group->generation()};
  command::write(joining.commands,
                 command::StoreAssignment{group_of_workers, fence, client.generation, 1, "consumer"});
  joining.header.bytes = static_cast<std::uint32_t>(joining.commands.size());
  send(client, run_question(cluster_, joining, [this, &client](const Answer& answer) {
         return has_succeeded(std::get<RunDone>(answer)) ? advance(client) : retry(client);
       }));
}

// This is OffsetFetch with `require_stable` (TX7).
void TransactionClients::fetch_offset(Client& client) {
  const auto stable = std::make_shared<std::optional<Offset>>();
  Question question = store_read_question(cluster_, [this, &client, stable](const Answer&) {
    if (!*stable) return retry(client);
    client.position = **stable;
    advance(client);
  });
  question.check = [stable](const Machine& machine, const Answer& answer) {
    const auto* done = std::get_if<replication::ReadDone>(&answer);
    if (done == nullptr || machine.replica->ran() < done->index) return;
    const state::ConsumerGroup* group = machine.replica->store().readers().find(group_of_workers);
    if (group == nullptr || group->staged_partitions().empty())
      *stable = committed_input_of(machine.replica->store());
  };
  send(client, std::move(question));
}

}  // namespace bellwether::simulation
