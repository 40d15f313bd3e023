"""What the producers and workers of a share group were told, and whether that keeps the guarantees of a queue."""
import collections
import dataclasses
from collections.abc import Iterator
from typing import Literal, NamedTuple

ATTEMPTS_MAX = 4
Verdict = Literal["accept", "release", "reject"]


class JobId(NamedTuple):
    partition: int
    offset: int

    def __str__(self) -> str:
        return f"job {self.partition}/{self.offset}"


class Delivery(NamedTuple):
    job: JobId
    value: bytes | None
    attempt: int
    # The request began at this monotonic time.
    asked: float


class Acknowledgement(NamedTuple):
    job: JobId
    verdict: Verdict
    attempt: int
    # This is the time of the successful response. After an error or without a response, the outcome is unknown.
    confirmed: float | None


class DeadLetter(NamedTuple):
    job: JobId
    value: bytes | None
    attempts: int


@dataclasses.dataclass
class QueueHistory:
    # These are the jobs whose producer got a successful response. The topic may have others, too.
    produced: list[tuple[JobId, bytes]] = dataclasses.field(default_factory=list)
    deliveries: list[Delivery] = dataclasses.field(default_factory=list)
    acknowledgements: list[Acknowledgement] = dataclasses.field(default_factory=list)
    letters: list[DeadLetter] = dataclasses.field(default_factory=list)

    def problems(self) -> list[str]:
        """Returns a line for each violation. The group must have finished all produced jobs."""
        return [*self.contradictions(), *self.lost_jobs(), *self.needless_letters()]

    def contradictions(self) -> list[str]:
        """Returns the violations that show even before the group has finished."""
        return [*self.undone_acknowledgements(), *self.wrong_values(), *self.excess_attempts()]

    def jobs_with(self, verdict: Verdict) -> set[JobId]:
        return {one.job for one in self.acknowledgements if one.verdict == verdict}

    def lost_jobs(self) -> Iterator[str]:
        finished = self.jobs_with("accept") | {letter.job for letter in self.letters}
        return (f"{job} is lost: no worker accepted it, and it has no dead letter"
                for job, _ in self.produced if job not in finished)

    def needless_letters(self) -> Iterator[str]:
        """A job may have both a letter and a confirmed accept, since a late accept below the start succeeds (QU10)."""
        rejected = self.jobs_with("reject")
        return (f"{letter.job} has a dead letter after {letter.attempts} attempts, but no worker rejected it"
                for letter in self.letters if letter.attempts < ATTEMPTS_MAX and letter.job not in rejected)

    def undone_acknowledgements(self) -> Iterator[str]:
        by_job = collections.defaultdict(list)
        for one in self.acknowledgements:
            by_job[one.job].append(one)
        for delivery in self.deliveries:
            for one in by_job[delivery.job]:
                is_next_attempt = one.verdict == "release" and delivery.attempt > one.attempt
                if one.confirmed is not None and one.confirmed < delivery.asked and not is_next_attempt:
                    yield (f"{one.job} came again as attempt {delivery.attempt}, for a request that began "
                           f"{delivery.asked - one.confirmed:.3f} s after the confirmed {one.verdict} of attempt "
                           f"{one.attempt}")

    def wrong_values(self) -> Iterator[str]:
        values: dict[JobId, bytes | None] = {}
        for job, value, *_ in (*self.produced, *self.deliveries, *self.letters):
            if values.setdefault(job, value) != value:
                yield f"{job} has two values: {values[job]!r} and {value!r}"

    def excess_attempts(self) -> Iterator[str]:
        return (f"{one.job} came as attempt {one.attempt} of {ATTEMPTS_MAX}"
                for one in self.deliveries if not 1 <= one.attempt <= ATTEMPTS_MAX)

    def summary(self) -> str:
        produced, failed = {job for job, _ in self.produced}, {letter.job for letter in self.letters}
        accepted = (produced & self.jobs_with("accept")) - failed
        confirmed = {one.job for one in self.acknowledgements if one.verdict == "accept" and one.confirmed is not None}
        return (f"{len(produced)} jobs, of which {len(accepted)} were accepted ({len(accepted - confirmed)} without "
                f"a confirmation) and {len(produced & failed)} became dead letters; {len(self.deliveries)} deliveries, "
                f"{len(self.letters) - len(failed)} duplicate letters")
