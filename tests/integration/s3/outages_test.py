"""Each kind of request outlasts the outage that the manual promises, and so does the command that waits for it."""

import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from backup_case import PREFIX, BackupCase, KeyedNodes
from fake_s3 import AGENT, FakeS3, error

OUTAGE_S = 20
STALL_S = 60
Query = dict[str, str]
KINDS: dict[str, Callable[[str, str, Query], bool]] = {
    "first listing": lambda method, key, query: "list-type" in query,
    "stalled listing": lambda method, key, query: "list-type" in query,
    "listing of all": lambda method, key, query: query.get("prefix") == f"{PREFIX}/",
    "manifest": lambda method, key, query: method == "GET" and key.endswith("manifest"),
    "range": lambda method, key, query: method == "GET" and key.endswith(".sst"),
    "put": lambda method, key, query: method == "PUT",
    "delete": lambda method, key, query: "delete" in query,
    "list of uploads": lambda method, key, query: method == "GET" and "uploads" in query,
    "upload's start": lambda method, key, query: method == "POST" and "uploads" in query,
    "upload's part": lambda method, key, query: "partNumber" in query,
    "upload's end": lambda method, key, query: method == "POST" and "uploadId" in query,
    "web identity": lambda method, key, query: method == "POST" and not query,
    "container": lambda method, key, query: key == AGENT,
}


class Outage:
    """A fault that makes the store fail for OUTAGE_S, beginning with the first request of a kind."""

    def __init__(self, kind: str) -> None:
        self.kind, self.ends_at, self.failed = kind, 0.0, 0

    def __call__(self, method: str, key: str, query: Query) -> tuple[int, str] | str | None:
        if not self.ends_at and KINDS[self.kind](method, key, query):
            self.ends_at = time.monotonic() + OUTAGE_S
        if time.monotonic() >= self.ends_at:
            return None
        self.failed += 1
        if self.kind.startswith("stalled"):
            time.sleep(STALL_S)
        return "drop" if self.failed % 2 else error(503, "ServiceUnavailable")


class OutagesTest(BackupCase):
    def prepare(self, outage: Outage) -> KeyedNodes:
        store = self.enterContext(FakeS3())
        store.fault = outage
        token = self.new_folder() / "token"
        token.write_text("token")
        variables = {
            "container": {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{store.endpoint}/v1/{AGENT}"},
            "web identity": {
                "AWS_WEB_IDENTITY_TOKEN_FILE": token,
                "AWS_ROLE_ARN": "arn:role/a",
                "AWS_ENDPOINT_URL_STS": store.endpoint,
            },
        }
        nodes = self.start(store.endpoint, variables=variables.get(outage.kind))
        self.write(nodes, [f"large{i}" for i in range(120 if outage.kind.startswith("upload") else 1)])
        return nodes

    def use(self, nodes: KeyedNodes) -> None:
        for line in "create first", "verify first", "delete first --yes":
            self.henge(nodes, f"backup {line}")

    def test_each_kind_of_request(self) -> None:
        with ThreadPoolExecutor(len(KINDS)) as pool:
            runs = {outage: pool.submit(self.use, self.prepare(outage)) for outage in map(Outage, KINDS)}
        for outage, run in runs.items():
            with self.subTest(outage.kind):
                run.result()
                self.assertGreater(outage.failed, 0)


if __name__ == "__main__":
    unittest.main()
