#include "node/report/refusals.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::node {
namespace {

struct Words {
  const char* message;
  const char* hint;
};

// For the refusals that the core gives no reason for; explain() completes those that carry more than words.
Words words_for(ErrorCode code) {
  switch (code) {
    case ErrorCode::not_leader:
      return {"this node is not the leader", "send the request to the leader"};
    case ErrorCode::no_leader:
      return {"there is no leader at the moment", "an election takes a moment: try again"};
    case ErrorCode::retry:
      return {"not done: the cluster is in the middle of a change", "send the request again"};
    case ErrorCode::unknown:
      return {"the request timed out, and it is unknown whether this was stored",
              "retry only with the same producer and sequence, or it may be stored twice"};
    case ErrorCode::unknown_producer:
      return {"the cluster does not know this producer",
              "what was not acknowledged may or may not be stored: register again only if storing it twice "
              "is acceptable"};
    case ErrorCode::sequence_gap:
      return {"a sequence number was left out",
              "send the batches of a producer in order, from `expected` on"};
    case ErrorCode::busy:
      return {"the cluster is overloaded", "try again a little later"};
    case ErrorCode::disk_full:
      return {"the disk of this node, or those of other voters, are too full for this write",
              "nothing was stored; free disk space, delete a topic or shorten its retention, and try again"};
    case ErrorCode::lock_lost:
      return {"the session does not hold the lock that this append depends on",
              "nothing was stored: another process may hold the lock by now"};
    case ErrorCode::store_full:
      return {"the key-value store is full (--store-bytes)",
              "nothing was changed; delete what is not needed any more, or restart the members with a higher "
              "limit"};
    case ErrorCode::no_log:
      return {"there is no such topic",
              "bellwetherctl topics shows the topics, and bellwetherctl topic NAME --partitions N makes one"};
    case ErrorCode::log_exists:
      return {"the topic already exists", "use it, or choose another name"};
    case ErrorCode::log_limit:
      return {"this exceeds a limit on topics", "bellwetherctl topics shows the topics and their partitions"};
    case ErrorCode::stale_epoch:
      return {"the producer has sent batches with a greater epoch", "nothing was stored"};
    case ErrorCode::leaving:
      return {"this node is leaving the cluster", "ask another member"};
    case ErrorCode::removed:
      return {"this node is no longer a member", "ask another member"};
    case ErrorCode::refused:
      return {"refused", ""};
    default:
      return {"the request cannot be done", ""};
  }
}

ErrorAnswer no_majority(const replication::Replica& replica) {
  const state::Members& members = replica.tail_state().members();
  auto needed = members.majority();
  auto answering = replica.answering_voters().size();
  // A leader that has its majority refuses only to remove a voter that answers. The votes that count are those of the other voters.
  const bool is_removal = replica.is_established() && answering >= needed;
  if (is_removal) {
    needed = (members.voters().size() - 1) / 2 + 1;
    answering -= 1;
  }
  auto missing = missing_voters(replica);
  const std::string what = is_removal ? "the voters that would stay have no majority"
                                      : "no majority of the cluster can be reached";
  const std::string outcome = is_removal
                                  ? "the member was not removed, and its own vote does not count for that. "
                                  : "nothing is stored until then. ";
  auto answer = refusal(ErrorCode::no_majority,
                        what + ": votes needed " + std::to_string(needed) + ", answering " +
                            std::to_string(answering) + "; missing: " + names_of(missing),
                        outcome + way_out(replica));
  answer.needed = needed;
  answer.answering = answering;
  answer.missing = std::move(missing);
  return answer;
}

// The code is one that every client takes for final.
ErrorAnswer reused_key(const replication::Refused::Original& original) {
  auto answer =
      refusal(ErrorCode::refused,
              "the idempotency key already names another message, at offset " +
                  std::to_string(original.offset) + " of partition " + std::to_string(original.partition),
              "nothing was stored; give each message a key of its own, and retry with the same content");
  answer.offset = original.offset;
  answer.partition = original.partition;
  return answer;
}

}  // namespace

