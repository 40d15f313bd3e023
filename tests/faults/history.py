"""What clients asked and were told, and whether the logs of the members agree with it."""
import bisect
import collections
import dataclasses
import itertools

# Answers that say that nothing was stored; `unknown`, and a connection that broke, say nothing.
NOT_STORED = {"no-leader", "not-leader", "no-majority", "busy", "disk-full", "leaving", "retry"}


@dataclasses.dataclass
class Append:
    """One attempt. No two messages are the same, unless an attempt is made again: without a producer id that is another
    append, which may store the same once more."""

    client: str
    messages: tuple  # all of them, one behind the other, or none
    asked: float  # monotonic seconds
    answered: float | None = None
    outcome: str = "unknown"  # or `stored`, or `refused`
    offset: int | None = None  # of the first, if it was told
    ballot: tuple | None = None  # of the leader that acknowledged it, if it is known: (round, priority, id)

    def says(self):
        more = f" and {len(self.messages) - 1} more" if len(self.messages) > 1 else ""
        return f"{self.messages[0]!r}{more}"


@dataclasses.dataclass
class Read:
    """What a reader got from `start` on. One that asks the leader has to see whatever was acknowledged, or read, before."""

    reader: str
    asked: float
    start: int
    messages: list
    answered: float | None = None
    asks_leader: bool = True

    def end(self):
        return self.start + len(self.messages)


@dataclasses.dataclass
class Led:
    """A node that said of itself that it leads."""

    node: int
    ballot: tuple


def problems(appends, reads, logs, led=()):
    """One line for each thing that must not be. `logs`: the whole log of each member, by its name."""
    return [*contradictions(appends, reads, led), *differing(logs),
            *(line for name, log in _different(logs) for line in _against(appends, reads, name, log))]


# ---- without a log: what clients were told contradicts itself

def contradictions(appends, reads, led=()):
    return [*one_leader_each(led), *stale_leaders(appends), *one_place_each(appends), *disagreeing(reads)]


def one_leader_each(led):
    """A ballot has one leader."""
    leaders = collections.defaultdict(set)
    for one in led:
        leaders[one.ballot].add(one.node)
    yield from (f"nodes {sorted(nodes)} lead under the same ballot {ballot}" for ballot, nodes in leaders.items() if len(nodes) > 1)


def stale_leaders(appends):
    """Once a leader has acknowledged something, one of an earlier ballot acknowledges nothing that is asked then."""
    known = [append for append in appends if append.ballot]
    acknowledged = sorted(known, key=lambda append: append.answered)
    latest, turn = None, 0
    for append in sorted(known, key=lambda append: append.asked):
        while turn < len(acknowledged) and acknowledged[turn].answered < append.asked:
            if latest is None or acknowledged[turn].ballot > latest.ballot:
                latest = acknowledged[turn]
            turn += 1
        if latest and append.ballot < latest.ballot:
            yield (f"two leaders acknowledge at once: {append.says()} under ballot {append.ballot}, asked after {latest.says()} "
                   f"was acknowledged under {latest.ballot}")


def one_place_each(appends):
    told = sorted((append for append in appends if append.outcome == "stored" and append.offset is not None),
                  key=lambda append: append.offset)
    for one, other in itertools.pairwise(told):
        if other.offset < one.offset + len(one.messages):
            yield f"{one.says()} at {one.offset} and {other.says()} at {other.offset} were acknowledged at the same offset"


def disagreeing(reads):
    """Readers that saw another order than others."""
    seen = {}
    for read in reads:
        for offset, message in enumerate(read.messages, read.start):
            first, reader = seen.setdefault(offset, (message, read.reader))
            if first != message:
                yield f"{read.reader} read {message!r} at {offset}, where {reader} read {first!r}"
                break


# ---- against the logs

def differing(logs):
    (first, expected), *others = logs.items()
    for name, log in others:
        if log != expected:
            at = next((i for i, (a, b) in enumerate(zip(log, expected)) if a != b), min(len(log), len(expected)))
            yield f"{name} and {first} differ from offset {at} on ({len(log)} and {len(expected)} messages)"


def _different(logs):
    """Those that need to be looked at: of equal ones the first."""
    looked_at = []
    for name, log in logs.items():
        if log not in looked_at:
            looked_at.append(log)
            yield name, log


