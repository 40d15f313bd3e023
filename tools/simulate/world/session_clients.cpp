#include "world/session_clients.hpp"

#include <utility>
#include <variant>

#include "protocol/outcome.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

using replication::Answer;
using replication::Refused;
using replication::RenewDone;
using replication::Replica;
using replication::RequestId;
using replication::RunDone;

namespace {

constexpr std::uint32_t message_bytes_of_holder = 4 + sizeof(Tag);
constexpr double lives_with_sessions = 0.4;
constexpr double longest_ttl_rounds = 8;
constexpr double longest_delay_rounds = 4;

}  // namespace

bool is_done(const Answer& answer) {
  const auto* done = std::get_if<RunDone>(&answer);
  if (done == nullptr) return false;
  const auto outcomes = read_outcomes(done->outcomes.span(), done->count);
  return outcomes && outcomes->front().verdict == bellwether::Outcome::Verdict::done;
}

std::optional<bool> is_alive(const Answer& answer) {
  const auto* done = std::get_if<RenewDone>(&answer);
  return done == nullptr ? std::nullopt : std::optional<bool>(done->are_alive.front());
}

// ---- questions

// Nobody repeats these commands, so they need no caller.
Question SessionQuestions::run(const command::Command& command, Hear hear) {
  std::string bytes;
  command::write(bytes, command);
  const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
  Question question;
  question.what = "run a command about a session";
  question.ask = [group, body = Bytes::of(std::move(bytes))](Replica& replica, RequestId request) {
    replica.run(request, group, body);
  };
  question.hear = std::move(hear);
  return question;
}

Question SessionQuestions::acquire(const std::string& key, const SessionId& session, Hear hear) {
  const command::Acquire acquire{.key = key, .value = {}, .flags = cluster_.next_tag(), .session = session};
  Question question = run(command::Transaction{{acquire}}, std::move(hear));
  question.what = "acquire a key";
  return question;
}

Question SessionQuestions::attach(const std::string& key, const SessionId& lease, Hear hear) {
  const command::Put put{.key = key, .flags = cluster_.next_tag(), .lease = lease.low};
  Question question = run(command::Transaction{{put}}, std::move(hear));
  question.what = "attach a key to a lease";
  return question;
}

Question SessionQuestions::release(const std::string& key, const SessionId& session, Hear hear) {
  const command::Release release{.key = key, .value = {}, .flags = cluster_.next_tag(), .session = session};
  Question question = run(command::Transaction{{release}}, std::move(hear));
  question.what = "release a key";
  return question;
}

Question SessionQuestions::destroy(const SessionId& session, Hear hear) {
  checks_.on_destroyed(session);
  Question question = run(command::End{session}, std::move(hear));
  question.what = "end a session";
  return question;
}

Question SessionQuestions::renew(const SessionId& session, Hear hear) {
  Question question;
  question.what = "renew a session";
  question.has_to_be_answered = false;
  question.ask = [this, session](Replica& replica, RequestId request) {
    for (const auto& [id, machine] : cluster_.machines()) {
      if (machine.replica.get() == &replica) checks_.on_renewal(machine, request, session);
    }
    replica.renew(request, {session});
  };
  question.hear = std::move(hear);
  return question;
}

Question SessionQuestions::append(const HeldLock& lock, Hear hear) {
  const Tag tag = cluster_.next_tag();
  const Group group{.count = 1, .bytes = message_bytes_of_holder};
  Question question;
  question.what = "append with a lock";
  question.tag = tag;
  question.is_plain = true;
  question.ask = [this, lock, tag, group](Replica& replica, RequestId request) {
    checks_.on_fenced_append(request, tag, lock);
    replica.append(request, group, messages_with(tag, group.count), {.lock = lock});
  };
  question.hear = std::move(hear);
  return question;
}

// ---- clients

void SessionClients::watch() {
  cluster_.on_output = [this](const Machine& machine, const replication::Output& output) {
    checks_.after_step(machine, output, cluster_.now());
  };
}

void SessionClients::add_some() {
  if (!random_.chance(lives_with_sessions)) return;
  const std::uint64_t count = 2 + random_.below(4);
  for (std::uint64_t i = 0; i < count; ++i) add();
}

void SessionClients::add() {
  if (!cluster_.on_output) watch();
  Client& client = clients_.emplace_back();
  client.has_lease = random_.chance(0.4);
  client.rate = random_.between(client.has_lease ? 1 / 1.05 : 0.95, 1.05);
  cluster_.after(rounds(random_.real()), [this, &client] { live(client); });
}

void SessionClients::live(Client& client) {
  if (is_stopped_) return;
  if (cluster_.now() >= client.sleeps_until) act(client);
  cluster_.after(rounds(random_.between(0.1, 0.6)), [this, &client] { live(client); });
}

void SessionClients::act(Client& client) {
  if (!client.is_open) return open(client);
  if (random_.chance(0.01)) {  // it dies, and another one takes its place
    client.is_open = false;
    client.held.clear();
    return;
  }
  if (random_.chance(0.01)) {
    ask(client, questions_.destroy(client.session.id, [](const Answer&) {}));
    const bool goes_on = random_.chance(0.5);  // which may come behind the end, in the same entry
    if (goes_on && client.has_lease)
      ask(client, questions_.attach("lock/a", client.session.id, [](const Answer&) {}));
    if (goes_on && !client.has_lease)
      ask(client, questions_.acquire("lock/a", client.session.id, [](const Answer&) {}));
    client.is_open = false;
    client.held.clear();
    return;
  }
  if (random_.chance(0.02))
    client.sleeps_until = cluster_.now() + rounds(random_.between(0, 3 * longest_ttl_rounds));
  if (cluster_.now() >= client.renews_at) renew(client);
  client.has_lease ? use_lease(client) : use_locks(client);
}

