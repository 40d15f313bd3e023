#include "world/store_clients.hpp"

#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "client/verdict.hpp"
#include "protocol/command.hpp"
#include "protocol/login_revocation.hpp"
#include "world/group_commands.hpp"

namespace bellwether::simulation {

using client::Attempts;
using replication::Answer;
using replication::ReadDone;
using replication::Refused;
using replication::Replica;
using replication::RequestId;
using replication::RunDone;

Question run_question(Cluster& cluster, const GroupOfCommands& group,
                      std::function<void(const Answer&)> hear) {
  Question question;
  question.what = "run commands";
  question.ask = [&cluster, group](Replica& replica, RequestId request) {
    cluster.checkers().store().on_asked(group.header);
    replica.run(request, group.header, Bytes::copy_of(group.commands));
  };
  question.check = [&cluster, header = group.header](const Machine& machine, const Answer& answer) {
    if (const auto* done = std::get_if<RunDone>(&answer)) {
      cluster.checkers().on_run_done(machine, header, *done);
      ++cluster.totals.groups_run;
    }
    if (const auto* refused = std::get_if<Refused>(&answer))
      cluster.checkers().store().on_refused(machine, header, refused->code);
  };
  question.hear = std::move(hear);
  return question;
}

Question store_read_question(Cluster& cluster, std::function<void(const Answer&)> hear) {
  Question question;
  question.what = "read the store";
  question.floor = cluster.checkers().read_floor();
  question.has_to_be_answered = false;
  question.ask = [&cluster](Replica& replica, RequestId request) {
    cluster.after(rounds(6), [&cluster, request] { cluster.forget(request); });
    replica.read(request);
  };
  question.check = [&cluster, floor = cluster.checkers().store().answered()](const Machine& machine,
                                                                             const Answer& answer) {
    if (const auto* done = std::get_if<ReadDone>(&answer))
      cluster.checkers().store().on_read(machine, done->index, cluster.history().entry(done->index).ballot,
                                         floor);
  };
  question.hear = std::move(hear);
  return question;
}

void StoreClients::every(double period, const std::function<void()>& action) {
  cluster_.after(units(random_.waiting(period)), [this, period, action] {
    if (is_stopped_) return;
    action();
    every(period, action);
  });
}

void StoreClients::add_caller(double period) {
  Caller& caller = callers_.emplace_back();
  every(period, [this, &caller] { act(caller); });
}

void StoreClients::add_reader(double period) {
  auto& target = readers_.emplace_back();
  every(period, [this, &target] {
    if (random_.chance(0.3)) target.reset();
    choose_target(target);
    cluster_.ask(*target, store_read_question(cluster_, [this, &target](const Answer& answer) {
      if (const auto* refused = std::get_if<Refused>(&answer)) follow(target, *refused);
    }));
  });
}

void StoreClients::choose_target(std::optional<NodeId>& target) {
  if (!target || !cluster_.machine(*target).is_serving() || random_.chance(0.05))
    target = random_.pick(cluster_.ids());
}

void StoreClients::follow(std::optional<NodeId>& target, const Refused& refused) {
  const bool is_known = cluster_.machines().contains(refused.leader);
  if (refused.code == ErrorCode::not_leader && is_known) {
    target = refused.leader;
  } else if (client::verdict_on(refused.code) != client::Verdict::again) {
    target.reset();
  }
}

void StoreClients::check_liveness() {
  if (!cluster_.checkers().store().is_in_use()) return;
  is_stopped_ = false;
  add_caller(4.0);
  const Caller& fresh = callers_.back();
  if (!cluster_.run_until([&] { return fresh.numbering.last >= 1; }, rounds(30)))
    cluster_.fail("L-a: no new commands are carried out within 30 rounds" + cluster_.describe());
  stop();
}

// ---- callers

void StoreClients::act(Caller& caller) {
  choose_target(caller.target);
  if (caller.under_way && random_.chance(0.02)) {  // it gives up: nobody knows what became of the group
    caller.attempts->give_up();
    caller.under_way.reset();
  }
  if (caller.numbering.sender == 0) caller.numbering.sender = cluster_.next_tag();
  if (!caller.under_way) {
    caller.under_way = next_group(caller);
    caller.attempts.emplace(Attempts::Kind::commands, caller.numbering);
    caller.sent.reset();
  }
  const bool is_due = !caller.sent || cluster_.now() > *caller.sent + rounds(1.5);
  if (is_due || random_.chance(0.05)) send(caller, *caller.target);
  if (random_.chance(0.05)) send(caller, random_.pick(cluster_.ids()));  // the same at another one
  if (caller.sent && random_.chance(0.1)) caller.target.reset();
}

void StoreClients::send(Caller& caller, NodeId to) {
  caller.sent = cluster_.now();
  // A caller sends further copies without waiting for this one, so its group is in doubt from here on.
  caller.attempts->on_silence({});
  cluster_.ask(to, run_question(cluster_, *caller.under_way,
                                [this, &caller, group = caller.under_way->header](const Answer& answer) {
                                  hear(caller, group, answer);
                                }));
}

void StoreClients::hear(Caller& caller, const CommandGroup& group, const Answer& answer) {
  if (!caller.under_way || caller.under_way->header != group) return;
  auto next = Attempts::Next::done;
  if (const auto* refused = std::get_if<Refused>(&answer)) {
    caller.sent.reset();
    const bool is_full = refused->code == ErrorCode::store_full;
    caller.makes_room = caller.makes_room || is_full;
    next = is_full ? caller.attempts->give_up() : caller.attempts->on_error(refused->code, {});
    follow(caller.target, *refused);
  } else if (begins_with_known_outcome(std::get<RunDone>(answer).outcomes.span())) {
    caller.attempts->on_carried_out();
    caller.makes_room = false;
  } else {
    next = caller.attempts->on_error(ErrorCode::unknown_producer, {});
  }
  if (next != Attempts::Next::repeat) caller.under_way.reset();
}

// ---- commands

namespace {

constexpr std::string_view store_keys[] = {"a", "b", "b/1", "b/2", "c"};
constexpr std::string_view names[] = {"batch", "billing", "web"};
constexpr std::string_view logins[] = {"sso:ann", "sso:bob"};
constexpr std::string_view secrets[] = {"0a", "0b"};  // their marks

}  // namespace

GroupOfCommands StoreClients::next_group(const Caller& caller) {
  GroupOfCommands group;
  group.header = {.caller = CallerId{caller.numbering.sender}, .sequence = caller.numbering.last + 1};
  if (caller.makes_room) {
    command::Transaction removal;
    removal.operations.emplace_back(command::Delete{.keys = keys_with_prefix("")});
    command::write(group.commands, removal);
    group.header.count = 1;
    group.header.bytes = static_cast<std::uint32_t>(group.commands.size());
    return group;
  }
  if (random_.chance(0.01)) ++group.header.sequence;  // so that the store cannot know it
  group.header.count = static_cast<std::uint32_t>(1 + random_.below(3));
  for (std::uint32_t i = 0; i < group.header.count; ++i) group.commands += next_command(*caller.target);
  group.header.bytes = static_cast<std::uint32_t>(group.commands.size());
  return group;
}

// As a client that has read the key at that node: often right, sometimes stale, at times wrong.
std::optional<Revision> StoreClients::expectation(NodeId seen_at, std::string_view key) {
  if (random_.chance(0.5)) return std::nullopt;
  const Machine& machine = cluster_.machine(seen_at);
  if (!machine.is_running() || random_.chance(0.1)) return random_.below(20);
  const KeyRecord* present = machine.replica->store().keys().present(key);
  return present == nullptr ? 0 : present->modified;
}

std::string StoreClients::next_command(NodeId seen_at) {
  if (subject_ == Subject::places) {
    const Machine& machine = cluster_.machine(seen_at);
    return some_group_command(
        random_, machine.is_running() ? machine.replica->store().readers() : state::ConsumerGroups());
  }
  values_.clear();
  command::Command command;
  if (random_.chance(0.02)) {
    command = command::Compact{random_.below(revision_at(seen_at) + 2)};
  } else if (random_.chance(0.01)) {
    command = command::Revoke{.name = names[random_.below(std::size(names))],
                              .secrets = {secrets[random_.below(std::size(secrets))]},
                              .drops_others = random_.chance(0.2)};
  } else if (revokes_logins_ && random_.chance(0.05)) {
    command = next_login_revocation();
  } else if (cluster_.shape.life.seed % 5 == 1 && revokes_logins_ && random_.chance(0.02)) {
    command = command::SkipRevisions{random_.below(revision_at(seen_at) + 100)};
  } else {
    command = next_transaction(seen_at, 0);
  }
  std::string bytes;
  command::write(bytes, command);
  return bytes;
}

command::Revoke StoreClients::next_login_revocation() {
  return {.name = logins[random_.below(std::size(logins))],
          .secrets = {secrets[random_.below(std::size(secrets))]},
          .drops_others = random_.chance(0.2),
          .undoes = random_.chance(0.4)};
}

command::Transaction StoreClients::next_transaction(NodeId seen_at, std::size_t level) {
  command::Transaction transaction;
  transaction.with_records = random_.chance(0.3);
  const std::uint64_t count = random_.one_of<std::uint64_t>({1, 1, 2, 4});
  for (std::uint64_t i = 0; i < count; ++i) transaction.operations.push_back(next_operation(seen_at, level));
  if (!random_.chance(0.2)) return transaction;
  for (std::uint64_t i = random_.below(3); i > 0; --i) transaction.compares.push_back(next_compare(seen_at));
  for (std::uint64_t i = random_.below(3); i > 0; --i)
    transaction.otherwise.push_back(next_operation(seen_at, level));
  return transaction;
}

command::Operation StoreClients::next_operation(NodeId seen_at, std::size_t level) {
  const std::string_view key = store_keys[random_.below(std::size(store_keys))];
  const double kind = random_.real();
  if (kind < 0.55) return next_put(seen_at, key);
  if (kind < 0.8) {
    command::Delete removal;
    removal.keys = kind < 0.7 ? one_key(key) : keys_with_prefix(key);
    if (kind < 0.7) removal.expected = expectation(seen_at, key);
    removal.with_previous = random_.chance(0.2);
    return removal;
  }
  if (kind < 0.9) {
    KeyRange range = random_.chance(0.5) ? one_key(key) : keys_with_prefix(key);
    const bool must_exist = random_.chance(0.2);
    return command::Read{.keys = std::move(range), .must_exist = must_exist};
  }
  if (kind < 0.95 && level < 3)
    return command::Nested{
        std::make_shared<const command::Transaction>(next_transaction(seen_at, level + 1))};
  return command::Check{.key = key, .revision = expectation(seen_at, key).value_or(0)};
}

command::Put StoreClients::next_put(NodeId seen_at, std::string_view key) {
  const bool is_new = random_.chance(0.8);
  std::string& value = values_.emplace_back(is_new ? std::to_string(cluster_.next_tag()) : "the same");
  if (random_.chance(0.1)) value.resize(400, '.');
  command::Put put{.key = key, .value = value, .flags = random_.below(2)};
  put.expected = expectation(seen_at, key);
  put.lease = lease_at(seen_at);
  put.must_exist = random_.chance(0.05);
  put.keeps_value = random_.chance(0.05);
  if (put.keeps_value) put.value = {};
  put.always = random_.chance(0.2);
  put.with_previous = random_.chance(0.1);
  return put;
}

// Mostly true, as of a client that has read the key.
command::Compare StoreClients::next_compare(NodeId seen_at) {
  using Target = command::Compare::Target;
  using Relation = command::Compare::Relation;
  const std::string_view key = store_keys[random_.below(std::size(store_keys))];
  command::Compare compare;
  compare.keys = random_.chance(0.8) ? one_key(key) : keys_with_prefix(key);
  compare.target =
      random_.one_of({Target::version, Target::created, Target::modified, Target::value, Target::lease});
  compare.relation = random_.one_of(
      {Relation::equal, Relation::equal, Relation::greater, Relation::less, Relation::not_equal});
  const Machine& machine = cluster_.machine(seen_at);
  const KeyRecord* present = machine.is_running() ? machine.replica->store().keys().present(key) : nullptr;
  if (present == nullptr) return compare;
  if (compare.target == Target::value) compare.value = values_.emplace_back(present->value);
  if (compare.target == Target::version) compare.number = static_cast<std::int64_t>(present->version);
  if (compare.target == Target::created) compare.number = static_cast<std::int64_t>(present->created);
  if (compare.target == Target::modified) compare.number = static_cast<std::int64_t>(present->modified);
  if (compare.target == Target::lease) compare.number = static_cast<std::int64_t>(present->lease);
  return compare;
}

Revision StoreClients::revision_at(NodeId seen_at) const {
  const Machine& machine = cluster_.machine(seen_at);
  return machine.is_running() ? machine.replica->store().revision() : 1;
}

// One of the leases that the node knows, none, or one that is not there.
std::optional<LeaseId> StoreClients::lease_at(NodeId seen_at) {
  if (random_.chance(0.7)) return std::nullopt;
  const Machine& machine = cluster_.machine(seen_at);
  std::vector<LeaseId> leases = {no_lease};
  if (random_.chance(0.05)) leases = {lease_id_max};
  if (machine.is_running()) {
    machine.replica->store().sessions().visit_leases(
        [&](const Session& lease) { leases.push_back(lease.id.low); });
  }
  return random_.pick(leases);
}

}  // namespace bellwether::simulation
