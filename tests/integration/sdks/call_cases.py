"""The calls that the manual's table lists for the SDK, its page's examples, and its errors."""

import contextlib
import os
import re

from callers import CALL_MS, FAILOVER_MS, Sdk, connected, started
from fixture import TOP, SdkTest, processes
from links import Link

FENCES = {"go": "go", "java": "java", "node": "ts"}
HEADINGS = {"cpp": "C++", "python": "Python", "go": "Go", "java": "Java", "node": "Node"}
ANY = ...
# For each row of the table: calls with their bucket and their argument, and the result of each.
PROBES = {
    "get, put, delete": [("write", "default", "K=1", ANY), ("get", "default", "K", ["1"]),
                         ("delete", "default", "K", ANY), ("get", "default", "K", [])],
    "conditional writes": [("put-if-absent", "linearizable", "K", ANY), ("put-if-unchanged", "default", "K", ANY),
                           ("get", "default", "K", ["2"])],
    "a put if the key is absent": [("write-absent", "default", "K=1", ANY), ("get", "default", "K", ["1"])],
    "transactions": [("transact", "typed", "put,Ka,1,,absent=increment,Kb,2,,", ANY),
                     ("get-many", "typed", "Ka=Kb", [["1"], ["2"]])],
    "updates": [("add", "default", "K=a", ANY), ("add", "default", "K=a", ANY), ("get", "default", "K", ["a"])],
    "expiry": [("put", "default", "K", ANY), ("touch", "default", "K", ANY), ("persist", "default", "K", ANY)],
    "batches": [("put-many", "default", "Ka=Kb", ANY), ("get-many", "default", "Ka=Kc=Kb", [["2"], [], ["2"]]),
                ("delete-many", "default", "Ka=Kb", ANY), ("get-many", "default", "Ka=Kb", [[], []])],
    "counters": [("increment", "linearizable", "K", ANY), ("get", "linearizable", "K", ["1"])],
    "scans and ranges": [("put", "default", "{r}", ANY), ("range", "default", "{r}", ["{r}"]),
                         ("scan", "default", "{r}", ["{r}"])],
    "pages with a cursor": [("range-page", "default", "{p}==1", ANY), ("scan-page", "default", "{p}==1", ANY)],
    "a range's keys alone": [("put", "default", "{o}", ANY), ("range-items", "default", "{o}=1", ANY)],
    "counting and deleting a range": [("put", "default", "{d}", ANY),
                                      ("count-range", "default", "{d}===", {"count": 1, "cursor": ""}),
                                      ("delete-range", "default", "{d}===", {"count": 1, "cursor": ""}),
                                      ("get", "default", "{d}", [])],
    "locks": [("lock", "linearizable", "K=60000=a", ANY), ("held", "linearizable", "K", True),
              ("unlock", "linearizable", "K", ANY)],
    "elections": [("campaign", "linearizable", "K=60000=a", ANY), ("leader", "linearizable", "K", "a")],
    "watches": [("put", "default", "K", ANY), ("watch", "default", "K=0", 1)],
    "typed values": [("put-json", "default", "K=1", ANY), ("get-json", "default", "K", {"items": [1]})],
    "a Redis command": [("command", "typed", "SET=K=*5", 2), ("command", "typed", "GET=K", 5)],
    "creating a bucket": [("create-bucket", "from-the-table", "versioned", ANY), ("put", "from-the-table", "K", ANY)],
    "Redis transactions": [("transaction", "typed", "K", ANY), ("get", "typed", "K", ["2"])],
    "blocking Redis commands": [("command", "typed", "RPUSH=K=a", ANY), ("blocking-pop", "typed", "K", ANY),
                                ("command", "typed", "LRANGE=K=0=-1", 0)],
    "cached functions": [("compute", "cache", "K", "2"), ("get", "cache", "K", ANY)],
    "live maps": [("put", "default", "{m}", ANY), ("live-map", "default", "{m}", {"{m}": "2"})],
}


