// The leader handles topics and Kafka's record batches here (docs/internals/logs.md).
#include <utility>
#include <variant>

#include "replication/leader.hpp"
#include "replication/producer_aliases.hpp"

namespace bellwether::replication {
namespace {

// The count of an entry's messages has 32 bits, and a few small record batches may claim millions each.
constexpr std::uint64_t entry_messages_max = std::uint64_t{1} << 30;

}  // namespace

void Leader::append_to(RequestId request, Group group, Bytes messages, AppendTerms terms) {
  static const Destination usual;
  const Destination& to = terms.to == nullptr ? usual : *terms.to;
  // A retry gets the original response, whatever has happened to its topic since.
  const state::Producers& producers = core_.log.tail_state().producers();
  if (producers.knows(group.producer) && group.sequence <= producers.last_sequence(group.producer))
    return append(request, group, std::move(messages), terms);

  const state::Topic* topic = log_for(request, to, terms.may_make_topic);
  if (topic == nullptr) return;
  const auto partition = parts_.choose(*topic, to);
  if (!partition) return answer_once_confirmed(request, no_such_topic(to, topic));
  group.part = *partition;
  group.key = key_in_topic(group.key, topic->id);
  terms.former_key = key_in_topic(terms.former_key, topic->id);
  if (*partition != messages_part) group.offset = core_.log.tail_state().logs().find(*partition)->next;
  if (group.number.is_transactional) {
    if (!admit_to_transaction(request, group, terms)) return;
  } else if (group.number.producer != 0) {
    group.number.producer = producer_after_recoveries(core_.log.tail_state(), group);
    if (answer_out_of_turn(request, group)) return;
  }
  const bool is_full = batch_.bytes_with(group.bytes + sizeof(Offset) + sizeof(group.checksum)) >
                       core_.options.batch_bytes_max;
  if (is_full || batch_.count() > entry_messages_max) seal();
  append(request, group, std::move(messages), terms);
}

// Returns null if the request has got its answer, or will get it.
const state::Topic* Leader::log_for(RequestId request, const Destination& to, bool may_make) {
  const state::Topics& topics = core_.log.tail_state().logs();
  if (const state::Topic* topic = topics.find(to.name())) return topic;
  // A new topic would be of no use to an append that names a partition beyond the default number.
  if (!may_make || to.part.value_or(0) >= core_.options.new_topics.partitions)
    return answer_once_confirmed(request, no_such_topic(to, nullptr)), nullptr;
  auto decision = decide({.action = ChangeTopicRequest::Action::ensure, .log = to.log});
  if (auto* answer = std::get_if<Answer>(&decision))
    return answer_once_confirmed(request, std::move(*answer)), nullptr;
  if (!has_room_for_messages()) return core_.refuse(request, ErrorCode::disk_full), nullptr;
  if (auto cause = shares_.refuse_new(to.name()))
    return core_.refuse(request, ErrorCode::disk_full, *std::move(cause)), nullptr;
  append_entry(std::get<EntryContent>(std::move(decision)));
  return topics.find(to.name());
}

std::variant<Answer, EntryContent> Leader::decide(const ChangeTopicRequest& change) {
  return decide_change(core_.log.tail_state().logs(), change, core_.options.makes_logs,
                       core_.options.new_topics);
}

// Returns false if the batch has the next number of its producer (KA6).
bool Leader::answer_out_of_turn(RequestId request, const Group& group) {
  using enum state::BatchNumbers::Judged::Verdict;
  const state::Tables& tail = core_.log.tail_state();
  const auto [verdict, placed] = tail.batch_numbers().judge(group.number, group.part, group.count);
  if (verdict != next && tail.batch_numbers().reuses_sequence(group)) {
    refuse_reused_sequence(request);
  } else if (verdict == remembered) {
    const std::uint32_t partition = tail.logs().find(group.part)->number;
    answer_placed(request, {placed.index, placed.offset, placed.count, partition}, {}, core_.now);
  } else if (verdict == stored) {
    // The batch's offset is forgotten, but the batch precedes the log's end. So the response waits until the whole log is decided.
    seal();
    const AppendDone done{.index = core_.log.last(), .offset = std::nullopt, .count = group.count};
    answer_placed(request, done, {}, core_.now);
  } else if (verdict == gap) {
    refuse_gap(request);
  } else if (verdict == stale_epoch) {
    // The producer itself has raised its epoch, so this holds whatever becomes of the entry that shows it.
    core_.refuse(request, ErrorCode::stale_epoch);
  }
  return verdict != next;
}

// This refusal costs at most an abort and a new epoch, so it needs no confirmation. A failed confirmation would ask for
// a retry, and the client could take the success of its next batch as proof that this one is stored (TX19).
void Leader::refuse_reused_sequence(RequestId request) {
  core_.answer(request, TransactionDone{txn::Status::reused_sequence});
}

void Leader::refuse_gap(RequestId request) {
  Refused refused;
  refused.code = ErrorCode::sequence_gap;
  answer_once_confirmed(request, std::move(refused));
}

// A full disk does not keep an operator from deleting messages or shortening a retention (S5, RT12). Removals
// are not counted: no topic is created meanwhile, so there are few, and they must work after the share is used up.
bool Leader::take_room_for(const EntryContent& change) {
  if (has_kept_space()) return true;
  if (core_.room == Room::none) return false;
  if (std::holds_alternative<RemoveLog>(change)) return true;
  const auto* set = std::get_if<SetLog>(&change);
  if (set != nullptr) {
    const state::Topic* topic = core_.log.tail_state().logs().find(set->name);
    if (topic == nullptr || topic->partitions.size() != set->parts) return false;
  }
  const std::size_t bytes = set != nullptr
                                ? set->name.size() + set->configs.size()
                                : std::get<TrimLog>(change).firsts.size() * sizeof(Offset) +
                                      std::get<TrimLog>(change).empty_ranges.size() * sizeof(OffsetRange);
  if (!reserve_.has(bytes, ReserveShare::bytes_with_changes_max)) return false;
  reserve_.use(bytes);
  return true;
}

void Leader::change_log(RequestId request, const ChangeTopicRequest& change) {
  if (!require_level(request, change.level)) return;
  auto decision = decide(change);
  if (auto* answer = std::get_if<Answer>(&decision))
    return answer_once_confirmed(request, std::move(*answer));
  if (auto* trim = std::get_if<TrimLog>(&std::get<EntryContent>(decision)))
    trim->empty_ranges = change.empty_ranges;
  if (!take_room_for(std::get<EntryContent>(decision))) return core_.refuse(request, ErrorCode::disk_full);
  seal();
  core_.waiters.add(core_.log.last() + 1, core_.promised, request, AdminDone{}, core_.now);
  if (change.action != ChangeTopicRequest::Action::remove)
    return append_entry(std::get<EntryContent>(std::move(decision)));
  // Groups live in the store, which only commands change. If a crash loses this command, the committed offsets stay hidden (LG11).
  std::string forgetting;
  command::write(forgetting,
                 command::ForgetPartitions{core_.log.tail_state().logs().find(change.id)->partitions});
  parts_.forget(change.id);
  append_entry(std::get<EntryContent>(std::move(decision)));
  commands_.add(forgetting);
  seal();
}

void Leader::copy(RequestId request, std::vector<PassEntry> entries) {
  if (!has_kept_space()) return core_.refuse(request, ErrorCode::disk_full);
  seal();
  for (auto& [batch, messages] : entries) {
    if (!core_.log.tail_state().logs().may_copy(batch)) continue;
    core_.log.append(make_entry(core_.log.last() + 1, core_.promised, core_.wall_ms, std::move(batch),
                                std::move(messages)));
  }
  replicator_.send_entries();
  give_verdict(request, {AdminDone{}, core_.log.last()}, core_.now);
}

// A leader that was deposed without knowing may lack topics and batches, and what it has appended may still be undone (KA11).
void Leader::answer_once_confirmed(RequestId request, Answer answer) {
  if (reads_.doubtful() >= doubtful_appends_max) return core_.refuse(request, ErrorCode::busy);
  // The response may rest on an operation of the open batch.
  if (batch_.operation_count() > 0) seal();
  reads_.doubt(
      {.request = request, .since = core_.now, .verdict = Verdict{std::move(answer), core_.log.last()}});
}

void Leader::give_verdict(RequestId request, const Verdict& verdict, Ticks since) {
  if (verdict.rests_on <= core_.log.decided()) return core_.answer(request, verdict.answer);
  core_.waiters.add(verdict.rests_on, core_.log.ballot_at(verdict.rests_on), request, verdict.answer, since);
}

}  // namespace bellwether::replication
