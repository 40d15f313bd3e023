// replication/leader.hpp: the established leader: appends what clients ask for, decides what a majority has on its
// disks, and confirms reads. Replicator sends to the members, HandOver says who leads next, and Membership who belongs
// to the cluster.
// Source:  consensus.md sections 7, 8, 10, 11.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/command.hpp"
#include "protocol/messages.hpp"
#include "protocol/packets.hpp"
#include "protocol/timer_topics.hpp"
#include "replication/append_terms.hpp"
#include "replication/candidate.hpp"
#include "replication/compactions.hpp"
#include "replication/confirmed_questions.hpp"
#include "replication/core.hpp"
#include "replication/deadlines.hpp"
#include "replication/disk_shares.hpp"
#include "replication/hand_over.hpp"
#include "replication/membership.hpp"
#include "replication/open_batch.hpp"
#include "replication/open_commands.hpp"
#include "replication/postponed_groups.hpp"
#include "replication/read_rounds.hpp"
#include "replication/replicator.hpp"
#include "replication/reserve_share.hpp"
#include "replication/topic_changes.hpp"
#include "replication/transaction_rules.hpp"

namespace bellwether::replication {

class Leader {
 public:
  // C8: a candidate with these promises is established. It appends a noop and sends it to all members.
  Leader(Core& core, const Candidate::Promises& promises);
  Leader(const Leader&) = delete;  // its parts refer to each other
  Leader& operator=(const Leader&) = delete;

  // ---- from members and the disk
  void on_accepted(NodeId from, const Accepted& accepted);
  void on_mismatch(NodeId from, const Mismatch& mismatch) { replicator_.on_mismatch(from, mismatch); }
  void on_link_up(NodeId peer) { replicator_.on_link_up(peer); }
  void forget_member(NodeId member) { replicator_.forget(member); }
  void on_snapshot_gone(Index index) { replicator_.on_snapshot_gone(index); }
  void on_durable();
  // Returns when on_time() has something to do, or nullopt if it has nothing to do before something else happens.
  std::optional<Ticks> deadline() const { return replicator_.deadline(); }
  void on_time();
  bool has_timers_to_set() const { return deadlines_.is_behind(); }
  // Does what has waited for the store at the end of the log, or for the voters to confirm a removal, if it can be done now.
  void do_postponed();
  // Returns true if this node has to raise its ballot to win a member back (E14).
  bool end_round();
  // Is called once in a round. Returns true if this node has to give up the leadership (E21).
  bool cannot_replicate() { return hand_over_.count_blocked_round(); }
  // Is called once in a heartbeat, since a round may last many.
  void refuse_late_waiters();

  // ---- from clients; the caller has checked whether this node may serve them at all
  void append(RequestId request, const Group& group, Bytes messages, const AppendTerms& terms);
  // Finds the group's part, makes its log if need be, and appends it there.
  void append_to(RequestId request, Group group, Bytes messages, AppendTerms terms);
  void change_log(RequestId request, const ChangeLogRequest& change);
  void copy(RequestId request, std::vector<PassEntry> entries);
  void fire(RequestId request, Firing firing);
  void transact(RequestId request, const txn::Request& call);
  void purge_history(RequestId request);
  void append_probe();
  void run(RequestId request, const CommandGroup& group, const Bytes& commands);
  void renew(RequestId request, std::vector<SessionId> sessions, bool only_asks) {
    reads_.ask(SessionQuestion{request, Renewal{std::move(sessions), only_asks}});
  }
  void seal();
  void register_producer(RequestId request, std::string owner);
  void read(Reader reader) { reads_.ask(reader); }
  void start_reads();  // those that were asked since the last call
  void join(RequestId request, const Join& join);
  void remove(RequestId request, NodeId member);
  void move_leader(RequestId request, NodeId member);
  void update_member(NodeId member, const std::string& address, std::uint32_t priority);
  void resign();
  void forget(RequestId request);
  // Refuses the appends that look impossible and that no majority has confirmed to be: not stored, safe to repeat.
  // Commands that were postponed before that time get the same answer.
  void refuse_doubted(Ticks since_before);
  // Refuses all of these whatever their age, and a removal that is not appended yet.
  void refuse_waiting();

  // The leader has lost its role. It answers whom it can, and returns the readers, who have to ask the next leader.
  std::vector<Reader> step_down();

  void stop_lease_clock() { is_lease_clock_stopped_ = true; }
  bool is_handing_over() const { return hand_over_.is_under_way(); }
  // S5: false if this node is out of room, or so many voters are that the others are no majority.
  bool has_room_for_messages() const;
  // Returns whether this node and a majority have space for everything but messages.
  bool has_kept_space() const;
  const DiskShares& shares() const { return shares_; }
  void recount_shares() { shares_.recount(); }
  // What waits to become an entry, and how large that would be.
  bool has_open_batch() const { return !batch_.is_empty() || !commands_.is_empty(); }
  std::size_t open_batch_bytes() const {
    return batch_.bytes() + (commands_.is_empty() ? 0 : commands_.bytes());
  }
  const Progress* progress(NodeId member) const { return replicator_.progress(member); }
  Backlog backlog(NodeId member) const { return replicator_.backlog(member); }

 private:
  // A request to remove a member, which waits until the remaining voters have echoed `read_round`.
  struct PendingRemoval {
    RequestId request{};
    NodeId member = nobody;
    std::uint64_t read_round = 0;
    Ticks since = 0;
  };

