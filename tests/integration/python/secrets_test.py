"""Nothing that a client gets tells of a bucket in which it has no role.

Each bucket and each key of the others has PLANTED in its name, and the tests search all replies for that word.
"""

import contextlib
import hashlib
import socket
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

import grpc
from fixture import BUILD, TIMEOUT_S, TOP, RedisNodes, henge
from henge.v1 import admin_pb2 as admin
from henge.v1 import admin_pb2_grpc, client_pb2_grpc
from henge.v1 import client_pb2 as pb

sys.path.append(str(TOP / "tests/integration/resp"))
from wire import Client as RedisClient

PLANTED = "zq7"
# The kinds of the hidden buckets. Each name is one letter away from a name that the clients may use.
HIDDEN = {"carts": "--read-quorum 2 --write-quorum 2", "locks": "--kind linearizable",
          "db": "--kind typed --redis-db 3",
          "slots": "--kind typed --placement spread --tablets per-slot --redis-db 4",
          "wide": "--kind typed --placement spread --tablets 4 --redis-db 5",
          "hot": "--kind cache --max-memory 9MiB --redis-db 6"}
OWN = {"own": "", "own-locks": "--kind linearizable", "own-db": "--kind typed --redis-db 1",
       "own-slots": "--kind typed --placement spread --tablets per-slot --redis-db 2"}
NEAR = "carts-zq"
ROLES = {"ops": {"*": "admin"},
         "tenant": dict.fromkeys([*OWN, NEAR], "admin"),
         "auditor": {"*": "read", "redis-0": "none", **{f"{name}-{PLANTED}": "none" for name in HIDDEN}}}
CLIENTS = "tenant", "auditor"
# Redis database 0 lies in the partition of the tag "redis", and the other keys have that tag, too.
KEYS = [f"{{redis}}{PLANTED}:{i}" for i in range(20)]
SLOT = 1151


