#include "agent/local_store.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "api/catalog/edit.hpp"
#include "api/catalog/registry.hpp"
#include "api/consul/registration.hpp"
#include "api/consul/service_json.hpp"
#include "protocol/error_answer.hpp"

namespace bellwether::agent {
namespace {

// No program can report while the agent is down, so a restart leaves each check this much time, or its whole TTL. The
// renewals of checks with a longer TTL are saved.
constexpr std::uint64_t restart_grace_ms = 30'000;
constexpr std::uint64_t save_retried_after_ms = 5'000;
// The rest of catalog::host_bytes_max is left for the outputs of checks.
constexpr std::size_t definitions_bytes_max = catalog::host_bytes_max / 2;

// A member's leader adds a quarter to each TTL, too (SE6).
std::uint64_t lifetime_ms_of(const Session& session) { return session.ttl_ms + session.ttl_ms / 4; }

std::string bytes_of(const command::Command& command) {
  std::string bytes;
  command::write(bytes, command);
  return bytes;
}

Outcome run_on(state::Store& store, const std::string& bytes) {
  const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
  state::Store::Outcomes outcomes;
  store.run(1, Commands{{group}}, std::as_bytes(std::span(bytes)), &outcomes);
  return std::move(outcomes.front().front());
}

bool changes_definition(const state::Store& before, const state::Store& after) {
  bool does = false;
  after.history().visit_after(before.revision(), [&](const state::Event& event) {
    does = catalog::is_key_of_definition(event.after->key);
    return !does;
  });
  return does;
}

std::map<std::string, std::uint64_t> deadlines_by_check(
    const std::vector<catalog::Instance>& instances, const std::map<SessionId, std::uint64_t>& by_session) {
  std::map<std::string, std::uint64_t> deadlines_ms;
  for (const catalog::Instance& instance : instances) {
    for (std::size_t i = 0; i < instance.states.size(); ++i) {
      const auto found = by_session.find(instance.states[i].session);
      if (found != by_session.end()) deadlines_ms[instance.service.checks[i].id] = found->second;
    }
  }
  return deadlines_ms;
}

}  // namespace

std::vector<catalog::Instance> instances_in(const state::Store& store) {
  std::vector<catalog::Instance> instances;
  KeyRange all = catalog::range_of_all();
  catalog::take_instances(store, all, [&](catalog::Instance& instance) {
    instances.push_back(std::move(instance));
    return true;
  });
  return instances;
}

std::optional<ErrorAnswer> refuse_as_member(std::vector<catalog::Instance> instances) {
  for (catalog::Instance& instance : instances) {
    for (catalog::CheckState& state : instance.states) state.finding.output.clear();
  }
  const std::string body = consul::host_json("any", instances);
  if (body.size() > definitions_bytes_max) {
    return refusal(
        ErrorCode::too_large,
        "the services of this host would have more than " + std::to_string(definitions_bytes_max) + " bytes",
        "deregister some, or shorten their tags and metadata");
  }
  const auto read = consul::read_host(body);
  const auto* complaint = std::get_if<http::Response>(&read);
  if (complaint == nullptr) return std::nullopt;
  return refusal(ErrorCode::refused, complaint->body.substr(0, complaint->body.find_last_not_of('\n') + 1));
}

LocalStore::LocalStore(Surroundings surroundings, SavedState saved)
    : surroundings_(std::move(surroundings)),
      notes_(std::move(saved.notes)),
      saved_notes_(notes_),
      boot_id_(std::move(saved.boot_id)) {
  for (catalog::Instance& instance : saved.instances) restore(std::move(instance), saved.deadlines_ms);
}

void LocalStore::restore(catalog::Instance instance,
                         const std::map<std::string, std::uint64_t>& deadlines_ms) {
  for (std::size_t i = 0; i < instance.states.size(); ++i) {
    const catalog::Check& check = instance.service.checks[i];
    const auto saved = deadlines_ms.find(check.id);
    if (check.kind != catalog::Check::Kind::ttl || saved == deadlines_ms.end()) continue;
    const Session session = catalog::session_of_check(check.every_ms, catalog::own_host_id);
    run_on(store_, bytes_of(command::Open{session}));
    instance.states[i].session = session.id;
    deadlines_ms_[session.id] =
        std::max(saved->second, surroundings_.now_ms() + std::min(lifetime_ms_of(session), restart_grace_ms));
  }
  const catalog::Edit edit({{}, {std::move(instance)}}, store_);
  run_on(store_, bytes_of(edit.transaction()));
}

void LocalStore::set_notes(Notes notes) {
  if (notes == notes_) return;
  notes_ = std::move(notes);
  is_dirty_ = true;
  pump();
}

Revision LocalStore::version() const { return store_.index_of(catalog::range_of_all()); }

void LocalStore::tick() {
  const std::uint64_t now_ms = surroundings_.now_ms();
  std::erase_if(deadlines_ms_, [&](const auto& session) {
    if (session.second > now_ms) return false;
    queue_.push_back({bytes_of(command::End{session.first}), [](const auto&) {}});
    return true;
  });
  // A commit would replace the compacted store with its own copy.
  if (!is_committing_ && store_.compacted() < store_.revision())
    run_on(store_, bytes_of(command::Compact{store_.revision()}));
  std::erase_if(watches_, [](const auto& watch) { return watch.expired(); });
  pump();
}

void LocalStore::run(const command::Command& command, OnOutcome done, const TraceParent& /*trace*/) {
  queue_.push_back({bytes_of(command), std::move(done)});
  pump();
}

void LocalStore::renew(const SessionId& session, OnRenewed done) {
  const Session* known = store_.sessions().find(session);
  const auto deadline = deadlines_ms_.find(session);
  if (known == nullptr || deadline == deadlines_ms_.end()) return done(false);
  deadline->second = surroundings_.now_ms() + lifetime_ms_of(*known);
  is_dirty_ = is_dirty_ || known->ttl_ms > restart_grace_ms;
  done(true);
}

void LocalStore::ask_time_left(const SessionId& session, OnTimeLeft done) {
  const auto deadline = deadlines_ms_.find(session);
  std::optional<std::uint64_t> left_ms;
  if (deadline != deadlines_ms_.end())
    left_ms = deadline->second - std::min(deadline->second, surroundings_.now_ms());
  done(left_ms);
}

// A host has few watches, so each change wakes all of them.
Subscription LocalStore::watch(KeyRange /*range*/, std::function<void()> changed) {
  auto kept = std::make_shared<std::function<void()>>(std::move(changed));
  watches_.emplace_back(kept);
  return kept;
}

// Callbacks run further commands, which only join the queue.
void LocalStore::pump() {
  if (std::exchange(is_pumping_, true)) return;
  while (!queue_.empty() && !is_committing_) {
    state::Store next = store_;
    const Outcome outcome = run_on(next, queue_.front().bytes);
    if (!changes_definition(store_, next)) {
      finish(next, outcome);
    } else if (is_writing_) {
      break;
    } else {
      commit(next, outcome);
    }
  }
  if (is_dirty_ && !is_writing_ && surroundings_.now_ms() >= next_save_ms_) save();
  is_pumping_ = false;
}

void LocalStore::commit(const state::Store& next, const Outcome& outcome) {
  is_committing_ = true;
  write(next, true, [this, next, outcome](const Written& written) {
    if (written) {
      finish(next, outcome);
    } else {
      refuse(next, written.error());
    }
    is_committing_ = false;
  });
}

void LocalStore::finish(const state::Store& next, const Outcome& outcome) {
  const Queued first = std::move(queue_.front());
  queue_.pop_front();
  const Revision former_version = version();
  store_ = next;
  const command::Command command = command::read(std::as_bytes(std::span(first.bytes)), 1).value().front();
  if (const auto* open = std::get_if<command::Open>(&command))
    deadlines_ms_[open->session.id] = surroundings_.now_ms() + lifetime_ms_of(open->session);
  if (const auto* end = std::get_if<command::End>(&command)) deadlines_ms_.erase(end->session);
  if (version() != former_version) {
    is_dirty_ = is_dirty_ || !is_committing_;
    for (const auto& watch : std::vector(watches_)) {
      if (const auto changed = watch.lock()) (*changed)();
    }
  }
  first.done(outcome);
}

// The sessions that were opened for the refused checks would otherwise stay for their TTL, which may be a year.
void LocalStore::refuse(const state::Store& next, const ErrorAnswer& why) {
  const Queued first = std::move(queue_.front());
  queue_.pop_front();
  next.history().visit_after(store_.revision(), [&](const state::Event& event) {
    const auto deadline = deadlines_ms_.find(event.after->holder);
    bool is_in_use = false;
    store_.sessions().visit_held(event.after->holder, [&](const std::string& /*key*/) { is_in_use = true; });
    if (deadline != deadlines_ms_.end() && !is_in_use) deadline->second = 0;
    return true;
  });
  // A write that has failed late may have replaced the file.
  is_dirty_ = true;
  first.done(std::unexpected(why));
}

void LocalStore::save() {
  write(store_, false, [this](const Written& written) {
    if (!written && !has_failed_) surroundings_.warn(written.error().message + ". " + written.error().hint);
    has_failed_ = !written;
    is_dirty_ = is_dirty_ || has_failed_;
    next_save_ms_ = has_failed_ ? surroundings_.now_ms() + save_retried_after_ms : 0;
  });
}

void LocalStore::write(const state::Store& store, bool checks, std::function<void(const Written&)> done) {
  is_writing_ = true;
  is_dirty_ = false;
  auto work = [&folder = surroundings_.folder, store, checks, notes = notes_, boot_id = boot_id_,
               deadlines_ms = deadlines_ms_]() -> Written {
    SavedState state{notes, boot_id, instances_in(store), {}};
    if (auto why = checks ? refuse_as_member(state.instances) : std::nullopt)
      return std::unexpected(*std::move(why));
    state.deadlines_ms = deadlines_by_check(state.instances, deadlines_ms);
    const Result<void> written = storage::replace_text(folder, state_file_name, encode_state(state));
    if (written) return {};
    return std::unexpected(refusal(ErrorCode::disk_full,
                                   "the agent cannot save its services: " + written.error().what,
                                   "Until its disk takes the file, checks go on but registrations fail"));
  };
  surroundings_.disk.put_aside(std::move(work),
                               [this, notes = notes_, done = std::move(done)](const Written& written) {
                                 if (written) {
                                   saved_notes_ = notes;
                                   std::exchange(next_save_, {}).set();
                                 }
                                 done(written);
                                 is_writing_ = false;
                                 pump();
                               });
}

}  // namespace bellwether::agent
