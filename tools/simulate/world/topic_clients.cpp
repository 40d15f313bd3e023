#include "world/topic_clients.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "checks/failing.hpp"
#include "client/verdict.hpp"

namespace bellwether::simulation {

using replication::Answer;
using replication::Refused;
using replication::Replica;
using replication::RequestId;

Question append_to_question(Cluster& cluster, const Destination& to, Group group, Tag tag, Hear hear) {
  const Bytes messages = messages_with(tag, group.count);
  group.bytes = static_cast<std::uint32_t>(messages.size());
  Question question;
  question.what = "append to a log";
  question.tag = tag;
  question.append = {.producer = group.producer,
                     .sequence = group.sequence,
                     .stored = cluster.history().last_sequence(group.producer)};
  question.is_plain = group.producer == no_producer && group.key == no_key && group.number.producer == 0;
  question.ask = [to, group, messages](Replica& replica, RequestId request) {
    replica.append(request, group, messages, {.to = &to, .may_make_topic = group.number.producer == 0});
  };
  const auto partition = cluster.history().logs().part_of(to.log, to.part.value_or(0));
  const bool was_next = partition && cluster.history().logs().is_next(group.number, *partition);
  question.check = [&cluster, partition, was_next](const Machine& machine, const Answer& answer) {
    const auto* refused = std::get_if<Refused>(&answer);
    if (refused == nullptr || !partition || !cluster.history().logs().has(*partition)) return;
    if (refused->code == ErrorCode::no_log) fail(machine, "KA11: says that a log is not there, which is");
    if (refused->code == ErrorCode::sequence_gap && was_next)
      fail(machine, "KA6: finds a gap before the next batch of a producer");
  };
  question.hear = std::move(hear);
  return question;
}

Question change_topic_question(Cluster& cluster, const ChangeTopicRequest& change, Hear hear) {
  Question question;
  question.what = "change a log";
  question.ask = [change](Replica& replica, RequestId request) { replica.change_log(request, change); };
  const std::uint64_t removals = cluster.history().logs().removals_of(change.log);
  question.check = [&cluster, change, removals](const Machine& machine, const Answer& answer) {
    const TopicModel& topics = cluster.history().logs();
    const TopicId id = topics.id_of(change.log);
    const auto* refused = std::get_if<Refused>(&answer);
    if (change.action == ChangeTopicRequest::Action::remove) {
      if (refused == nullptr && id == change.id)
        fail(machine, "LG5: says that a log is removed, which is not");
    } else if (refused == nullptr || refused->code == ErrorCode::log_exists) {
      if (id == no_log_id && topics.removals_of(change.log) == removals)
        fail(machine, "LG5: says that a log is there, which is not");
    } else if (refused->code == ErrorCode::no_log && id == change.id && change.firsts.size() <= 1) {
      fail(machine, "KA11: says that a log is not there, which is");
    }
  };
  question.hear = std::move(hear);
  return question;
}

void TopicClients::add_some() {
  if (!random_.chance(0.33)) return;
  const double period = random_.one_of({2.0, 6.0, 20.0});
  for (std::uint64_t i = 1 + random_.below(2); i > 0; --i) {
    Writer& writer = writers_.emplace_back(Writer{.to = {.log = some_topic()}});
    every(period, [this, &writer] { write_groups(writer); });
  }
  for (std::uint64_t i = 1 + random_.below(2); i > 0; --i) {
    Writer& writer = writers_.emplace_back(Writer{.to = {.log = some_topic()}});
    writer.to.part = writer.to.is_messages() ? 0 : static_cast<std::uint32_t>(random_.below(2));
    writer.next.producer = cluster_.next_tag();
    writer.next.first = random_.one_of<std::uint32_t>({0, state::batch_numbers_end - 9});
    every(period, [this, &writer] { write_batches(writer); });
  }
  every(random_.one_of({5.0, 30.0}), [this] { operate(); });
}

void TopicClients::check_liveness() {
  if (cluster_.history().logs().id_of("a") == no_log_id) return;
  const Tag tag = cluster_.next_tag();
  is_stopped_ = false;
  const auto append = [this, tag] {
    const Group group{.count = 1, .key = {tag, tag}};
    ask(append_to_question(cluster_, {.log = "calm"}, group, tag, [this](const Answer& answer) {
      follow(answer);
      is_served_ = is_served_ || std::holds_alternative<replication::AppendDone>(answer);
    }));
  };
  every(4.0, append);
  if (!cluster_.run_until([this] { return is_served_; }, rounds(30)))
    cluster_.fail("L-a: a new log takes no message within 30 rounds" + cluster_.describe());
  stop();
}

void TopicClients::every(double period, const std::function<void()>& action) {
  cluster_.after(units(random_.waiting(period)), [this, period, action] {
    if (is_stopped_) return;
    action();
    every(period, action);
  });
}

std::string TopicClients::some_topic() { return random_.one_of<const char*>({"a", "a", "b", "messages"}); }

// An older release knows none of these requests.
void TopicClients::ask(Question question) {
  if (!target_ || !cluster_.machine(*target_).is_serving() || random_.chance(0.05))
    target_ = random_.pick(cluster_.ids());
  cluster_.ask(*target_, std::move(question));
}

void TopicClients::follow(const Answer& answer) {
  const auto* refused = std::get_if<Refused>(&answer);
  if (refused == nullptr) return;
  if (refused->code == ErrorCode::not_leader && cluster_.machines().contains(refused->leader)) {
    target_ = refused->leader;
  } else if (client::verdict_on(refused->code) == client::Verdict::elsewhere) {
    target_.reset();
  }
}

// This producer has more batches under way than the cluster remembers, and sends them in any order.
void TopicClients::write_batches(Writer& writer) {
  if (writer.under_way.size() < state::batches_remembered + 2 && random_.chance(0.7)) {
    const auto count = static_cast<std::uint32_t>(1 + random_.below(3));
    writer.under_way.push_back(
        {{.count = count, .is_record_batch = true, .number = writer.next}, cluster_.next_tag()});
    writer.next.first = (writer.next.first + count) % state::batch_numbers_end;
  }
  for (const Sent& sent : writer.under_way) {
    if (!random_.chance(0.6)) continue;
    ask(append_to_question(
        cluster_, writer.to, sent.group, sent.tag,
        [this, &writer, tag = sent.tag](const Answer& answer) { hear(writer, tag, answer); }));
  }
}

void TopicClients::write_groups(Writer& writer) {
  if (writer.under_way.empty()) {
    Sent sent{{.count = static_cast<std::uint32_t>(1 + random_.below(3))}, cluster_.next_tag()};
    const double kind = random_.real();
    if (kind < 0.3) {
      sent.group.key = {sent.tag, sent.tag};
    } else if (kind < 0.8 && writer.producer != no_producer) {
      sent.group.producer = writer.producer;
      sent.group.sequence = ++writer.last;
    } else if (kind < 0.8) {
      Question registration;
      registration.what = "register";
      registration.ask = [](Replica& replica, RequestId request) { replica.register_producer(request); };
      registration.hear = [this, &writer](const Answer& answer) {
        follow(answer);
        const auto* done = std::get_if<replication::RegisterDone>(&answer);
        if (done != nullptr && writer.producer == no_producer) writer.producer = done->producer;
      };
      return ask(std::move(registration));
    }
    writer.under_way.push_back(sent);
  }
  const Sent sent = writer.under_way.front();
  if (sent.group.producer == no_producer && sent.group.key == no_key) writer.under_way.clear();
  ask(append_to_question(
      cluster_, writer.to, sent.group, sent.tag,
      [this, &writer, tag = sent.tag](const Answer& answer) { hear(writer, tag, answer); }));
}

void TopicClients::hear(Writer& writer, Tag tag, const Answer& answer) {
  follow(answer);
  const auto sent = std::ranges::find(writer.under_way, tag, &Sent::tag);
  if (sent == writer.under_way.end()) return;
  const auto* refused = std::get_if<Refused>(&answer);
  if (refused == nullptr) {
    writer.under_way.erase(sent);
    return;
  }
  const bool is_lost =
      refused->code == ErrorCode::sequence_gap || refused->code == ErrorCode::unknown_producer;
  if (!is_lost || sent != writer.under_way.begin() || !random_.chance(0.3)) return;
  // The writer gives up what is under way, and begins anew: a Kafka producer with its next epoch (KIP-360).
  writer.under_way.clear();
  writer.producer = no_producer;
  writer.last = 0;
  writer.next.first = 0;
  ++writer.next.epoch;
}

void TopicClients::operate() {
  using enum ChangeTopicRequest::Action;
  ChangeTopicRequest change{.action = random_.one_of({ensure, make, set, set, set, trim, trim, remove})};
  change.log = some_topic();
  if (change.action == trim || change.action == remove)
    change.id = cluster_.history().logs().id_of(change.log);
  if (change.action == make || change.action == set)
    change.parts = static_cast<std::uint32_t>(1 + random_.below(3));
  if (change.action == set) change.config_edits = *change.parts == 1 ? "segment.ms\n" : "segment.ms=5\n";
  for (std::uint64_t i = change.action == trim ? random_.below(3) : 0; i > 0; --i)
    change.firsts.push_back(random_.below(100));
  ask(change_topic_question(cluster_, change, [this](const Answer& answer) { follow(answer); }));
}

}  // namespace bellwether::simulation
