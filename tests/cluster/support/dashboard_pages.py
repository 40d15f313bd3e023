"""What the browser tests of queues and keys have in common."""
import json
import pathlib
from collections.abc import Callable
from typing import Any

import dashboard_test
import proxy_test
from harness.browser import Page
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import TimedOut, until

NARROW = {"width": 375, "height": 700}
MARKUP = "<img src=x onerror="


class PageTest(dashboard_test.InBrowser):
    def show(self, node: Node, view: str) -> Page:
        self.open(node).go(f"#/{view}")
        return self.page

    def show_below_a_path(self, node: Node, view: str, directives: str = "") -> Page:
        if not proxy_test.NGINX:
            self.skipTest("there is no nginx here: apt-get install nginx-light")
        port = proxy_test.start_nginx(self, f"location /bellwether/ {{ proxy_pass http://{node.address}/; "
                                            f"proxy_set_header Host $http_host; {directives} }}")
        self.addCleanup(self.page.open, "about:blank")
        self.page.open(f"http://127.0.0.1:{port}/bellwether/#/{view}")
        return self.page

    def tearDown(self) -> None:
        self.assertEqual([], [complaint for complaint in self.page.complaints if not complaint.startswith("network")])
        super().tearDown()

    def call(self, method: str, path: str, body: Any = b"") -> bytes:
        reply = curl(self.leader, path, "--path-as-is", "-X", method, "--data-binary", "@-",
                     stdin=body if isinstance(body, bytes) else json.dumps(body).encode())
        self.assertEqual(200, reply.status, reply.body)
        return bytes(reply.body)

    def expect(self, look: Callable[[], Any], expected: Any) -> None:
        try:
            until(lambda: look() == expected, f"the page shows {expected}")
        except TimedOut as error:
            raise TimedOut(f"{error}, not {look()}; it says: {self.page.text('body')!r}") from None

    def see_rows(self, table: str, *expected: list[str]) -> None:
        """Compares the first cells of each row."""
        width = len(expected[0]) if expected else 0
        self.expect(lambda: [row[:width] for row in self.page.rows(table)], list(expected))

    def see_facts(self, expected: dict[str, str]) -> None:
        def shown() -> dict[str, str]:
            facts = self.page.value("Object.fromEntries([...document.querySelectorAll('.facts div')]"
                                    ".map(fact => [...fact.children].map(part => part.textContent)))")
            return {name: facts.get(name) for name in expected}
        self.expect(shown, expected)

    def buttons(self) -> list[str]:
        return list(self.page.value("[...document.querySelectorAll('#view button')]"
                                    ".filter(button => button.checkVisibility()).map(button => button.textContent)"))

    def check_page(self, name: str) -> None:
        """Users' text has stayed text, and the page fits a small phone."""
        self.assertEqual(0, self.page.value("document.querySelectorAll(':is(main, dialog) :is(img, script)').length"))
        self.assertNotIn("\u202e", self.page.text("body"))
        for kind, look in (("narrow", NARROW), ("wide", {"width": 1280})):
            self.page.look(**look)
            self.expect(lambda: self.page.value("[innerWidth, document.documentElement.scrollWidth <= innerWidth]"),
                        [look["width"], True])
            if self.folder:
                self.page.screenshot(pathlib.Path(self.folder) / f"{name}-{kind}.png")
