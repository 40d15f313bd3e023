#include "node/report/notices.hpp"

#include <utility>
#include <variant>

#include "node/report/log.hpp"
#include "node/report/refusals.hpp"
#include "node/report/story.hpp"
#include "state/floor.hpp"

namespace bellwether::node {
namespace {

constexpr int patience_rounds = 5;

std::string all_members(const replication::Replica& replica) {
  std::vector<LeaderInfo> members;
  for (const auto& [id, member] : replica.tail_state().members().all())
    members.push_back({id, member.address});
  return names_of(members);
}

}  // namespace

Notices::Notices(NodeId self, std::chrono::milliseconds heartbeat, bool stays_learner)
    : self_(self), patience_(heartbeat * patience_rounds), stays_learner_(stays_learner) {}

std::string Notices::name(NodeId id, const replication::Replica& replica) const {
  if (id == self_) return "this node";
  return names_of({member_info(replica, id)});
}

void Notices::on_decided(const replication::DecidedEntry& decided, const replication::Replica& replica) {
  if (!introduced_) return;  // history, that was news once
  const auto& content = decided.entry->content;
  if (const auto* added = std::get_if<AddMember>(&content); added != nullptr && added->id < next_id_) {
    log::info(name(added->id, replica) +
              " was silent and has been replaced: it is a learner until it has caught up");
  } else if (added != nullptr) {
    log::info(name_of(added->id) + " at " + added->address + " joins");
  } else if (const auto* promoted = std::get_if<PromoteMember>(&content)) {
    log::info(name(promoted->id, replica) + " has caught up and votes now");
    if (replica.decided_state().members().voters().size() == 2) {
      log::info("two members survive no failure: if either stops, no message is accepted; three survive one");
    }
  } else if (const auto* removed = std::get_if<RemoveMember>(&content)) {
    log::info(name_of(removed->id) + " is no longer a member");
  } else if (const auto* updated = std::get_if<UpdateMember>(&content)) {
    log::info(name_of(updated->id) + " is at " + updated->address + " now, priority " +
              std::to_string(updated->priority));
  } else if (const std::uint32_t level = level_raised_by(content); level > state::floor_level) {
    log::info("the cluster uses level " + std::to_string(level) + " now, so release " +
              std::string(state::floor_version) + " can no longer read its data");
  }
}

void Notices::on_step(const replication::Replica& replica) {
  next_id_ = replica.decided_state().members().next_id();
  if (replica.is_removed()) return;
  if (replica.is_in_doubt()) return watch_doubt(replica);
  in_doubt_since_.reset();
  if (!introduced_) introduce(replica);
  watch_leader(replica);
  watch_majority(replica);
  watch_room(replica);
}

// As a rule the others have answered before a line would be worth a word.
void Notices::watch_doubt(const replication::Replica& replica) {
  const auto now = Clock::now();
  if (!in_doubt_since_) in_doubt_since_ = now;
  std::string why = why_in_doubt(replica);
  if (now - *in_doubt_since_ < patience_ || why == told_doubt_) return;
  log::warn(why);
  told_doubt_ = std::move(why);
}

void Notices::introduce(const replication::Replica& replica) {
  const auto leader = replica.leader();
  if (!leader || !replica.tail_state().members().has(self_)) return;
  introduced_ = true;
  log::info("this is node " + std::to_string(number(self_)) + " of cluster " +
            replica.tail_state().cluster() + "; members: " + all_members(replica) +
            "; leader: " + names_of({member_info(replica, *leader)}));
  compare_learner(*replica.tail_state().members().find(self_));
}

void Notices::compare_learner(const state::Member& own) const {
  const std::string how = "; to change that, remove it (bellwetherctl remove " +
                          std::to_string(number(self_)) + ") and let it join again";
  if (stays_learner_ && !own.stays_learner) {
    log::warn("--learner does nothing here: this node has joined without it and votes" + how);
  } else if (own.stays_learner && !stays_learner_) {
    log::info("this node has joined with --learner and stays without a vote" + how);
  }
}

void Notices::watch_leader(const replication::Replica& replica) {
  const auto leader = replica.leader();
  if (leader == leader_) return;
  const NodeId former = std::exchange(leader_, leader).value_or(self_);
  if (leader == self_) {
    log::info("this node leads now");
  } else if (leader) {
    log::info(name(*leader, replica) + " leads");
  } else {
    log::info("there is no leader at the moment: " +
              (former == self_ ? "this node has stepped down"
                               : name(former, replica) + " is gone or has stepped down"));
  }
}

void Notices::watch_majority(const replication::Replica& replica) {
  const auto& members = replica.tail_state().members();
  if (!members.is_voter(self_)) return;
  const auto now = Clock::now();
  if (replica.answering_voters().size() >= members.majority()) {
    majority_missing_since_.reset();
    if (majority_ == Majority::missing || majority_ == Majority::long_gone)
      log::info(std::string("a majority of the voters answers") + (had_majority_ ? " again" : "") +
                ": messages are accepted as soon as one leads");
    majority_ = Majority::there;
    had_majority_ = true;
  } else if (!majority_missing_since_) {
    majority_missing_since_ = now;
  } else if (majority_ == Majority::missing) {
    if (!is_long_without_majority(replica)) return;
    majority_ = Majority::long_gone;
    log::warn("still no answer from " + names_of(missing_voters(replica)) + ". " + way_out(replica));
  } else if (majority_ != Majority::long_gone && now - *majority_missing_since_ >= patience_) {
    majority_ = Majority::missing;
    say_majority_missing(replica);
  }
}

void Notices::watch_room(const replication::Replica& replica) {
  using replication::Room;
  const Room before = std::exchange(room_, replica.room());
  if (before == Room::enough && room_ == Room::kept) {
    log::error(
        "the disk is full: this node refuses messages (disk-full). Keys, locks, consumer groups and "
        "deletions go on in the space that is kept for them. Delete a topic, shorten a retention, or enlarge "
        "the disk");
  } else if (before < Room::low && room_ >= Room::low) {
    log::error(
        "the disk is full: this node refuses messages (disk-full), and hands its leadership to a voter that "
        "has disk space. It still votes, and what is stored stays readable. Free some disk space, and it "
        "resumes by itself");
  } else if (before != Room::enough && room_ == Room::enough) {
    log::info("the disk has space again: messages are accepted again");
  }
  const bool refuses = replica.lacks_room_for_messages() && room_ == Room::enough;
  if (refuses && !refuses_for_others_) {
    log::error(
        "messages are refused (disk-full): too few of the voters answer and have disk space. These are "
        "full: " +
        names_of(voters_without_room(replica, self_)) +
        ". Free disk space there, and writes resume by themselves");
  } else if (!refuses && refuses_for_others_ && replica.is_established()) {
    log::info("enough voters have disk space again: messages are accepted again");
  }
  refuses_for_others_ = refuses;
}

// After a start the others may be starting, too, and nothing is wrong yet.
void Notices::say_majority_missing(const replication::Replica& replica) {
  const std::string missing = names_of(missing_voters(replica));
  const std::string votes = "votes needed " + std::to_string(replica.tail_state().members().majority()) +
                            ", answering " + std::to_string(replica.answering_voters().size());
  if (had_majority_) {
    log::warn("the majority is lost: no answer from " + missing + "; " + votes +
              ". Messages are refused until then, so that none is lost. " + way_out(replica));
  } else {
    log::info("this node waits for " + missing + "; " + votes +
              ". Messages are accepted as soon as a majority runs");
  }
}

}  // namespace bellwether::node
