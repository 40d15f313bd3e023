"""The C++ library against real nodes. Its cases are in tests/library."""
from case import thorough
from closed import Access
from library_stage import LibraryStage
from small_collector import Collector


class Library(LibraryStage):
    def test_opening(self) -> None:
        self.run_cases("Opening")

    def test_closed_cluster(self) -> None:
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.run_cases("Closed")

    def test_exit_fork_and_exec(self) -> None:
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.run_cases("Process")

    def test_tracing(self) -> None:
        collector = Collector()
        self.addCleanup(collector.close)
        self.run_cases("Tracing", "--traces", collector.url)
        appended, put, got = (collector.child_of(span * 16) for span in "abc")
        self.assertEqual(["append orders", "commit", "GET /v1/kv/*"], [span.name for span in (appended, put, got)])
        self.assertEqual(["sync", "sync"], [collector.child_of(span.id).name for span in (appended, put)])

    def test_appending(self) -> None:
        self.run_cases("Appending")

    def test_appending_through_deaths(self) -> None:
        self.run_cases("AppendingThroughDeaths")

    def test_following(self) -> None:
        self.run_cases("Following")

    def test_following_through_deaths(self) -> None:
        self.run_cases("FollowingThroughDeaths")

    def test_keys(self) -> None:
        self.run_cases("Keys")

    def test_keys_through_deaths(self) -> None:
        self.run_cases("KeysThroughDeaths")

    def test_leading(self) -> None:
        self.run_cases("Leading")

    @thorough("a lead has to outlive its TTL of 10 s twice, and then lose it")
    def test_leading_through_deaths(self) -> None:
        self.run_cases("LeadingThroughDeaths")

    def test_announcing(self) -> None:
        self.run_cases("Announcing")

    @thorough("an announcement has to outlive its TTL of 10 s")
    def test_announcing_through_deaths(self) -> None:
        self.run_cases("AnnouncingThroughDeaths")