def _against(appends, reads, name, log):
    places = collections.defaultdict(list)
    for offset, message in enumerate(log):
        places[message].append(offset)
    attempts = collections.defaultdict(list)
    for append in appends:
        attempts[append.messages].append(append)
    yield from (f"{name}: {line}" for group in attempts.values() for line in _each_group(group, places))
    yield from (f"{name}: {line}" for line in _order(attempts, places))
    known = {message for messages in attempts for message in messages}
    yield from (f"{name}: {message!r} at {at[0]} was sent by nobody" for message, at in places.items() if message not in known)
    yield from (f"{name}: {line}" for line in _each_read(appends, reads, log))


def _each_group(attempts, places):
    """All attempts at the same messages."""
    first, *rest = attempts[0].messages
    what, at = attempts[0].says(), places.get(first, [])
    for distance, message in enumerate(rest, 1):
        if places.get(message, []) != [place + distance for place in at]:
            yield f"{what}: a part is stored, or apart: {message!r} is at {places.get(message, [])}, the first one at {at}"
            return
    stored = [append for append in attempts if append.outcome == "stored"]
    in_doubt = sum(append.outcome == "unknown" for append in attempts)
    if len(at) > len(stored) + in_doubt:
        yield (f"{what} is stored {len(at)} times, at {at}; asked for and not refused: {len(stored) + in_doubt}"
               if stored or in_doubt else f"{what} was refused and is stored at {at}")
    if stored and not at:
        yield f"{what} was acknowledged at {stored[0].offset} and is missing"
    elif len(at) < len(stored):
        yield f"{what} was acknowledged {len(stored)} times and is stored {len(at)} times"
    else:
        yield from (f"{what} was acknowledged at {append.offset} and is at {at}"
                    for append in stored if append.offset is not None and append.offset not in at)


def _order(attempts, places):
    """What was asked after something was acknowledged comes behind it."""
    stored = []  # (asked, answered or None, place, which)
    for group in attempts.values():
        at = set(places.get(group[0].messages[0], ()))
        told = [append for append in group if append.outcome == "stored" and append.offset in at]
        stored += [(append.asked, append.answered, append.offset, append) for append in told]
        untold = at - {append.offset for append in told}
        others = [append for append in group if append not in told and append.outcome != "refused"]
        if untold and others:  # which attempt stored which of them is not known; when it was known that all were stored, is
            answered = [append.answered for append in others if append.outcome == "stored"]
            known_at = max(answered) if len(answered) == len(others) == len(untold) else None
            stored.append((min(append.asked for append in others), known_at, min(untold), others[0]))
    acknowledged = sorted(((answered, at, append) for _, answered, at, append in stored if answered is not None),
                          key=lambda one: one[:2])
    latest = None  # of those acknowledged so far, the one that is furthest behind
    turn = 0
    for asked, _, at, append in sorted(stored, key=lambda one: one[0]):
        while turn < len(acknowledged) and acknowledged[turn][0] < asked:
            if latest is None or acknowledged[turn][1] > latest[0]:
                latest = (acknowledged[turn][1], acknowledged[turn][2])
            turn += 1
        if latest and at < latest[0]:
            yield (f"{append.says()} is at {at}, before {latest[1].says()} at {latest[0]}, "
                   "which was acknowledged before it was asked")


def _each_read(appends, reads, log):
    known = sorted([*((append.answered, append.offset + len(append.messages)) for append in appends if append.offset is not None),
                    *((read.answered, read.end()) for read in reads if read.answered is not None)])
    turn, end = 0, 0
    for read in sorted(reads, key=lambda one: one.asked):
        while turn < len(known) and known[turn][0] < read.asked:
            end = max(end, known[turn][1])
            turn += 1
        if read.messages != log[read.start:read.end()]:
            yield f"{read.reader} read other messages from {read.start} on than there are"
        if read.asks_leader and read.end() < end:
            yield f"{read.reader} read up to {read.end()} when {end} messages were acknowledged, or read"


# ---- how well it went

def longest_gap(times, intervals):
    """The longest time without any of these acknowledgements within the intervals (from, until): seconds, and from when on."""
    times = sorted(times)
    longest = (0.0, 0.0)
    for start, end in intervals:
        marks = [start, *times[bisect.bisect_right(times, start):bisect.bisect_left(times, end)], end]
        longest = max([longest, *((later - earlier, earlier) for earlier, later in itertools.pairwise(marks))])
    return longest


def leader_changes(led):
    """As it was seen: a leader that nobody saw is not counted."""
    return max(len({one.ballot for one in led}) - 1, 0)