void SessionClients::open(Client& client) {
  if (client.asked_to_open > 0 && cluster_.now() < client.asked_to_open + rounds(2)) return;
  client.asked_to_open = cluster_.now();
  Session session;
  session.id = {random_.next(), random_.next()};
  session.ttl_ms = rounds(random_.one_of({0.0, 2.0, 2.0, 3.0, 3.0, 5.0, longest_ttl_rounds}));
  session.lock_delay_ms = rounds(random_.one_of({0.0, 1.0, 2.0, longest_delay_rounds}));
  session.deletes_keys = random_.chance(0.3);
  if (client.has_lease) {
    session = {.id = session_of(1 + random_.below(lease_id_max)),
               .ttl_ms = rounds(random_.one_of({2.0, 3.0, 5.0, longest_ttl_rounds}))};
  }
  client.session = session;
  const Ticks sent = cluster_.now();
  ask(client, questions_.open(session, heard_by(client, [this, &client, sent](const Answer& answer) {
                                if (!is_done(answer)) return;
                                client.is_open = true;
                                client.asked_to_open = 0;
                                rely(client, sent);
                              })));
}

// Twice in each TTL or more often; soon again if nobody answers.
void SessionClients::renew(Client& client) {
  const Ticks sent = cluster_.now();
  const double ttl = static_cast<double>(client.session.ttl_ms) / client.rate;
  client.renews_at = sent + static_cast<Ticks>(ttl * random_.between(0.1, 0.5));
  ask(client,
      questions_.renew(client.session.id, heard_by(client, [this, &client, sent](const Answer& answer) {
                         const auto alive = is_alive(answer);
                         if (!alive) return;
                         if (*alive) return rely(client, sent);
                         client.is_open = false;
                         client.held.clear();
                       })));
}

void SessionClients::rely(const Client& client, Ticks sent) {
  if (client.session.ttl_ms == 0) return;
  const double ttl = static_cast<double>(client.session.ttl_ms) / client.rate;
  checks_.on_alive(client.session.id, sent + static_cast<Ticks>(ttl));
}

// Some keys are those that others lock, and some get another lease before this one ends.
void SessionClients::use_lease(Client& client) {
  if (random_.chance(0.5)) return;
  const std::string key = random_.one_of<std::string>({"lease/a", "lease/b", "lease/c", "lock/b"});
  ask(client, questions_.attach(key, client.session.id, [](const Answer&) {}));
}

void SessionClients::use_locks(Client& client) {
  const std::string key = random_.one_of<std::string>({"lock/a", "lock/b"});
  if (!client.held.contains(key)) {
    if (random_.chance(0.7))
      ask(client,
          questions_.acquire(key, client.session.id, heard_by(client, [&client, key](const Answer& answer) {
                               if (is_done(answer)) client.held.insert(key);
                             })));
    return;
  }
  if (random_.chance(0.2)) {
    client.held.erase(key);
    return ask(client, questions_.release(key, client.session.id, [](const Answer&) {}));
  }
  for (std::uint64_t count = random_.below(4); count > 0; --count) {
    ask(client,
        questions_.append({key, client.session.id}, heard_by(client, [&client, key](const Answer& answer) {
                            const auto* refused = std::get_if<Refused>(&answer);
                            if (refused != nullptr && refused->code == ErrorCode::lock_lost)
                              client.held.erase(key);
                          })));
  }
}

// What is answered to a session that its client has given up meanwhile concerns nobody.
SessionQuestions::Hear SessionClients::heard_by(Client& client, std::function<void(const Answer&)> act) {
  return [&client, session = client.session.id, act = std::move(act)](const Answer& answer) {
    const auto* refused = std::get_if<Refused>(&answer);
    if (refused != nullptr) client.target.reset();
    if (refused != nullptr && refused->code == ErrorCode::not_leader) client.target = refused->leader;
    if (client.session.id == session) act(answer);
  };
}

void SessionClients::ask(Client& client, Question question) {
  if (!client.target || !cluster_.machines().contains(*client.target) || random_.chance(0.05)) {
    client.target.reset();
    const Machine* leader = cluster_.settled_leader();
    std::vector<NodeId> all = cluster_.ids();
    client.target = leader != nullptr && random_.chance(0.7) ? leader->id : random_.pick(all);
  }
  cluster_.ask(*client.target, std::move(question));
}

// A change of the leader starts all deadlines anew, and there may be one when the faults have just ended.
void SessionClients::check_ends() {
  if (!cluster_.on_output) return;
  const double time = longest_ttl_rounds * 1.25 + longest_delay_rounds + 8;
  std::size_t leaders = 0;
  do {
    leaders = cluster_.established().size();
    if (cluster_.run_until([this] { return !checks_.has_deadlines(); }, rounds(time))) return;
  } while (cluster_.established().size() > leaders);
  cluster_.fail("ends in time: a session or a lock delay outlives its time" + cluster_.describe());
}

}  // namespace bellwether::simulation
