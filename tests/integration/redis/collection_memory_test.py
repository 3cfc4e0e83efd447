"""Collections at and beyond limits.collection_memory."""

import unittest

from redis_nodes import Connection, three_nodes

STEP = 2000


def fill(connection, key, count):
    """Adds `count` members to a set. Returns the first error, or None."""
    for first in range(0, count, STEP):
        reply = connection.call("SADD", key, *range(first, first + STEP))
        if reply != b":%d\r\n" % STEP:
            return reply
    return None


class CollectionMemoryTest(unittest.TestCase):
    def test_a_full_collection_takes_no_more_and_others_are_unloaded(self):
        nodes = self.enterContext(three_nodes("--limits-collection-memory", "1MiB"))
        client = self.enterContext(Connection(nodes.resp_port(0)))
        for key in "abcde":
            self.assertRegex(fill(client, key, 50_000), rb"^-OOM .*remove members")
        for key in "abcde":
            self.assertEqual(int(client.call("SCARD", key)[1:]) % STEP, 0, "half a command has run")
            self.assertEqual(client.call("SREM", key, STEP), b":1\r\n")
        self.assertLess(max(nodes.figure(i, "henge_typed_loaded_bytes") for i in range(3)), 3 << 20)

    def test_a_collection_far_above_a_lowered_limit_can_be_deleted(self):
        nodes = self.enterContext(three_nodes())
        self.assertIsNone(fill(self.enterContext(Connection(nodes.resp_port(0))), "k", 50_000))
        nodes.restart_with("--limits-collection-memory", "1MiB")
        client = self.enterContext(Connection(nodes.resp_port(0)))
        for command in (["SCARD", "k"], ["SPOP", "k"], ["SADD", "k", "new"], ["RENAME", "k", "other"]):
            self.assertRegex(client.call(*command), rb"^-OOM .*delete the key")
        self.assertEqual(client.call("TYPE", "k"), b"+set\r\n")
        for command in (["DEL", "k"], ["SADD", "k", "new"], ["SCARD", "k"]):
            self.assertEqual(client.call(*command), b":1\r\n")


if __name__ == "__main__":
    unittest.main()
