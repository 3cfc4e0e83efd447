"""No single client takes all the time or the memory of a node."""

import concurrent.futures
import hashlib
import os
import unittest

from wire import TIMEOUT_S, PortTest, encode

MIB = 1 << 20
COLD_KEYS = int(os.environ.get("KEYS", "4000"))
SLOW_LIBRARY = """#!lua name=slow
local one = 'x' for i = 1, 22 do one = one .. one end
local other = one .. 'y'
while one < other do end"""


class SmallNodeTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--limits-command-size=16MiB", "--limits-command-memory=32MiB")

    def test_what_does_not_fit_is_refused_by_name(self):
        client, item = self.connect(), "v" * 7 * MIB
        for words in (["RPUSH", "list", item, item, item],
                      ["EVAL", "for i = 1, 4 do redis.call('rpush', 'list', ARGV[1]) end", 0, item]):
            self.assertRegex(client(*words), "^-OOM .*limits.command_size")
        self.assertEqual(client("RPUSH", "list", item, item), 2)

    def test_long_names_count_as_further_keys(self):
        script = "local name = string.rep('k', 4000) for i = 1, 100000 do redis.call('exists', i .. name .. i) end"
        self.assertRegex(self.connect()("EVAL_RO", script, 0), "^-ERR .*fewer with long names")

    def test_large_commands_share_their_room(self):
        def push(number):
            client = self.connect()
            return client("RPUSH", f"shared{number}", *["v" * 5 * MIB] * 3), client("DEL", f"shared{number}")

        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            replies = list(pool.map(push, range(10)))
        self.assertIn((3, 1), replies)
        for reply, deleted in set(replies) - {(3, 1)}:
            self.assertRegex(reply, "^-OOM .*limits.command_memory")
            self.assertEqual(deleted, 0)
        self.assertEqual(push(10), (3, 1))

    def test_stalled_clients_leave_their_room_to_others(self):
        items, stalled, other = ["v" * 5 * MIB] * 3, [self.connect(), self.connect()], self.connect()
        command = encode("RPUSH", "stalled", *items)
        for client in stalled:
            client.socket.sendall(command[:-10])
        self.nodes.await_that("room", lambda: other("RPUSH", "other", *items) == 3, TIMEOUT_S)
        for client, length in zip(stalled, (3, 6), strict=True):
            client.socket.sendall(command[-10:])
            self.assertEqual(client.read(), length)


class LibraryTest(PortTest):
    @classmethod
    def setUpClass(cls):
        path = cls.new_folder() / "access.toml"
        path.write_text("".join(f'[{role}]\ntokens = ["sha256:{hashlib.sha256(role.encode()).hexdigest()}"]\n'
                                f'buckets = {{ "*" = "{role}" }}\n' for role in ("read", "write")))
        cls.start(f"--access-file={path}")

    def test_a_slow_body_is_stopped_and_needs_the_role(self):
        for role, reply in ("read", "^-NOPERM"), ("write", "FUNCTION LOAD timeout"):
            client = self.connect()
            self.assertEqual(client("AUTH", role), "+OK")
            self.assertRegex(client("FUNCTION", "LOAD", SLOW_LIBRARY), reply)


class ColdKeysTest(PortTest):
    @classmethod
    def setUpClass(cls):
        cls.start(size=3)

    def test_a_script_does_not_start_over_for_each_cold_key(self):
        each = f"local sum = 0 for i = 1, {COLD_KEYS} do sum = sum + redis.call(%s) end return sum"
        self.assertEqual(self.connect()("EVAL", each % "'hset', 'item:' .. i, 'n', 2", 0), COLD_KEYS)
        self.nodes.restart_with()
        self.assertEqual(self.connect()("EVAL", each % "'hget', 'item:' .. i, 'n'", 0), 2 * COLD_KEYS)
        self.assertLess(sum(self.nodes.figure(node, "henge_typed_reruns_total") for node in range(3)), 200)


if __name__ == "__main__":
    unittest.main()