  void append_entry(EntryContent content);
  void append_commands();
  void append_own(const command::Command& command);
  void append_open_commands();
  bool take_commands(RequestId request, const CommandGroup& group, const Bytes& commands);
  bool take_room_for_letters(const AppendTerms& terms, std::size_t bytes);
  bool may_use_reserve(std::size_t bytes) const { return core_.room != Room::none && reserve_.has(bytes); }
  bool take_room_for(const EntryContent& change);
  bool has_majority_with(Room needed) const;
  bool spares_kept_space() const;
  bool has_plenty_of_space(NodeId member) const;
  bool has_majority_with_plenty() const;
  // Returns true after refusing the request, if its topic has used up its share.
  bool refuse_for_share(RequestId request, const Group& group, const AppendTerms& terms);
  // Returns true after refusing the request, if the topic has timers.
  bool refuse_for_timer_limit(RequestId request, TopicId id);
  void follow_space();
  bool waits_for_cleaners() const { return core_.now < waits_for_cleaners_until_; }
  std::variant<Answer, EntryContent> decide(const ChangeLogRequest& change);
  bool may_end_sessions() const;
  bool may_use(const state::Producers& producers, ProducerId producer, const ClientName& client) const;
  void end_what_is_over();
  void append_due_ends();
  void raise_level(std::uint32_t level);
  // Returns false after refusing the request, if a member lacks the level.
  bool require_level(RequestId request, std::uint32_t level);
  std::string members_of_older_releases(std::uint32_t level) const;
  void answer_repeated(RequestId request, const Group& group, Ticks since);
  bool answer_repeated(RequestId request, const CommandGroup& group,
                       std::string_view commands);  // false: it is new
  std::optional<bool> has_room_in_store(const CommandGroup& group, std::string_view commands,
                                        std::uint64_t limit);
  void await_commands(RequestId request, std::uint32_t count, const CommandQueue::Place& place);
  bool answer_known_key(RequestId request, const AppendKey& key, std::uint32_t digest);
  void answer_placed(RequestId request, const AppendDone& done, const WaitedGroup& group, Ticks since);
  void answer_forgotten(RequestId request, const Group& group);
  void doubt(RequestId request, const Group& group, const ClientName& client);
  void answer_doubtful(const DoubtfulAppend& append);
  bool may_have_lost_groups_of(ProducerId producer) const;
  const state::NamedLog* log_for(RequestId request, const Destination& to, bool may_make);
  bool answer_out_of_turn(RequestId request, const Group& group);
  void answer_once_confirmed(RequestId request, Answer answer);
  void give_verdict(RequestId request, const Verdict& verdict, Ticks since);
  void refuse_gap(RequestId request);
  void refuse_reused_sequence(RequestId request);

  TransactionRules transaction_rules() const;
  bool admit_to_transaction(RequestId request, const Group& group, const AppendTerms& terms);
  bool take_room_for(const txn::Operation& first);
  Index append_operations(std::vector<txn::Operation> operations);
  void append_markers(const txn::End& end);
  std::optional<txn::Clock> due_clock() const;
  void expire_transactions();
  void note_revocations();
  Ruling next_revoked_abort();

  void try_decide();
  void tell_removed(std::size_t first_decided);
  void confirm_reads();
  bool must_win_back_a_member();

  Membership membership() const { return {core_, replicator_, start_, is_handing_over()}; }
  void apply(Change change);
  void continue_removal();
  void refuse_removal();
  void hand_over_to(NodeId successor);

  Core& core_;
  const Ballot ballot_;  // when the role is lost, a higher one is promised already
  const Index start_;    // the first entry of this ballot
  Replicator replicator_;
  HandOver hand_over_;
  OpenBatch batch_;
  PartChoice parts_;
  // The open transactions of these producers have a token among `revoked_seen_`, and are still to be aborted.
  std::vector<std::uint64_t> revoked_producers_;
  state::Revoked::Version revoked_seen_;
  OpenCommands commands_;
  Compactions compactions_;
  ReserveShare reserve_;
  // Dead letters have taken this much of the kept space since messages were last accepted.
  ReserveShare letters_;
  DiskShares shares_{{core_.options.prefix_limits, core_.options.retain_bytes,
                      [this] { return has_majority_with_plenty(); }},
                     core_.disk,
                     [this]() -> const state::Topics& { return core_.log.tail_state().logs(); }};
  Ticks waits_for_cleaners_until_ = 0;
  ReadRounds reads_;
  PostponedGroups postponed_;
  std::optional<PendingRemoval> removal_;
  // While postponed groups are appended, this is when the first of them came. The time for their answers counts from then (L12).
  std::optional<Ticks> taken_since_;
  Deadlines deadlines_;
  // The clock of transactions is this value plus the lease clock (TX8).
  const std::uint64_t inherited_clock_ms_ = core_.log.tail_state().transactions().clock_ms();
  ConfirmedQuestions questions_{core_, deadlines_};
  // The time of some sessions or lock delays is over, and their ends wait for the store at the end of the log.
  bool are_ends_due_ = false;
  bool is_lease_clock_stopped_ = false;
  // For how many rounds a member has been stuck with a promise to a candidate that is gone (E14).
  std::map<NodeId, std::uint64_t> stuck_rounds_;
};

}  // namespace bellwether::replication
