/* The rules of src/replication on which safety depends, with their ids from docs/internals/consensus.md.
 * docs/internals/model.md explains how to read this file.
 * explore.pml takes these steps in every order, and follow.pml takes them in the order of a simulator run.
 *
 * The model allows more than the code does. Any voter may stand at any time, so ranks, heartbeats and hand-overs are
 * absent. Entries move one at a time, which covers every chunk size and a crash anywhere in a chunk. There are no queues:
 * what was sent stays available, to be used late, repeatedly or never. Learners, demoted and removed nodes are all alike. */

/* A search with WITHOUT=<name> ignores that rule, and must then find a violation. */
mtype = { NOTHING, C2, C4_catch_up, C4_only_ahead, C4_ballot_first, C6, D1, D2, D3, D4, G2_own_entry, G2_one_change, L6, L7,
          L9_own_ballot, Q2_own_entry, Q2_ballot, S6_stand, S6_promise, S6_pull, OC4, OC5_two_polls, OC5_ballot, OC5_end };
#define obeys(name)           (WITHOUT != name)
#define rule(name, condition) (WITHOUT == name || (condition))

/* ---- State
 * An entry is one number, made of its ballot and its index. A log is named by its last entry (I2), and 0 is the empty
 * log. So "a is more up to date than b" is a > b. */
#define entry(b, i)  ((b) * SPAN + (i))
#define ballot_of(e) ((e) / SPAN)
#define index_of(e)  ((e) % SPAN)
#define at(log, i)   ballot[ballot_of(log)].entries[i]
#define has(log, e)  (index_of(e) <= index_of(log) && at(log, index_of(e)) == (e))
#define voters(log)  ballot[ballot_of(log)].voters_at[index_of(log)]      /* G1: in force once appended */
#define only(n)      (1 << (n))
#define is_in(n, set) (((set) >> (n)) & 1)
#define greater(a, b) ((a) > (b) -> (a) : (b))

#define FOLLOWER  0
#define CANDIDATE 1
#define LEADER    2
#define IN_DOUBT  3

typedef Ballot {
  NUMBER owner = NONE;
  NUMBER last;                  /* the leader's log, of which any part may be in an Accept */
  NUMBER entries[ENTRIES + 1];
  NUMBER voters_at[ENTRIES + 1];
  NUMBER decided                /* the last entry that was decided under this or a lower ballot */
}
typedef Node {
  NUMBER role, promised, log, decided;
  NUMBER lost;                  /* the log's end before damage, or 0 once the log is as up to date again */
  NUMBER disk_promised, disk_log, disk_decided;      /* what a crash leaves */
  NUMBER prepared;              /* candidate: the greatest log end in its Prepares */
  NUMBER promise[NODES] = NONE; /* candidate: the log end in each Promise */
  NUMBER suffix[NODES];         /* candidate: the log from which each promiser sends entries */
  NUMBER match[NODES];          /* leader: the greatest durable_match that each member has sent */
  NUMBER echoes;                /* leader: the members that have confirmed its ballot since the read began */
  NUMBER is_read_stale          /* leader: the read lacks an entry that was decided before it began */
}
typedef Doubt { NUMBER polls, answered, best_log, best_voters, promised; NUMBER ends[NODES] }

STATE Ballot ballot[BALLOTS + 1];
STATE Node node[NODES];
STATE Doubt doubt;              /* of the one node that is IN_DOUBT */
STATE NUMBER appends, changes, damages, restores;
STATE NUMBER k, shared;         /* scratch, 0 between steps */

#define me            node[n]
#define owner_of(b)   node[ballot[b].owner]
#define is_in_use(b, as) (ballot[b].owner != NONE && owner_of(b).role == as && owner_of(b).promised == (b))
#define all_decided   ballot[BALLOTS].decided
#define has_decided_own_entry (ballot_of(me.decided) == me.promised)

#define vote(m, set, test, x)  (is_in(m, set) -> (test(m, x) -> 1 : -1) : 0)
#define majority(set, test, x) (SUM_OVER_NODES(vote, set, test, x) > 0)
#define size(set)              SUM_OVER_NODES(is_in, set)

/* ---- Parts of steps */

