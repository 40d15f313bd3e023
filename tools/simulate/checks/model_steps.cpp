#include "checks/model_steps.hpp"

#include <algorithm>
#include <bit>

namespace bellwether::simulation {

using replication::Role;

namespace {

// follow.pml has the same number as SPAN.
constexpr std::uint64_t entries_per_ballot = 10'000;

std::uint64_t voter_bits(const state::Members& members) {
  std::uint64_t bits = 0;
  for (const NodeId voter : members.voters()) bits |= std::uint64_t{1} << number(voter);
  return bits;
}

}  // namespace

replication::LogEnd ModelSteps::entry_at(LogEnd log, Index index) const {
  while (log.index > index) log = entries_.at(log).previous;
  return log;
}

std::uint64_t ModelSteps::remember(LogEnd previous, const Entry& entry) {
  const state::Members& before = entries_[previous].members;
  KnownEntry& known = entries_[{entry.ballot, previous.index + 1}] = {previous, before};
  known.members.apply(previous.index + 1, entry.content);
  return voter_bits(known.members) ^ voter_bits(before);
}

ModelSteps::Step* ModelSteps::add(const Node& node, std::string_view name, Argument first, Argument second) {
  return &steps_.emplace_back(Step{name, node.id, first, second, node.state});
}

// ---- records

// The model syncs each record at once, unless a later restart shows that the record was lost.
void ModelSteps::write(Node& node, RecordNumber record, std::string_view name, Argument argument) {
  for (Step* step : {add(node, name, argument), add(node, "Sync")}) {
    step->record = record;
    node.recent.push_back(step);
  }
}

void ModelSteps::on_durable(NodeId id, RecordNumber upto) {
  auto& recent = nodes_.at(id).recent;
  while (recent.size() > 1 && (*std::next(recent.begin()))->record <= upto) recent.pop_front();
}

void ModelSteps::copy_from_peer(Node& node, RecordNumber record) {
  if (node.state.promised.id == node.id) return write(node, record, "Adopt", number(node.last_sender));
  write(node, record, "Accept", node.state.promised);
}

void ModelSteps::on_entry(Node& node, RecordNumber record, const Entry& entry) {
  const LogEnd previous = std::exchange(node.state.log, {entry.ballot, node.state.log.index + 1});
  if (entry.ballot != node.state.promised || entry.ballot.id != node.id) return copy_from_peer(node, record);
  const std::uint64_t changed = remember(previous, entry);
  if (std::exchange(node.role, Role::leader) != Role::leader) return write(node, record, "Lead");
  if (changed == 0) return write(node, record, "Append");
  // An output does not tell whether a read was confirmed before or after the change, so this read is not followed.
  node.read.reset();
  write(node, record, "ChangeVote", static_cast<std::uint64_t>(std::countr_zero(changed)));
}

void ModelSteps::on_record(Node& node, RecordNumber record, const replication::Record& content) {
  State& state = node.state;
  if (const auto* promise = std::get_if<replication::PromiseRecord>(&content)) {
    state.promised = promise->ballot;
    node.role = promise->ballot.id == node.id ? Role::candidate : Role::follower;
    node.promisers.clear();
    node.read.reset();
    write(node, record, node.role == Role::candidate ? "Stand" : "Hear", state.promised);
  } else if (const auto* append = std::get_if<replication::AppendRecord>(&content)) {
    for (const EntryPtr& entry : append->entries) on_entry(node, record, *entry);
  } else if (const auto* truncate = std::get_if<replication::TruncateRecord>(&content)) {
    state.log = entry_at(state.log, truncate->from - 1);
    copy_from_peer(node, record);
  } else if (const auto* hint = std::get_if<replication::DecidedRecord>(&content);
             hint != nullptr && hint->decided > state.decided) {
    state.decided = hint->decided;
    write(node, record, node.role == Role::leader ? "Decide" : "Learn", state.decided);
  } else if (const auto* install = std::get_if<replication::InstallRecord>(&content)) {
    node.before_install = add(node, {}, state.promised);
    state.log = {install->base->ballot, install->base->index};
    state.decided = state.log.index;
    write(node, record, "Install", state.decided);
  }
}

// ---- messages

void ModelSteps::on_output(NodeId id, const replication::Output& output) {
  Node& node = nodes_.at(id);
  for (const auto& [record, content] : output.records)
    node.doubt ? on_record_in_doubt(node, content) : on_record(node, record, content);
  if (node.read && !node.read->has_begun &&
      entry_at(node.state.log, node.state.decided).ballot == node.state.promised) {
    node.read->has_begun = true;
    add(node, "BeginRead");
  }
  for (const auto& outgoing : output.messages) {
    Node& receiver = nodes_[outgoing.to];
    follow_election(node, receiver, outgoing.message);
    follow_read(node, receiver, outgoing.message);
    follow_doubt(node, receiver, outgoing.message);
  }
}

void ModelSteps::on_received(NodeId id, NodeId from, const Message& message) {
  Node& node = nodes_.at(id);
  node.last_sender = from;
  if (const auto* request = std::get_if<ReadIndexRequest>(&message)) {
    const ReadId read{from, request->request};
    if (node.known_reads.insert(read).second && node.role == Role::leader && !node.read)
      node.read = Read{read};
  }
  const auto* reply = std::get_if<HeartbeatReply>(&message);
  if (reply == nullptr || !reply->memory || !node.doubt) return;
  for (const auto& [sent, step] : node.doubt->replies) {
    const bool is_same = step->node == from && sent.round == reply->round && sent.leader == reply->leader &&
                         step->second == Argument(LogEnd{reply->memory->last_ballot, reply->memory->last}) &&
                         sent.memory->voters == reply->memory->voters;
    if (is_same) step->name = "Reply";
  }
}

void ModelSteps::follow_election(Node& sender, Node& receiver, const Message& message) {
  if (receiver.role != Role::candidate || receiver.state.promised != sender.state.promised) return;
  if (const auto* promise = std::get_if<Promise>(&message)) {
    const LogEnd end{promise->last_ballot, promise->last};
    const bool is_overtaken = end != sender.state.log && sender.before_install != nullptr;
    Step* step = is_overtaken ? sender.before_install : add(sender, {});
    *step = {"Promise", sender.id, promise->ballot, {}, {promise->ballot, end}};
    receiver.promisers.insert(sender.id);
  } else if (std::holds_alternative<Suffix>(message) && receiver.promisers.contains(sender.id)) {
    add(sender, "AnswerPull");
  }
}

void ModelSteps::follow_read(Node& sender, Node& receiver, const Message& message) {
  const auto* accepted = std::get_if<Accepted>(&message);
  if (accepted != nullptr && receiver.read && receiver.read->has_begun &&
      accepted->ballot == receiver.state.promised)
    add(sender, "Echo", accepted->ballot);
  const auto* reply = std::get_if<ReadIndexReply>(&message);
  if (reply == nullptr || !sender.read || sender.read->id != ReadId(receiver.id, reply->request)) return;
  add(sender, "ConfirmRead");
  sender.read.reset();
}

// ---- old copies

// A restart in doubt begins the polls anew, and may find yet another copy. The model sees only the last such start.
void ModelSteps::begin_doubt(Node& node, const State& found) {
  node.state = found;
  if (!node.doubt) node.doubt = Doubt{add(node, "Restore")};
  for (Step* step : node.doubt->steps) step->name = {};
  *node.doubt->restore = {"Restore", node.id, found.log, entry_at(found.log, found.decided), found};
  node.doubt = Doubt{node.doubt->restore};
}

void ModelSteps::follow_doubt(Node& sender, Node& receiver, const Message& message) {
  const auto* request = std::get_if<HeartbeatRequest>(&message);
  if (request != nullptr && sender.doubt && request->round != sender.doubt->question) {
    if (sender.doubt->question) sender.doubt->steps.push_back(add(sender, "EndPoll", sender.state.promised));
    sender.doubt->question = request->round;
    sender.doubt->replies.clear();
  }
  const auto* reply = std::get_if<HeartbeatReply>(&message);
  if (reply == nullptr || !reply->memory || !receiver.doubt || reply->round != receiver.doubt->question)
    return;
  Step* step = add(sender, {}, number(receiver.id), LogEnd{reply->memory->last_ballot, reply->memory->last});
  receiver.doubt->steps.push_back(step);
  receiver.doubt->replies.emplace_back(*reply, step);
}

void ModelSteps::on_record_in_doubt(Node& node, const replication::Record& content) {
  if (const auto* promise = std::get_if<replication::PromiseRecord>(&content))
    node.state.promised = promise->ballot;
  if (!std::holds_alternative<replication::LostRecord>(content)) return;
  node.doubt.reset();
  add(node, "EndPoll", node.state.promised);
  node.recent = {add(node, "Sync")};
}

// ---- starts

void ModelSteps::on_initial_log(const std::vector<EntryPtr>& log) {
  LogEnd end;
  std::uint64_t voters = 0;
  for (const EntryPtr& entry : log) {
    voters ^= remember(end, *entry);
    end = {entry->ballot, end.index + 1};
    add({}, "FirstEntry", end.index, voters);
  }
}

void ModelSteps::on_start(NodeId id, const replication::StableState& stable) {
  Node& node = nodes_[id];
  node.id = id;
  node.role = Role::follower;
  node.read.reset();
  const State found{stable.promised(), {stable.ballots().last_ballot(), stable.last()}, stable.decided()};
  if (stable.lost() == replication::beyond_every_log) return begin_doubt(node, found);
  if (!node.recent.empty()) {
    on_restart(node, found, stable.lost());
  } else if (found.log.index > 0) {
    node.state = found;
    add(node, "FirstMember");
  }
  node.recent = {add(node, "Sync")};
}

void ModelSteps::on_restart(Node& node, const State& found, const LogEnd& lost) {
  const auto is_found = [&](const Step* step) {
    return step->after.promised == found.promised && step->after.log == found.log &&
           step->after.decided <= found.decided;
  };
  const bool is_damaged = std::ranges::none_of(node.recent, is_found);
  const auto was_durable = [&](const Step* step) {
    if (!is_damaged) return is_found(step);
    return step->after.promised == found.promised && step->after.log <= std::max(lost, found.log);
  };
  for (; node.recent.size() > 1 && !was_durable(node.recent.back()); node.recent.pop_back()) {
    std::string_view& name = node.recent.back()->name;
    if (name == "Sync") name = {};
    // Nobody has heard of a ballot that never became durable (R4).
    if (name == "Stand") name = "Hear";
  }
  node.state = found;
  add(node, is_damaged ? "Damage" : "Crash", found.log, entry_at(found.log, found.decided));
  // A checkpoint can know more as decided than the log's records do.
  if (!is_damaged && found.decided > node.recent.back()->after.decided) add(node, "Learn", found.decided);
}

std::string ModelSteps::text() const {
  std::map<Ballot, std::uint64_t> ranks;
  for (const Step& step : steps_) ranks[step.after.promised] = 0;
  for (std::uint64_t next = 0; auto& [ballot, rank] : ranks) rank = next++;
  const auto value_of = [&](const Argument& argument) {
    if (const auto* end = std::get_if<LogEnd>(&argument))
      return ranks.at(end->ballot) * entries_per_ballot + end->index;
    const auto* ballot = std::get_if<Ballot>(&argument);
    return ballot != nullptr ? ranks.at(*ballot) : std::get<std::uint64_t>(argument);
  };
  std::string lines;
  for (const Step& step : steps_) {
    if (step.name.empty()) continue;
    lines += step.name;
    for (const Argument& argument : {Argument(number(step.node)), step.first, step.second,
                                     Argument(step.after.promised), Argument(step.after.log)})
      lines.append(" ").append(std::to_string(value_of(argument)));
    lines += '\n';
  }
  return lines;
}

}  // namespace bellwether::simulation