def table_of_calls():
    """Returns the cell of the SDK under test for each row."""
    page = (TOP / "docs/reference/sdks/README.md").read_text()
    head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in page.splitlines() if line[:1] == "|")
    return {row[0]: row[head.index(HEADINGS[Sdk.language])] for row in rows}


class CallsTest(SdkTest):
    def test_the_table_of_calls(self):
        table, page = table_of_calls(), (TOP / f"docs/reference/sdks/{Sdk.language}.md").read_text()
        self.assertCountEqual(table, PROBES)
        call = self.enterContext(connected(self.nodes.endpoints))
        for number, (row, cell) in enumerate(table.items()):
            with self.subTest(row):
                self.assertEqual([name for name in re.findall("`(.+?)`", cell) if name not in page], [])
                for name, bucket, word, result in PROBES[row] if cell != "no" else ():
                    found = call.result(name, bucket, word.replace("K", f"row{number}:"))
                    self.assertTrue(result is ANY or found == result, (name, found))

    def test_a_closed_client_leaves_nothing_behind(self):
        with connected(self.nodes.endpoints) as call:
            self.assertEqual({call("put", "default", key, CALL_MS) for key in range(20)}, {"ok"})
            self.assertGreater(call.sockets(), 0)
            self.assertEqual(call("close", "-", "-", CALL_MS), "ok")
            self.until("the end of its connections", lambda: call.sockets() == 0)
            self.assertRegex(call("put", "default", "late", CALL_MS), "^not-applied ")
            self.assertIn("closed", call("message", "-", "-", 0))

    def test_behind_a_load_balancer_it_dials_nothing_else(self):
        balancer = self.enterContext(contextlib.closing(Link(self.nodes.client_ports[0])))
        with connected(f"127.0.0.1:{balancer.port}", FAILOVER_MS, "endpoints_only=1") as call:
            self.assertEqual({call("put", "default", key, CALL_MS) for key in range(20)}, {"ok"})
            balancer.set_broken(True)
            self.assertNotEqual(call("get", "default", 0, 500), "ok")
            balancer.set_broken(False)
            self.assertEqual(call("get", "default", 0, CALL_MS), "ok")

    def test_wrong_addresses_are_named(self):
        unused = f"127.0.0.1:{processes.free_ports(1)[0]}"
        for address, code in (unused, "UNAVAILABLE"), ("127.0.0.1:port", "INVALID_ARGUMENT"):
            with self.subTest(address), started(address, FAILOVER_MS) as call:
                self.assertRegex(call.greeting, f"^{code} .*{address}")

    def test_wrong_arguments_are_explained(self):
        with connected(self.nodes.endpoints) as call:
            for words, ending, message in ((("put", "default", "k" * 5000), "INVALID_ARGUMENT", "key"),
                                           (("put", "none", "k"), "NOT_FOUND", "none"),
                                           (("get", "none", "k"), "NOT_FOUND", "none"),
                                           (("increment", "default", "k"), "[A-Z_]+", "linearizable")):
                self.assertRegex(call(*words, CALL_MS), f"^not-applied {ending}$")
                self.assertIn(message, call("message", "-", "-", 0))


class LanguageTest(SdkTest):
    """C++ and Python have theirs in tests/unit/client and tests/integration/python."""

    def test_the_tests_of_the_language(self):
        Sdk.order("test", Sdk.directory, env={**os.environ, "HENGE_ENDPOINTS": self.nodes.endpoints})


class PageTest(SdkTest):
    SIZE = 1  # A newcomer tries the page on one node.

    def test_the_examples_of_its_page(self):
        page = (TOP / f"docs/reference/sdks/{Sdk.language}.md").read_text()
        examples = re.findall(rf"```{FENCES[Sdk.language]}\n(.*?)```", page, re.DOTALL)
        self.assertIn("opentelemetry", "".join(examples))
        for example in examples:
            file = self.folder / "example"
            file.write_text(example.replace("127.0.0.1:7400", self.nodes.endpoints))
            self.assertNotEqual(Sdk.order("example", Sdk.directory, file), "")