inline step_down(n) {
  me.role = FOLLOWER; me.prepared = 0; me.echoes = 0; me.is_read_stale = 0;
  for (k : 0 .. NODES - 1) { me.promise[k] = NONE; me.suffix[k] = 0; me.match[k] = 0 }
}

inline raise_promise(n, b) {                           /* Replica::Impl::promise */
  if :: b > me.promised -> me.promised = b; step_down(n) :: else fi
}

inline report(n) {                                     /* Follower::report, or the leader counting itself */
  if
  :: me.role != IN_DOUBT && is_in_use(me.promised, LEADER) && has(ballot[me.promised].last, me.log) &&
     rule(L9_own_ballot, ballot_of(me.log) == me.promised) ->     /* a lower match decides nothing */
       owner_of(me.promised).match[n] = greater(owner_of(me.promised).match[n], index_of(me.log))
  :: else
  fi
}

inline sync(n) {                                       /* Replica::on_durable */
  me.disk_promised = me.promised; me.disk_log = me.log; me.disk_decided = me.decided;
  if :: me.log >= me.lost -> me.lost = 0 :: else fi;
  report(n)
}

inline write(n) {                                      /* Only a slow disk needs a separate Sync step. */
  if :: (DAMAGES > 0 || RESTORES > 0) && me.role == CANDIDATE -> me.prepared = greater(me.prepared, me.log) :: else fi;
  if
  :: !is_in(n, SLOW_DISKS) -> sync(n)
  :: is_in(n, SLOW_DISKS) && !obeys((me.role == LEADER -> D4 : D3)) -> report(n)
  :: else
  fi
}

inline find_shared(one, other) {
  shared = one;
  do :: !has(other, shared) -> shared = at(shared, index_of(shared) - 1) :: else -> break od
}

inline graft(n, source) {                              /* Log::graft: one truncation or one entry */
  find_shared(me.log, source);
  me.log = (shared == me.log -> at(source, index_of(shared) + 1) : shared)
}

inline append(n, new_voters) {                         /* Leader::append_entry */
  ballot[me.promised].voters_at[index_of(me.log) + 1] = new_voters;
  me.log = entry(me.promised, index_of(me.log) + 1);
  ballot[me.promised].entries[index_of(me.log)] = me.log;
  ballot[me.promised].last = me.log;
  write(n)
}

/* ---- Steps. Each begins with the condition under which node n may take it. */

/* A voter becomes a candidate under a ballot that nobody else uses, and syncs that promise to itself. */
inline Stand(n, b) {                                   /* Replica::Impl::raise_ballot */
  me.role != IN_DOUBT && b > me.promised && (ballot[b].owner == NONE || ballot[b].owner == n) &&
  is_in(n, voters(me.log)) && rule(S6_stand, me.lost == 0) ->
    raise_promise(n, b); ballot[b].owner = n; me.role = CANDIDATE; write(n);
    if :: obeys(D1) -> sync(n) :: else fi
}

/* A member promises to refuse all lower ballots, syncs that, and tells the candidate where its log ends. */
inline Promise(n, b) {                                 /* on(Prepare) and release_promises */
  me.role != IN_DOUBT && is_in_use(b, CANDIDATE) && ballot[b].owner != n && b >= me.promised &&
  rule(S6_promise, owner_of(b).prepared >= me.lost) ->
    raise_promise(n, b);
    if :: obeys(D2) -> sync(n) :: else -> write(n) fi;
    owner_of(b).promise[n] = me.log; owner_of(b).suffix[n] = me.log
}

inline Hear(n, b) {                                    /* a ballot whose message has no other effect */
  me.role != IN_DOUBT && b > me.promised -> raise_promise(n, b); write(n)
}

/* A promiser sends entries on request. After damage, its log may no longer be the one that it promised. */
inline AnswerPull(n) {                                 /* on(Pull): from the present log, not from the promised one */
  me.role == FOLLOWER && is_in_use(me.promised, CANDIDATE) && owner_of(me.promised).promise[n] != NONE &&
  rule(S6_pull, me.lost == 0) ->
    owner_of(me.promised).suffix[n] = me.log
}

