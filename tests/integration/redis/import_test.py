"""`henge import --from` copies a redis-server that this test starts."""

import json
import os
import socket
import subprocess
import tempfile
import unittest
import urllib.parse

import busy_keys
from redis_nodes import BUILD, Connection, processes, redis_server

# redis_nodes has put the scripts on the path.
from perf import redis_clusters
from releases.nodes import Nodes

PASSWORD = "s3cr@t/:%41"
KEYS = 2500  # More keys than one page of the scan holds.
PATIENCE = ("-t", "30s")  # In an unoptimised build, strings wait long behind the parts of collections.
FILL = f"""
for i = 1, {KEYS} do redis.call('set', 'k' .. i, i) end
for i = 1, 2100 do
  redis.call('hset', 'wide', 'f' .. i, i)
  redis.call('sadd', 'set', '\\255' .. i)
  redis.call('zadd', 'board', i / 3, i)
  redis.call('lpush', 'jobs', i % 9)
  redis.call('xadd', 'log', '*', '\\255', i)
end
redis.call('expire', 'jobs', 7000)
redis.call('xgroup', 'create', 'log', 'g', 0)
redis.call('xreadgroup', 'group', 'g', 'ann', 'count', 1200, 'streams', 'log', '>')
redis.call('pfadd', 'visitors', 'ada', 'bob')
redis.call('set', '\\255\\0', '\\254\\r\\n', 'ex', 5000)
redis.call('hset', 'session', '\\255', '', 'user', 'ada')
redis.call('expire', 'session', 9000)
redis.call('select', 2)
redis.call('set', '', 'fits')
redis.call('rpush', 'queue', string.rep('x', 8388609))
redis.call('setrange', 'long', 1048576, 'x')
for i = 1, 4 do redis.call('hset', 'heavy', i, string.rep('x', 1000000)) end
"""
DIGEST = """
local parts = {}
for _, key in ipairs(redis.call('keys', '*')) do
  local kind = redis.call('type', key).ok
  local ttl = math.ceil(redis.call('ttl', key) / 1000 - 0.5)
  local function add(...) parts[#parts + 1] = redis.sha1hex(cmsgpack.pack(key, kind, ttl, ...)) end
  local function read(command, ...) return redis.call(command, key, ...) end
  if kind == 'string' then add(read('get')) end
  if kind == 'hash' then for _, name in ipairs(read('hkeys')) do add(name, read('hget', name)) end end
  if kind == 'set' then for _, name in ipairs(read('smembers')) do add(name) end end
  if kind == 'zset' then
    for _, name in ipairs(read('zrange', 0, -1)) do add(name, tonumber(read('zscore', name))) end
  end
  if kind == 'list' then add(read('lrange', 0, -1)) end
  if kind == 'stream' then add(read('xrange', '-', '+'), read('xpending', 'g'), redis.call('xinfo', 'groups', key)) end
end
table.sort(parts)
return #parts .. ' ' .. redis.sha1hex(table.concat(parts))
"""


class ImportTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.nodes = cls.enterClassContext(Nodes(os.path.join(BUILD, "bin"), folder, 3))
        cls.nodes.start()
        cls.nodes.converge()
        cls.port = cls.enterClassContext(redis_server("--requirepass", PASSWORD))
        cls.redis("EVAL", FILL, "0")
        cls.redis("ACL", "SETUSER", "reader", "on", f">{PASSWORD}", "~*", "+@read", "+select")
        cls.url = f"redis://:{urllib.parse.quote(PASSWORD, safe='')}@127.0.0.1:{cls.port}"

    @classmethod
    def redis(cls, *words):
        return redis_clusters.redis_cli(cls.port, "--no-auth-warning", "-a", PASSWORD, *words)

    def test_all_databases_are_copied_and_each_other_key_is_named(self):
        preview = self.nodes.attempt("import", "--from", self.url, "--dry-run")
        self.assertIn("key 'queue'", preview.stderr)
        self.assertNotIn("redis-0", self.nodes.henge("bucket", "list"))
        done = self.nodes.attempt("-o", "json", "import", "--from", self.url, *PATIENCE)
        figures = json.loads(done.stdout)
        self.assertEqual((done.returncode, figures["written"], figures["failed"]), (1, KEYS + 11, 1), done.stderr)
        self.assertIn("database 2: key 'queue': ", done.stderr)
        self.assertEqual(self.nodes.json("redis", "EVAL", DIGEST, "0")["reply"], self.redis("EVAL", DIGEST, "0"))
        self.assertCountEqual(self.nodes.json("redis", "--db", "2", "KEYS", "*")["reply"], ["", "heavy", "long"])

    def test_a_user_who_only_reads_copies_one_database_into_a_bucket(self):
        self.nodes.henge("bucket", "create", "spread", "--kind", "typed", "--placement", "spread")
        command = self.nodes.command(*PATIENCE, "-b", "spread", "import", "--from",
                                     f"redis://reader:@127.0.0.1:{self.port}/0")
        subprocess.run(command, env={**processes.environment(), "REDISCLI_AUTH": PASSWORD}, check=True)
        self.assertEqual(len(self.nodes.henge(*PATIENCE, "-b", "spread", "scan").splitlines()), KEYS + 8)

    def test_keys_that_change_are_copied_at_one_instant(self):
        # The import reads a small key with one command. It first tries to read a large key in pages, if the user may
        # run WATCH.
        for user, pad_bytes in (("default", 0), ("default", 4000), ("reader", 0)):
            bucket = f"{user}-{pad_bytes}"
            with self.subTest(bucket), redis_server("--user", "reader", "on", "nopass", "~*", "+@read") as port:
                self.nodes.henge("bucket", "create", bucket, "--kind", "typed")
                with busy_keys.sliding(port, busy_keys.TYPES, 1200, pad_bytes):
                    self.nodes.henge(*PATIENCE, "-b", bucket, "import", "--from",
                                     f"redis://{user}:x@127.0.0.1:{port}/0")
                lines = self.nodes.henge(*PATIENCE, "-b", bucket, "export").splitlines()
                self.assertEqual(busy_keys.torn([json.loads(line) for line in lines], 1200), [])

    def test_a_key_that_fails_late_leaves_the_old_value(self):
        self.nodes.henge("bucket", "create", "old", "--kind", "typed")
        self.nodes.henge("-b", "old", "redis", "RPUSH", "k", "old")
        with redis_server() as port, Connection(port) as client:
            client.call("RPUSH", "k", *range(2500), "x" * 8388609)
            done = self.nodes.attempt("-b", "old", "import", "--from", f"redis://127.0.0.1:{port}")
        self.assertEqual((done.returncode, "key 'k'" in done.stderr), (1, True), done.stderr)
        self.assertEqual(self.nodes.henge("-b", "old", "redis", "LRANGE", "k", "0", "1"), "old\n")

    def test_failures_give_the_reason_and_never_the_password(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for arguments, reason in ((["--from", f"redis://127.0.0.1:{self.port}"], "wants a password"),
                                  (["--from", f"redis://:s3cr@127.0.0.1:{self.port}"], "refuses the user"),
                                  (["--from", f"redis://:s3cr@127.0.0.1:{silent}", "-t", "200ms"], "no answer"),
                                  (["--from", self.url.replace("//", "//reader")], "name one"),
                                  (["--from", self.url, "-b", "default"], "several databases"),
                                  (["--from", f"{self.url}/16"], "no database 16"),
                                  (["--from", self.url, "--resume-file", "r"], "reads no file"),
                                  ([f"--form={self.url}"], "no option"),
                                  ([self.url], "after --from")):
            with self.subTest(reason):
                done = self.nodes.attempt("-o", "json", "import", *arguments)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(reason, done.stderr)
                self.assertNotIn("s3cr", done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