class SecretsTest(unittest.TestCase):
    folder: Path
    nodes: RedisNodes

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-secrets-")))
        rules = ""
        for name, roles in ROLES.items():
            (cls.folder / name).write_text(name)
            (cls.folder / name).chmod(0o600)
            listed = ", ".join(f'"{bucket}" = "{role}"' for bucket, role in roles.items())
            digest = hashlib.sha256(name.encode()).hexdigest()
            rules += f'[{name}]\ntokens = ["sha256:{digest}"]\nbuckets = {{ {listed} }}\n'
        (cls.folder / "access.toml").write_text(rules)
        settings = ["--access-file", str(cls.folder / "access.toml"), "--memcached-listen", "127.0.0.1:0",
                    "--memcached-bucket", f"hot-{PLANTED}"]
        cls.nodes = cls.enterClassContext(RedisNodes(cls.folder / "nodes", settings, cls.folder / "ops", size=4))
        for name, options in [*OWN.items(), *((f"{name}-{PLANTED}", options) for name, options in HIDDEN.items())]:
            cls.nodes.change_bucket(f"create {name} {options}")
        with henge.Client(cls.nodes.endpoints, token="ops", timeout=TIMEOUT_S) as ops:
            with contextlib.closing(RedisClient(cls.nodes.resp_port(0))) as redis:
                assert redis.lines("AUTH ops", *(f"SET {key} v" for key in KEYS)) == ["+OK"] * (len(KEYS) + 1)
            for name in HIDDEN:
                ops.put_many(dict.fromkeys(KEYS, b"v"), bucket=f"{name}-{PLANTED}")
                ops.get_many(KEYS, bucket=f"{name}-{PLANTED}")
        cls.nodes.await_state()

    def setUp(self) -> None:
        channel = self.enterContext(grpc.insecure_channel(self.nodes.endpoints.split(",")[0]))
        self.kv, self.admin = client_pb2_grpc.KvStub(channel), admin_pb2_grpc.AdminStub(channel)

    def clean(self, reply: Any) -> Any:
        """Returns `reply`, after it has searched it for the planted word."""
        found = reply.SerializeToString().decode("latin-1") if hasattr(reply, "SerializeToString") else str(reply)
        self.assertFalse(PLANTED in found, found[max(found.find(PLANTED) - 200, 0):][:400])
        return reply

    def call(self, user: str, method: Callable[..., Any], request: Any) -> Any:
        """Returns the reply of a call, the first one of a stream, or the text of its error."""
        try:
            reply = method(request, metadata=[("authorization", f"Bearer {user}")], timeout=TIMEOUT_S)
            return self.clean(next(reply) if isinstance(reply, grpc.Call) else reply)
        except grpc.RpcError as error:
            return self.clean(error.details())

    def redis(self, user: str) -> RedisClient:
        client = self.enterContext(contextlib.closing(RedisClient(self.nodes.resp_port(0))))
        self.assertEqual(client("AUTH", user), "+OK")
        return client

    def assert_that_an_empty_bucket_is_one_page(self) -> None:
        self.assertEqual(self.redis("ops")("CLUSTER", "KEYSLOT", "redis"), SLOT)
        for bucket in OWN:
            for options in {}, {"part": SLOT, "parts": 16384}, {"prefix": b"{redis}"}:
                page = self.call("tenant", self.kv.Scan, pb.ScanPageRequest(bucket=bucket, bytes_max=1, **options))
                self.assertEqual((page.code, page.done, page.partitions_done), (0, True, 16384), (bucket, options))
        redis = self.redis("tenant")
        for database in 1, 2:
            self.assertEqual(redis.lines(f"SELECT {database}", "SCAN 0 COUNT 1", f"SCAN {SLOT * 256} COUNT 1", "KEYS *",
                                         "RANDOMKEY", "DBSIZE"), ["+OK", ["0", []], ["0", []], [], None, 0])

    def test_the_pages_of_a_bucket_among_others(self) -> None:
        self.assert_that_an_empty_bucket_is_one_page()  # First, since the keys below leave tombstones.
        own = [f"{{redis}}own:{i}".encode() for i in range(8)]
        client = self.enterContext(henge.Client(self.nodes.endpoints, token="tenant", timeout=TIMEOUT_S))
        for bucket in OWN:
            client.put_many(dict.fromkeys(own, b"v"), bucket=bucket)
            self.addCleanup(client.delete_many, own, bucket=bucket)
            requests = [(self.kv.Scan, pb.ScanPageRequest(bucket=bucket, bytes_max=1, knows_types=True))]
            if bucket == "own":
                requests.append((self.kv.Range, pb.RangeRequest(bucket=bucket, prefix=b"{redis}", bytes_max=1)))
            for method, request in requests:
                pages = [self.call("tenant", method, request)]
                while not pages[-1].done:
                    self.assertEqual(pages[-1].message, "")
                    request.cursor = pages[-1].cursor
                    pages.append(self.call("tenant", method, request))
                self.assertCountEqual([entry.key for page in pages for entry in page.entries], own)
                self.assertLessEqual(len(pages), len(own) + 1)
            if bucket != "own-db":
                self.assertTrue(self.call("tenant", self.kv.Watch, pb.WatchRequest(bucket=bucket, prefix=True)).changes)

    def test_no_error_suggests_a_hidden_bucket(self) -> None:
        get = pb.Request(op=pb.OP_GET, bucket=NEAR, key=b"k")
        watch = pb.WatchRequest(bucket=NEAR, key=b"k")
        execute = pb.ExecuteRequest(bucket=NEAR, commands=[{"words": [b"GET", b"k"]}])
        for user in CLIENTS:
            calls = [(self.kv.Get, get), (self.kv.Session, iter([pb.ClientFrame(requests=[get])])),
                     (self.kv.Scan, pb.ScanPageRequest(bucket=NEAR)), (self.kv.Watch, watch),
                     (self.kv.Range, pb.RangeRequest(bucket=NEAR, prefix=b"{k}")), (self.kv.Execute, execute),
                     (self.kv.WatchMany, iter([pb.WatchOrders(open=[{"id": 1, "request": watch}])])),
                     (self.admin.Explain, admin.ExplainRequest(bucket=NEAR, key=b"k")),
                     (self.admin.ConvertBucket, admin.ConvertBucketRequest(name=NEAR))]
            if user == "tenant":
                calls += [(self.admin.ChangeBucket, admin.ChangeBucketRequest(action=action, name=NEAR, ttl_ms=1000))
                          for action in (admin.BUCKET_ACTION_SET, admin.BUCKET_ACTION_DROP)]
            for method, request in calls:
                self.assertIn("no bucket is named", str(self.call(user, method, request)))

    def test_no_refusal_names_the_bucket_of_a_database(self) -> None:
        for user in CLIENTS:
            refusals = self.clean(self.redis(user).lines(
                "SELECT 1", "SWAPDB 1 3", "FLUSHALL", "EVAL_RO \"redis.call('select', 3) return "
                "redis.call('get', 'k')\" 0", "SELECT 3", "GET k", "SCAN 0", "DBSIZE", "SUBSCRIBE c"))
            self.assertTrue(all(reply == "+OK" or reply.startswith("-") for reply in refusals), refusals)
            execute = pb.ExecuteRequest(redis_db=3, commands=[{"words": [b"GET", b"k"]}])
            self.assertIn("lacks the role", str(self.call(user, self.kv.Execute, execute)))
        number = admin.ChangeBucketRequest(action=admin.BUCKET_ACTION_SET, name="own-db", redis_db=3)
        self.assertIn("lacks the role", self.call("tenant", self.admin.ChangeBucket, number).message)

    def test_the_view_of_the_cluster(self) -> None:
        # The quorums of a hidden bucket would no longer overlap, so a rule of the plan names it.
        self.nodes.run(["cluster", "replicas", "4"], TIMEOUT_S)
        self.nodes.await_state()
        self.addCleanup(self.nodes.run, ["cluster", "replicas", "3"], TIMEOUT_S)
        for user, buckets in ("tenant", [*OWN]), ("auditor", ["default", *OWN]):
            ring = self.call(user, self.admin.GetRing, admin.RingRequest())
            self.assertCountEqual([one.name for one in ring.buckets], buckets)
            for knows in {}, {"knows_replica_changes": True}:
                reply = self.call(user, self.admin.GetClusterState, admin.ClusterStateRequest(**knows))
                self.assertIn(b"own-db", reply.state)
            status = self.call(user, self.admin.GetNodeStatus, admin.NodeStatusRequest(hot_keys=True))
            self.assertEqual(sum(keys.live for keys in status.keys), 0)
            self.assertEqual([figure.value for figure in status.figures if figure.name == "henge_keys"], [0])
            self.assertNotIn(SLOT, status.tablet_bytes)
            for method, request in ((self.admin.GetPlan, admin.PlanRequest()),
                                    (self.admin.OrderSites, admin.SitesRequest()),
                                    (self.admin.GetBackups, admin.BackupsRequest())):
                self.call(user, method, request)
            for line in "status", "status -o json", "ring -o json", "bucket list", "cluster plan", "scan --bucket own":
                done = subprocess.run([f"{BUILD}/bin/henge", "--endpoint", self.nodes.endpoints, "--token-file",
                                       self.folder / user, *line.split()], capture_output=True, timeout=TIMEOUT_S,
                                      check=False)
                self.assertEqual(self.clean(done).returncode, 0, done)
        ring = self.admin.GetRing(admin.RingRequest(), metadata=[("authorization", "Bearer ops")], timeout=TIMEOUT_S)
        self.assertIn(f"db-{PLANTED}", [one.name for one in ring.buckets])

    def test_the_counts_and_channels_of_the_redis_port(self) -> None:
        ops = self.redis("ops")
        self.assertNotEqual(ops.info()["used_memory_caches"], "0")
        ops("SUBSCRIBE", f"__keyspace@3__:{KEYS[0]}")
        self.assertEqual(len(self.redis("ops")("PUBSUB", "CHANNELS")), 1)
        for user in CLIENTS:
            redis = self.redis(user)
            self.assertEqual(redis.lines("SELECT 1", "PUBSUB CHANNELS"), ["+OK", []])
            self.assertEqual(redis("PUBSUB", "NUMSUB", f"__keyspace@3__:{KEYS[0]}")[1], 0)
            self.clean(redis.lines("SELECT 6", "INFO everything", "CONFIG GET *", "SLOWLOG GET", "CLUSTER NODES"))
            info = redis.info()
            self.assertEqual({info[name] for name in ("used_memory_caches", "keyspace_hits", "maxmemory")}, {"0"})
            self.assertFalse({"db0", "db3", "db4", "db5", "db6"} & set(info))

    def test_the_memcached_port(self) -> None:
        with socket.create_connection(("127.0.0.1", self.nodes.port(0, "memcached")), TIMEOUT_S) as connection:
            connection.sendall(b"set a 0 0 13\r\ntenant tenant\r\nget k\r\nstats reset\r\nstats\r\nquit\r\n")
            replies = self.clean(connection.makefile("rb").read().decode())
        self.assertEqual(replies.count("lacks the role"), 2)
        self.assertIn("STAT curr_items 0\r\n", replies)


if __name__ == "__main__":
    unittest.main()