/* The candidate moves its log one step toward that of a promiser who is ahead. */
#define is_behind(m) (obeys(C4_ballot_first) -> me.log < me.promise[m] : index_of(me.log) < index_of(me.promise[m]))
inline Adopt(n, m) {                                   /* Candidate::adopt */
  me.promise[m] != NONE && rule(C4_only_ahead, is_behind(m)) && !has(me.log, me.suffix[m]) && has(me.suffix[m], me.decided) ->
    graft(n, me.suffix[m]); write(n)
}

/* The candidate leads once a majority has promised logs that are not ahead of its own.
 * A promise that is ahead does not block the candidate, which may drop it (C5, S5). */
#define has_promised(m, n) (m == n || me.promise[m] != NONE && rule(C4_catch_up, !is_behind(m)))
inline Lead(n) {                                       /* Candidate::try_establish, and the Noop of C8 */
  me.role == CANDIDATE && is_in(n, voters(me.log)) && index_of(me.log) < ENTRIES &&
  majority((obeys(C6) -> voters(me.log) : voters(me.decided)), has_promised, n) ->
    CHECK(I1, ballot[me.promised].last == 0);
    CHECK(I4, has(me.log, ballot[me.promised].decided));
    step_down(n); me.role = LEADER;
    for (k : 1 .. index_of(me.log)) { ballot[me.promised].entries[k] = at(me.log, k) }
    append(n, voters(me.log))
}

inline Append(n) {
  me.role == LEADER && index_of(me.log) < ENTRIES && appends < APPENDS -> appends++; append(n, voters(me.log))
}

/* The leader changes one vote at a time, and only after it has decided an entry of its own ballot. */
inline ChangeVote(n, m) {                              /* Membership::may_change: promotion, removal or demotion */
  me.role == LEADER && index_of(me.log) < ENTRIES && changes < CHANGES &&
  m != n && size(voters(me.log) ^ only(m)) >= VOTERS_MIN &&
  rule(G2_own_entry, has_decided_own_entry) && rule(G2_one_change, voters(me.log) == voters(me.decided)) ->
    changes++; append(n, voters(me.log) ^ only(m))
}

/* A member moves its log one step toward the leader's, unless it has promised a higher ballot. */
inline Accept(n, b) {                                  /* Follower::on_accept */
  me.role != IN_DOUBT && ballot[b].owner != n && !has(me.log, ballot[b].last) &&
  (b >= me.promised || !obeys(C2) && me.role == FOLLOWER) ->
    raise_promise(n, b); me.promised = b; graft(n, ballot[b].last);
    CHECK(L11, has(me.log, me.decided));
    write(n)
}

/* An entry of the leader's own ballot is decided once a majority has synced it, and with it all entries before it. */
#define has_stored(m, i) (me.match[m] >= i)
inline Decide(n, i) {                                  /* Leader::try_decide */
  me.role == LEADER && i > index_of(me.decided) && i <= index_of(me.log) &&
  rule(L9_own_ballot, ballot_of(at(me.log, i)) == me.promised) && majority(voters(me.log), has_stored, i) ->
    me.decided = at(me.log, i);
    CHECK(I3, has(all_decided, me.decided) || has(me.decided, all_decided));
    for (k : me.promised .. BALLOTS) {
      CHECK(I4, ballot[k].last == 0 || has(ballot[k].last, me.decided));
      ballot[k].decided = greater(ballot[k].decided, me.decided)
    }
    write(n)
}

/* News of a decision, or a snapshot, may come from any node and from any ballot up to the promised one. */
#define news ballot[me.promised].decided
#define is_news(i) (me.role <= CANDIDATE && i > index_of(me.decided) && i <= index_of(news))
inline Learn(n, i) {                                   /* Follower::matched, or a snapshot whose entry is in the log */
  is_news(i) && i <= index_of(me.log) && rule(L6, at(me.log, i) == at(news, i)) ->
    me.decided = at(me.log, i);
    CHECK(I3, has(all_decided, me.decided));
    write(n)
}

inline Install(n, i) {                                 /* Core::adopt */
  is_news(i) && rule(L7, !has(me.log, at(news, i))) ->
    me.log = at(news, i); me.decided = me.log; write(n)
}

/* A read returns what the leader has decided, once a majority has confirmed its ballot. A search begins only the reads
 * that would be stale, because no other can go wrong. */
