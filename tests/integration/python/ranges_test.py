"""Ranges and the parts of a scan on five nodes: by bare stubs, both Python clients, and the command."""

import json
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc
from fixture import BUILD, TIMEOUT_S, Awaited, SdkTest, henge
from henge.v1 import client_pb2 as pb
from henge.v1 import client_pb2_grpc

PREFIX = "{u1}:order:"
KEYS = [f"{PREFIX}{i:04}" for i in range(1200)]


def keys_of(items):
    return [item.key.decode() for item in items]


class RangeTest(SdkTest):
    SIZE = 5

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.others = [f"other:{i}" for i in range(300)] + ["{u1}:name", "{u1}:order;"]
        cls.client.put_many({key: key.encode() for key in KEYS + cls.others}, quorum=3)

    def command(self, *arguments, status=0):
        done = subprocess.run([f"{BUILD}/bin/henge", "--endpoint", self.nodes.endpoints, "--timeout", f"{TIMEOUT_S}s",
                               *arguments], capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout.splitlines(), done.stderr

    def test_both_clients(self):
        for client in self.client, Awaited(self.new_client(henge.AsyncClient)):
            self.assertEqual(keys_of(client.range(PREFIX)), KEYS)
            self.assertEqual(keys_of(client.range(PREFIX, reverse=True, limit=1100)), KEYS[:99:-1])
            page = client.range_page(PREFIX, start=KEYS[5], end=KEYS[12], limit=4)
            self.assertEqual((keys_of(page), page.done, page[0].value), (KEYS[5:9], False, KEYS[5].encode()))
            self.assertIn(page.facts.coordinator, [owner.id for owner in self.client.owners(PREFIX)])
            self.assertEqual(keys_of(client.range(PREFIX, start=KEYS[5], end=KEYS[12], cursor=page.cursor)), KEYS[9:12])
            with self.assertRaisesRegex(henge.InvalidArgument, "another range"):
                client.range_page(PREFIX, cursor=page.cursor)
            with self.assertRaisesRegex(henge.InvalidArgument, "whole hash tag"):
                list(client.range("order:"))
            with self.assertRaisesRegex(henge.InvalidArgument, "limit is 0"):
                list(client.range(PREFIX, limit=0))
            with self.assertRaisesRegex(henge.InvalidArgument, "part is 3"):
                list(client.scan(part=3, parts=3))
            with ThreadPoolExecutor(3) as pool:
                parts = list(pool.map(lambda part, client=client: keys_of(client.scan(part=part, parts=3)), range(3)))
            self.assertTrue(all(parts))
            self.assertCountEqual(sum(parts, []), KEYS + self.others)

    def test_a_bare_stub_at_each_node(self):
        for endpoint in self.nodes.endpoints.split(","):
            with grpc.insecure_channel(endpoint) as channel:
                kv = client_pb2_grpc.KvStub(channel)
                page = kv.Range(pb.RangeRequest(prefix=PREFIX.encode()), timeout=TIMEOUT_S)
                self.assertEqual((page.code, keys_of(page.entries), page.done), (0, KEYS[:1000], False))
                self.assertEqual(kv.Range(pb.RangeRequest(prefix=b"{u1}", mode=7), timeout=TIMEOUT_S).code, 3)

    def test_the_command(self):
        self.assertEqual(self.command("range", PREFIX), (KEYS, ""))
        first, said = self.command("range", PREFIX, "--reverse", "--end", KEYS[1150], "--limit", "1010")
        rest, _ = self.command("range", PREFIX, "--reverse", "--end", KEYS[1150], "--cursor", said.split()[-1])
        self.assertEqual((len(first), first + rest), (1010, KEYS[1149::-1]))
        lines, _ = self.command("range", PREFIX, "--start", KEYS[-1], "-o", "json")
        self.assertEqual([json.loads(line)["key"] for line in lines], KEYS[-1:])
        self.assertIn("whole hash tag", self.command("range", "order:", status=2)[1])
        scanned = [key for part in "01" for key in self.command("scan", "--part", part, "--parts", "2")[0]]
        self.assertCountEqual(scanned, KEYS + self.others)
        lines = [line for part in "012" for line in self.command("export", "--part", part, "--parts", "3")[0]]
        self.assertCountEqual([json.loads(line)["key"] for line in lines], KEYS + self.others)
        self.assertIn("--part", self.command("scan", "--parts", "2", status=2)[1])

    def test_the_command_refuses_a_cursor_in_another_place(self):
        self.client.create_bucket("second")
        scanned = self.command("scan", "--limit", "3")[1].split()[-1]
        ranged = self.command("range", PREFIX, "--limit", "3")[1].split()[-1]
        self.assertEqual(len(self.command("scan", "--cursor", scanned)[0]), len(KEYS + self.others) - 3)
        for cursor, words, why in ((scanned, ["scan", "--bucket", "second"], "another bucket"),
                                   (scanned, ["scan", "--prefix", "other"], "prefix"),
                                   (scanned, ["export", "--part", "1", "--parts", "2"], "part"),
                                   (scanned[:-4], ["scan"], "cursor"),
                                   (scanned, ["range", PREFIX], "not that of a range"),
                                   (ranged, ["scan"], "that of a range")):
            self.assertIn(why, self.command(*words, "--cursor", cursor, status=2)[1])

    def test_a_string_that_is_too_long_for_a_scan(self):
        self.client.execute("SETRANGE", "long", 4 << 20, "x", bucket="typed")
        self.client.execute("SADD", "set", "x", bucket="typed")
        long, members = sorted(self.client.scan(bucket="typed"), key=lambda item: item.key)
        self.assertEqual((long.members_omitted, members.value), (True, None))
        with self.assertRaisesRegex(henge.Error, "too long for a scan"):
            self.fail(long.value)
        self.assertIn("1 string is too long for a scan", self.command("scan", "--bucket", "typed", "-o", "json")[1])

    def test_with_two_dead_owners(self):
        self.client.create_bucket("one", read_quorum=1, write_quorum=3)
        self.client.put("{u1}:one", b"v", bucket="one")
        dead = [owner.id - 1 for owner in self.client.owners(PREFIX)[:2]]
        for node in dead:
            self.nodes.kill(node)
        self.addCleanup(self.nodes.bring_back, *dead)
        page = self.client.range_page(PREFIX, limit=3)
        self.assertEqual((keys_of(page), page.facts.answered, page.facts.fallbacks), (KEYS[:3], 2, 1))
        self.assertRaises(henge.Unavailable, self.client.range_page, PREFIX, strict=True, timeout=0.5)
        for prefix, keys in (PREFIX, KEYS[:3]), ("{u1}:none", []):
            listed, said = self.command("range", prefix, "--limit", "3")
            self.assertEqual(listed, keys)
            self.assertIn("only 1 of the 2 owners", said)
            for client in self.client, Awaited(self.new_client(henge.AsyncClient)):
                with self.assertLogs("henge", "WARNING") as logs:
                    self.assertEqual([item.facts.partial for item in client.range(prefix, limit=3)], [True] * len(keys))
                self.assertIn("only 1 of the 2 owners", logs.output[0])
                told = []
                self.assertEqual(keys_of(client.range(prefix, limit=3, on_partial=told.append)), keys)
                self.assertEqual([facts.primaries for facts in told], [1])
        self.assertEqual(keys_of(self.client.scan(bucket="one")), ["{u1}:one"])
        self.assertEqual(len(self.command("export", "--bucket", "one")[0]), 1)


if __name__ == "__main__":
    unittest.main()
