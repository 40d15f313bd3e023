/* Takes the steps of consensus.pml in every order. check.py sets the bounds, and the EACH_ and SUM_ macros that follow from
 * them. Nodes are numbered from 0. At first, node 0 leads under ballot 1, and all nodes know that its entry is decided. */
#include "bounds.h"
#define STATE
#define NUMBER byte
#define NONE 255
#define SPAN 10                 /* so entry 23 has ballot 2 and index 3 */
#define ALL_READS 0
#define FIRST 11
#define CHECK(name, condition) if :: !(condition) -> assert(name) :: else fi
bit I1, I3, I4, I10, L11;       /* always false, so that a failed assertion names its invariant */
#include "consensus.pml"

#define STEP(call) :: d_step { printed_after(call) }
#define printed_after(call) call; k = 0; shared = 0; printf("n=%d ", n); printf(#call); \
                            printf(": log %d, decided %d, voters %x\n", me.log, me.decided, voters(me.log))
#define WITH(Step, x)    STEP(Step(n, x))
#define LEAVING(Step, e) STEP(Step(n, e, FIRST)) STEP(Step(n, e, e))

proctype Member(byte n) {
  do
  EACH_BALLOT(WITH, Stand)  EACH_BALLOT(WITH, Promise)  EACH_NODE(WITH, Adopt)  STEP(Lead(n))
  STEP(Append(n))  EACH_BALLOT(WITH, Accept)  EACH_INDEX(WITH, Decide)
#if CHANGES
  EACH_NODE(WITH, ChangeVote)
#endif
#if SLOW_DISKS
  STEP(Sync(n))  STEP(Crash(n))
#endif
#if STRAY_BALLOTS
  EACH_BALLOT(WITH, Hear)
#endif
#if SNAPSHOTS
  EACH_INDEX(WITH, Learn)  EACH_INDEX(WITH, Install)
#endif
#if READS
  STEP(BeginRead(n))  EACH_BALLOT(WITH, Echo)  STEP(ConfirmRead(n))
#endif
#if SNAPSHOTS || DAMAGES || RESTORES
  STEP(AnswerPull(n))
#endif
#if DAMAGES
  EACH_ENTRY(LEAVING, Damage)
#endif
#if RESTORES
  EACH_ENTRY(LEAVING, Restore)  EACH_NODE(WITH, Poll)  STEP(EndPoll(n))
#endif
  od
}

init {
  byte n;
  atomic {
    ballot[1].owner = 0; ballot[1].last = FIRST; ballot[1].entries[1] = FIRST; ballot[1].voters_at[1] = only(VOTERS) - 1;
    node[0].role = LEADER;
    for (n : 1 .. BALLOTS) { ballot[n].decided = FIRST }
    for (n : 0 .. NODES - 1) { me.promised = 1; me.log = FIRST; me.decided = FIRST; sync(n); run Member(n) }
  }
}
