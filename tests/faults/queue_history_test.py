"""Histories of a queue with one violation each, which the checker has to find, and histories that are allowed."""
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
from queue_history import ATTEMPTS_MAX, Acknowledgement, DeadLetter, Delivery, JobId, QueueHistory  # noqa: E402

JOB = JobId(0, 7)


class QueueChecker(unittest.TestCase):
    def setUp(self) -> None:
        self.history = QueueHistory([(JOB, b"a")], [Delivery(JOB, b"a", 1, asked=1)])

    def add(self, *events: Delivery | Acknowledgement | DeadLetter) -> None:
        self.history.deliveries += [one for one in events if isinstance(one, Delivery)]
        self.history.acknowledgements += [one for one in events if isinstance(one, Acknowledgement)]
        self.history.letters += [one for one in events if isinstance(one, DeadLetter)]

    def assert_found(self, words: str) -> None:
        [problem] = self.history.problems()
        self.assertIn(words, problem)

    def assert_good(self) -> None:
        self.assertEqual([], self.history.problems())

    def test_a_job_that_was_never_delivered_is_lost(self) -> None:
        self.add(Acknowledgement(JOB, "accept", 1, confirmed=2))
        self.history.produced.append((JobId(1, 7), b"b"))
        self.assert_found("job 1/7 is lost")

    def test_a_released_job_that_does_not_return_is_lost(self) -> None:
        self.add(Acknowledgement(JOB, "release", 1, confirmed=2))
        self.assert_found("is lost")
        self.assertEqual([], self.history.contradictions())

    def test_a_rejected_job_without_a_letter_is_lost(self) -> None:
        self.add(Acknowledgement(JOB, "reject", 1, confirmed=2))
        self.assert_found("is lost")

    def test_a_job_whose_producer_got_no_response_need_not_finish(self) -> None:
        self.history.produced.clear()
        self.assert_good()

    def test_an_unconfirmed_accept_may_have_either_outcome(self) -> None:
        self.add(Acknowledgement(JOB, "accept", 1, confirmed=None))
        self.assert_good()
        self.add(Delivery(JOB, b"a", 1, asked=3))
        self.assert_good()

    def test_no_request_after_a_confirmed_accept_gets_the_job(self) -> None:
        self.add(Acknowledgement(JOB, "accept", 1, confirmed=2), Delivery(JOB, b"a", 2, asked=3))
        self.assert_found("after the confirmed accept")

    def test_a_request_that_began_before_the_confirmation_may_get_the_job(self) -> None:
        self.add(Acknowledgement(JOB, "accept", 1, confirmed=2), Delivery(JOB, b"a", 1, asked=1.9))
        self.assert_good()

    def test_no_request_after_a_confirmed_reject_gets_the_job(self) -> None:
        self.add(Acknowledgement(JOB, "reject", 1, confirmed=2), DeadLetter(JOB, b"a", 1), Delivery(JOB, b"a", 2, 3))
        self.assert_found("after the confirmed reject")

    def test_a_confirmed_release_counts_as_an_attempt(self) -> None:
        self.add(Acknowledgement(JOB, "release", 1, confirmed=2), Delivery(JOB, b"a", 2, asked=3),
                 Acknowledgement(JOB, "accept", 2, confirmed=9))
        self.assert_good()
        self.add(Delivery(JOB, b"a", 1, asked=4))
        self.assert_found("after the confirmed release")

    def test_a_job_has_no_more_attempts_than_the_limit(self) -> None:
        self.add(Delivery(JOB, b"a", ATTEMPTS_MAX + 1, asked=3), DeadLetter(JOB, b"a", ATTEMPTS_MAX))
        self.assert_found(f"attempt {ATTEMPTS_MAX + 1} of")

    def test_a_letter_before_the_last_attempt_needs_a_reject(self) -> None:
        self.add(DeadLetter(JOB, b"a", ATTEMPTS_MAX - 1))
        self.assert_found("no worker rejected it")
        self.add(Acknowledgement(JOB, "reject", 1, confirmed=None))
        self.assert_good()

    def test_a_letter_may_be_duplicated_and_be_followed_by_a_late_accept(self) -> None:
        self.add(*[DeadLetter(JOB, b"a", ATTEMPTS_MAX)] * 2, Acknowledgement(JOB, "accept", 1, confirmed=9))
        self.assert_good()

    def test_a_delivery_has_the_produced_value(self) -> None:
        self.add(Delivery(JOB, b"b", 2, asked=2), Acknowledgement(JOB, "accept", 2, confirmed=3))
        self.assert_found("two values")

    def test_a_letter_has_the_produced_value(self) -> None:
        self.add(DeadLetter(JOB, None, ATTEMPTS_MAX))
        self.assert_found("two values")


if __name__ == "__main__":
    unittest.main()
