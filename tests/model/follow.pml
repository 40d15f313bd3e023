/* Takes the steps of consensus.pml in the order of `bellwether-simulate --steps`, from standard input. A step that the model
 * does not allow blocks, which Spin reports as an error. Each line also has the node's promise and log after the step. */
#define STATE hidden
#define NUMBER int
#define NONE 2147483647
#define NODES 24
#define BALLOTS 400
#define ENTRIES 4000
#define SPAN 10000
#define VOTERS_MIN 1
#define SLOW_DISKS (only(NODES) - 1)
#define BAD_DISKS SLOW_DISKS
#define APPENDS NONE
#define CHANGES NONE
#define DAMAGES NONE
#define RESTORES NONE
#define ALL_READS 1
#define WITHOUT NOTHING
#define SIX(f, n, ...) f(n, __VA_ARGS__) + f(n + 1, __VA_ARGS__) + f(n + 2, __VA_ARGS__) + \
                       f(n + 3, __VA_ARGS__) + f(n + 4, __VA_ARGS__) + f(n + 5, __VA_ARGS__)
#define SUM_OVER_NODES(f, ...) (SIX(f, 0, __VA_ARGS__) + SIX(f, 6, __VA_ARGS__) + SIX(f, 12, __VA_ARGS__) + SIX(f, 18, __VA_ARGS__))
#define CHECK(name, condition) assert(condition)
#include "consensus.pml"

hidden int is_it, who, x, y, real_promised, real_log;
c_code {
  char step_name[32];
  int followed;
  __attribute__((destructor)) void print_followed(void) { printf("followed %d steps\n", followed); }
}
#define ON(name, ...) c_code { is_it = !strcmp(step_name, #name); }; if :: is_it -> name(__VA_ARGS__); skip :: else fi;

inline FirstEntry(i, set) {
  ballot[1].entries[i] = entry(1, i); ballot[1].voters_at[i] = set; ballot[1].last = entry(1, i);
  for (k : 1 .. BALLOTS) { ballot[k].decided = entry(1, i) }
}

inline FirstMember(n) { me.promised = 1; me.log = ballot[1].last; me.decided = me.log }

init {
  d_step {
    for (k : 0 .. BALLOTS) { ballot[k].owner = NONE }
    for (who : 0 .. NODES - 1) { step_down(who) }
    do
    :: c_code { is_it = scanf("%31s %d %d %d %d %d", step_name, &who, &x, &y, &real_promised, &real_log) == 6; };
       if :: !is_it -> break :: else fi;
       ON(FirstEntry, x, y)  ON(FirstMember, who)
       ON(Stand, who, x)  ON(Promise, who, x)  ON(Hear, who, x)  ON(AnswerPull, who)  ON(Adopt, who, x)  ON(Lead, who)
       ON(Append, who)  ON(ChangeVote, who, x)  ON(Accept, who, x)  ON(Decide, who, x)  ON(Learn, who, x)  ON(Install, who, x)
       ON(Sync, who)  ON(Crash, who)  ON(Damage, who, x, y)
       ON(BeginRead, who)  ON(Echo, who, x)  ON(ConfirmRead, who)
       ON(Restore, who, x, y)  ON(Reply, who, x, y)  ON(EndPoll, who)
       /* A real node in doubt also promises the ballot in its copy, and those that the others have only heard of. */
       if :: is_it && node[who].role != IN_DOUBT && x > node[who].promised -> Hear(who, x) :: else fi;
       assert((node[who].role == IN_DOUBT || node[who].promised == real_promised) && node[who].log == real_log);
       c_code { followed++; }
    od;
    skip
  }
}