inline BeginRead(n) {                                  /* Leader::start_reads */
  me.role == LEADER && rule(Q2_own_entry, has_decided_own_entry) && (ALL_READS || me.decided < all_decided) ->
    me.echoes = only(n); me.is_read_stale = (me.decided < all_decided)
}

inline Echo(n, b) {
  me.role != IN_DOUBT && is_in_use(b, LEADER) && owner_of(b).echoes != 0 && rule(Q2_ballot, b >= me.promised) ->
    raise_promise(n, b); owner_of(b).echoes = owner_of(b).echoes | only(n); write(n)
}

inline ConfirmRead(n) {                                /* Leader::confirm_reads */
  me.echoes != 0 && majority(voters(me.log), is_in, me.echoes) -> CHECK(I10, !me.is_read_stale); me.echoes = 0
}

/* A crash that keeps some of the unsynced records is an earlier Sync whose messages were lost. */
inline Sync(n) { is_in(n, SLOW_DISKS) -> sync(n) }

inline Crash(n) {
  me.role != IN_DOUBT ->
    step_down(n); me.promised = me.disk_promised; me.log = me.disk_log; me.decided = me.disk_decided
}

/* ---- Disk faults. The log that is left may be any that this node could ever have had. */

#define could_have_had(left, known) (ballot_of(left) <= me.disk_promised && has(left, left) && has(left, known) && \
                                     has(ballot[me.disk_promised].decided, known))

inline Damage(n, left, known) {                        /* Recovery::plan_salvage (S6) */
  damages < DAMAGES && is_in(n, BAD_DISKS) && me.role != IN_DOUBT && could_have_had(left, known) ->
    damages++; step_down(n); me.promised = me.disk_promised; me.lost = greater(me.lost, me.disk_log);
    me.log = left; me.decided = known; sync(n)
}

#define possible_voters(m) (voters(node[m].log) | voters(node[m].decided))
inline Restore(n, left, known) {                       /* a start on an old copy that is detected (OC1) */
  restores < RESTORES && is_in(n, BAD_DISKS) && could_have_had(left, known) ->
    restores++; step_down(n); me.role = IN_DOUBT;
    me.lost = 0; me.promised = ballot_of(left); me.log = left; me.decided = known; sync(n);
    doubt.best_log = left; doubt.best_voters = possible_voters(n); doubt.promised = me.promised; doubt.ends[n] = left
}

inline end_doubt(n) {                                  /* Doubt::findings */
  for (k : 0 .. NODES - 1) {
    if :: obeys(OC5_end) && is_in(k, doubt.best_voters) -> me.lost = greater(me.lost, doubt.ends[k]) :: else fi;
    doubt.ends[k] = 0
  }
  me.role = FOLLOWER; me.promised = (obeys(OC5_ballot) -> doubt.promised : me.promised); sync(n);
  doubt.polls = 0; doubt.best_log = 0; doubt.best_voters = 0; doubt.promised = 0
}

/* Node n tells the restored node m its promise and the end of its durable log. This assumes that no Accepted of m's former
 * process arrives afterwards. */
inline Reply(n, m, stored) {                           /* answer_doubt at n, and Doubt::hear at m */
  node[m].role == IN_DOUBT && m != n && has(me.log, stored) ->
    if :: obeys(OC4) -> me.match[m] = 0 :: else fi;
    doubt.promised = greater(doubt.promised, me.promised);
    doubt.ends[n] = greater(doubt.ends[n], stored);
    if
    :: stored > doubt.best_log || stored == doubt.best_log && size(possible_voters(n)) < size(doubt.best_voters) ->
         doubt.best_log = stored; doubt.best_voters = possible_voters(n)
    :: else
    fi;
    doubt.answered = doubt.answered | only(m) | only(n)
}

inline Poll(n, m) { node[m].role == IN_DOUBT && m != n -> find_shared(me.log, me.disk_log); Reply(n, m, shared) }

/* A poll ends when all voters of the best known log have replied, and the doubt ends with the second poll. */
inline EndPoll(n) {                                    /* Doubt::on_reply */
  me.role == IN_DOUBT && doubt.best_voters != only(n) && (doubt.best_voters & ~doubt.answered) == 0 ->
    doubt.polls++; doubt.answered = 0;
    if :: doubt.polls == (obeys(OC5_two_polls) -> 2 : 1) -> end_doubt(n) :: else fi
}
