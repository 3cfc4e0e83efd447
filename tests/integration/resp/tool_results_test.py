"""A tool ends with status 0 only if it has done all that it was asked for."""

import json
import subprocess
import tempfile
import unittest

from wire import Client, RedisNodes

WAIT_S = 150
LIBRARY = "#!lua name=tools\nredis.register_function('one', function() return 1 end)"


class ToolCase(unittest.TestCase):
    def start(self, *settings, size=1):
        backups = self.enterContext(tempfile.TemporaryDirectory())
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes = self.enterContext(RedisNodes(folder, ("--backup-dir", backups, *settings), size=size))
        self.client = Client(self.nodes.resp_port(0))
        self.addCleanup(self.client.close)

    def henge(self, line, text="", status=0):
        command = self.nodes.henge_command(*line.split())
        done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done


class MergeTest(ToolCase):
    def test_a_database_that_was_converted_and_converted_back_is_merged(self):
        self.start()
        self.client.lines("MSET kept 1 changed 1", "SADD set a b")
        self.henge("backup create one")
        self.client("SET", "changed", 2)
        for placement in "spread", "together":
            self.henge(f"bucket convert redis-0 --placement {placement}")
        result = json.loads(self.henge("-o json backup restore one --merge").stdout)
        self.assertEqual((result["records"], result["buckets_left_out"]), (3, []))
        self.assertEqual(self.client.lines("MGET kept changed", "SCARD set"), [["1", "2"], 2])

    def test_keys_come_back_on_request_after_a_delete_was_erased(self):
        self.start()
        self.client.lines("MSET changed 1 deleted 1", "SADD set " + " ".join(f"member{i}" for i in range(3000)))
        self.henge("backup create one")
        self.client.lines("SET changed 2", "DEL deleted set")
        self.nodes.await_that("the erasure", lambda: self.nodes.figure(0, "henge_reaped_records_total") >= 2, WAIT_S)
        self.assertIn("--merge --undelete", self.henge("backup restore one --merge", status=1).stderr)
        self.assertEqual(self.client("EXISTS", "deleted", "set"), 0)
        self.assertIn("2 keys came back", self.henge("backup restore one --merge --undelete").stdout)
        self.assertEqual(self.client.lines("MGET changed deleted", "SCARD set"), [["2", "1"], 3000])

    def test_an_undelete_that_leaves_a_flushed_database_out_fails(self):
        self.start()
        self.client("EVAL", "for i = 1, 5000 do redis.call('SET', i, 1) end", 0)
        self.henge("backup create one")
        self.client("FLUSHDB")
        self.assertIn("--into", self.henge("backup restore one --merge --undelete", status=1).stderr)
        self.assertEqual(self.client("DBSIZE"), 0)


class LostMajorityTest(ToolCase):
    def test_an_incomplete_export_saves_what_it_can_beside_a_set(self):
        self.start(size=3)
        self.client.lines("MSET a 1 z 2", "SADD members " + " ".join(f"member{i}" for i in range(3000)))
        self.henge("put native value")
        self.henge("wait-converged")
        for node in 1, 2:
            self.nodes.kill(node)
        done = self.henge("-t 2s export --all-buckets -c one --incomplete")
        self.assertEqual({json.loads(line).get("key") for line in done.stdout.splitlines()}, {None, "a", "z", "native"})
        self.assertIn("left out key 'members'", done.stderr)


class VerifyTest(ToolCase):
    def test_expiries_and_functions_are_compared(self):
        self.start()
        self.client.lines("SET lost 1 EX 9000", "SET added 1", "SET short 1 EX 9000", "SET same 1 EX 9000",
                          "SADD set a", "EXPIRE set 9000", "HSET hash f 1")
        self.assertEqual(self.client("FUNCTION", "LOAD", LIBRARY), "tools")
        with tempfile.TemporaryDirectory() as folder:
            self.henge(f"export --format rdb {folder}/all.rdb")
            self.henge(f"verify {folder}/all.rdb")
            self.client.lines("PERSIST lost", "EXPIRE added 9000", "EXPIRE short 60", "PERSIST set",
                              "HEXPIRE hash 9000 FIELDS 1 f", "FUNCTION DELETE tools")
            done = self.henge(f"-o json verify {folder}/all.rdb", status=1)
        result = json.loads(done.stdout)
        self.assertEqual((result["different"], result["missing"]), (5, 1), done.stderr)
        self.assertIn("the key never expires", done.stderr)
        self.assertIn("name=tools' isn't there", done.stderr)


if __name__ == "__main__":
    unittest.main()
