"""Checks what applications have believed. An application prints lines of the form `TIME VERB SUBJECT DETAIL`:

    leads LOCK TERM       It believes that it holds the lock. It repeats this ten times a second.
    released LOCK TERM    Its key in etcd's queue was still there at the end of the term.
    sees KEY:WATCH VALUE  The values of a key only grow.
    interrupted ANY WHY   A call has failed, as it may when the application's member stops.
    lost ANY WHY          A session or a watch has ended that should outlast the restart of a member.
    wrong ANY WHAT        The application has seen something that no fault excuses.
    finished ANY DETAIL   It has carried out an order.

A lock named steady-* is held for as long as possible. One named busy-* changes hands all the time.
"""
import dataclasses
import math
from typing import NamedTuple

# etcd's client counts the TTL from the arrival of a response, and looks at that deadline once a second. So the holder
# of an expired lease learns of it late, also with real etcd. The other two seconds are for a busy machine.
ETCD_OVERLAP_S = 3
# After a pause, a member needs time to notice that it is alone, and a delayed renewal counts for a whole TTL.
AFTER_PAUSE_S = 12
# The report of a failed call may come this long after its cause has ended.
REPORT_DELAY_S = 3


class Application(NamedTuple):
    client: str
    machine: str
    members: tuple[str, ...]

    def __str__(self):
        return f"{self.client} on {self.machine}"


class Report(NamedTuple):
    time: float
    who: Application
    verb: str
    subject: str
    detail: str


@dataclasses.dataclass
class Fault:
    """The kind is "down", "paused" or "cut off" for one member, or "stall" for a time without acknowledged writes."""
    kind: str
    member: str
    began: float
    ended: float = math.inf

    def covers(self, time, afterwards):
        return self.began <= time <= self.ended + afterwards


@dataclasses.dataclass
class Term:
    who: Application
    lock: str
    began: float
    ended: float
    was_released: bool = False


def terms_in(reports):
    terms = {}
    for report in reports:
        key = report.who, report.subject, report.detail
        if report.verb == "leads":
            terms.setdefault(key, Term(report.who, report.subject, report.time, report.time)).ended = report.time
        elif report.verb == "released":
            terms[key].was_released = True
    return sorted(terms.values(), key=lambda term: term.began)


def may_overlap(term, seconds, faults):
    """Returns whether the real server, too, could have left this holder in the dark for so long."""
    if term.who.client not in ("etcd", "consul") or term.was_released:
        return False
    if term.who.client == "etcd" and seconds <= ETCD_OVERLAP_S:
        return True
    return any(fault.kind == "paused" and fault.member in term.who.members and fault.covers(term.ended, AFTER_PAUSE_S)
               for fault in faults if fault.began < term.ended - seconds)


def rival_leaders(reports, faults):
    running = []
    for term in terms_in(reports):
        running = [earlier for earlier in running if earlier.ended > term.began]
        for earlier in running:
            seconds = earlier.ended - term.began
            if earlier.lock == term.lock and not may_overlap(earlier, seconds, faults):
                yield term.began, f"{term.lock}: {term.who} leads, and {earlier.who} goes on for {seconds:.1f} s"
        running.append(term)


def values_that_go_back(reports):
    latest = {}
    for report in reports:
        if report.verb == "sees":
            before = latest.get((report.who, report.subject), "")
            if report.detail < before:
                yield report.time, f"{report.subject}: {report.who} sees {report.detail!r} after {before!r}"
            latest[report.who, report.subject] = report.detail


def is_needless(report, faults):
    """Returns whether a wait has ended that should have gone on, given that the cluster had its majority."""
    def explains(fault):
        is_own_member = fault.kind == "down" and fault.member in report.who.members
        return fault.kind == "stall" or (is_own_member and report.verb == "interrupted")
    return report.verb in ("interrupted", "lost") and not any(
        explains(fault) and fault.covers(report.time, REPORT_DELAY_S) for fault in faults)


def problems(reports, faults, ordinary_until):
    """Returns pairs of a time and a text. Before `ordinary_until` there were only elections and single restarts."""
    found = [*rival_leaders(reports, faults), *values_that_go_back(reports)]
    first_times = {}
    for report in reports:
        if report.verb == "wrong" or (report.time < ordinary_until and is_needless(report, faults)):
            first_times.setdefault(f"{report.subject}: {report.who}: {report.verb}: {report.detail}", report.time)
    return sorted(found + [(time, text) for text, time in first_times.items()])