bool is_long_without_majority(const replication::Replica& replica) {
  constexpr std::uint64_t long_silence_rounds = 100;
  const auto is_long_silent = [&](const LeaderInfo& voter) {
    return replica.peer(voter.id).silent_rounds >= long_silence_rounds;
  };
  const auto& members = replica.tail_state().members();
  const auto silent = std::ranges::count_if(missing_voters(replica), is_long_silent);
  return members.voters().size() - static_cast<std::size_t>(silent) < members.majority();
}

std::string way_out(const replication::Replica& replica) {
  const std::string start_again =
      "Start the missing nodes again, with all flags that they had, such as --data-dir and --secret";
  // A removal is decided by a majority of the voters that stay.
  const std::size_t staying = replica.tail_state().members().voters().size() - 1;
  if (replica.role() == replication::Role::leader && replica.answering_voters().size() > staying / 2) {
    return start_again +
           "; one that is gone for good can be removed as long as this node, which leads, is not stopped: "
           "bellwetherctl remove ID";
  }
  const std::string patience =
      start_again +
      ": once a majority runs, one that is gone for good can be removed (bellwetherctl remove ID)";
  if (!is_long_without_majority(replica)) return patience;
  return patience +
         ". The last resort, if a majority is lost for good: bellwetherctl recover, on one stopped node";
}

LeaderInfo member_info(const replication::Replica& replica, NodeId id) {
  const auto* member = replica.tail_state().members().find(id);
  return LeaderInfo{id, member == nullptr ? std::string() : member->address};
}

std::optional<LeaderInfo> leader_info(const replication::Replica& replica) {
  const auto leader = replica.leader();
  return leader ? std::optional(member_info(replica, *leader)) : std::nullopt;
}

ErrorAnswer explain(const replication::Refused& refused, const replication::Replica& replica) {
  if (refused.original) return reused_key(*refused.original);
  const bool nobody_missing =
      missing_voters(replica).empty();  // they are back, the leader goes on after this round
  if (refused.code == ErrorCode::no_majority && !nobody_missing) return no_majority(replica);
  const auto code = refused.code == ErrorCode::no_majority ? ErrorCode::retry : refused.code;
  const auto words = words_for(code);
  auto answer = refusal(code, refused.reason.empty() ? words.message : refused.reason, words.hint);
  if (refused.code == ErrorCode::not_leader) {
    answer.leader = member_info(replica, refused.leader);
    answer.message +=
        "; node " + std::to_string(number(refused.leader)) + " at " + answer.leader->address + " is";
  }
  if (refused.expected && refused.code == ErrorCode::unknown_producer) {
    answer.expected = refused.expected;
    answer.message =
        "the cluster was recovered or restored, and lacks what this producer had stored from sequence " +
        std::to_string(*refused.expected) + " on";
    answer.hint = "register again, and send again what has no answer: nothing of it is stored";
  } else if (refused.expected) {
    answer.expected = refused.expected;
    answer.message += "; expected " + std::to_string(*refused.expected);
  }
  return answer;
}

std::vector<LeaderInfo> voters_without_room(const replication::Replica& replica, NodeId self) {
  std::vector<LeaderInfo> full;
  for (const auto id : replica.tail_state().members().voters()) {
    const bool has_room =
        id == self ? replica.room() == replication::Room::enough : replica.peer(id).has_room;
    if (!has_room) full.push_back(member_info(replica, id));
  }
  return full;
}

std::vector<LeaderInfo> missing_voters(const replication::Replica& replica) {
  const auto answering = replica.answering_voters();
  std::vector<LeaderInfo> missing;
  for (const auto id : replica.tail_state().members().voters()) {
    if (std::ranges::find(answering, id) == answering.end()) missing.push_back(member_info(replica, id));
  }
  return missing;
}

std::string names_of(const std::vector<LeaderInfo>& members) {
  std::string names;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i > 0) names += i + 1 == members.size() ? " and " : ", ";
    names += name_of(members[i].id);
    // A node that joins may hear of the leader before it has the list of members.
    if (!members[i].address.empty()) names += " (" + members[i].address + ")";
  }
  return names.empty() ? "nobody" : names;
}

}  // namespace bellwether::node
