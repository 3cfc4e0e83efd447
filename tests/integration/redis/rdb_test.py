"""Keys go between Henge and a real server, both ways: by DUMP and RESTORE, and by RDB files.

The server is the first redis-server in PATH, which may be any release of Redis from 7.0 on, or Valkey's.
"""

import gzip
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from redis_nodes import Connection, redis_server, three_nodes

# Each type comes small and large, since a server packs these in different ways.
FILL = """
local numbers = {0, 12, 13, -1, 127, 128, -4096, 4095, 32767, -32769, 8388607, 2147483648, '-9223372036854775808'}
for i, number in ipairs(numbers) do
  redis.call('set', 'number' .. i, number)
  redis.call('rpush', 'numbers', number)
  redis.call('sadd', 'integers' .. math.floor(i / 5), number)
  redis.call('hset', 'counts', number, number)
  redis.call('zadd', 'ranks', number, number)
end
for _, size in ipairs({0, 63, 64, 126, 4095, 4096, 16377, 16378, 16379, 70000}) do
  local text = string.sub(string.rep('\\255ab\\0' .. size, size), 1, size)
  redis.call('set', 'text' .. size, text)
  redis.call('rpush', 'texts', text)
  -- Valkey 9 packs this one size in another way than Redis 7 and Henge, and refuses theirs.
  if size ~= 16378 or not string.find(redis.call('info', 'server'), 'valkey_version') then
    redis.call('xadd', 'sizes', (size + 1) .. '-5', 'text', text)
  end
end
for i = 1, 1200 do
  redis.call('hset', 'wide', 'f' .. i, i)
  redis.call('sadd', 'set', '\\255' .. i)
  redis.call('zadd', 'board', i / 3, i)
  redis.call('lpush', 'jobs', i % 9)
  redis.call('xadd', 'log', 1700000000000 + 7 * i .. '-' .. i % 3, 'f' .. math.floor(i / 70), i, 'g', '')
end
redis.call('sadd', 'few', 'a', '')
redis.call('zadd', 'ends', 'inf', 'a', '-inf', 'b', 1e-300, 'c')
redis.call('xdel', 'log', '1700000007000-1')
redis.call('xgroup', 'create', 'log', 'g', 0)
redis.call('xgroup', 'create', 'log', 'late', '$')
redis.call('xgroup', 'createconsumer', 'log', 'g', 'idle')
redis.call('xreadgroup', 'group', 'g', 'ann', 'count', 150, 'streams', 'log', '>')
redis.call('xreadgroup', 'group', 'g', 'bob', 'count', 3, 'streams', 'log', '>')
redis.call('xgroup', 'create', 'empty', 'g', 0, 'mkstream')
redis.call('pfadd', 'visitors', 'ada', 'bob')
redis.call('set', '\\255\\0', 'x', 'pxat', '4102444800123')
redis.call('pexpireat', 'jobs', '4102444800000')
redis.call('select', 3)
redis.call('set', '', 'other')
"""
DIGESTS = """
local digests = {}
local keys = redis.call('keys', '*')
table.sort(keys)
for _, key in ipairs(keys) do
  local function read(command, ...) return redis.call(command, key, ...) end
  local kind, parts = read('type').ok, {}
  if kind == 'string' then parts = {read('get')} end
  if kind == 'hash' then for _, name in ipairs(read('hkeys')) do table.insert(parts, name .. read('hget', name)) end end
  if kind == 'set' then parts = read('smembers') end
  table.sort(parts)
  if kind == 'zset' then
    for _, name in ipairs(read('zrange', 0, -1)) do table.insert(parts, {name, tonumber(read('zscore', name))}) end
  end
  if kind == 'list' then parts = read('lrange', 0, -1) end
  if kind == 'stream' then
    parts = {read('xrange', '-', '+'), {unpack(redis.call('xinfo', 'stream', key), 7, 12)}}
    for _, group in ipairs(redis.call('xinfo', 'groups', key)) do
      table.insert(parts, {{unpack(group, 1, 10)}, read('xpending', group[2])})
    end
  end
  table.insert(digests, key .. ' ' .. kind .. ' ' .. read('pexpiretime') .. ' ' .. redis.sha1hex(cmsgpack.pack(parts)))
end
return digests
"""


def bulk(reply):
    return reply[reply.index(b"\n") + 1:-2]


def digests(connection, database=0):
    connection.call("SELECT", database)
    reply = connection.call("EVAL", DIGESTS, 0)
    connection.call("SELECT", 0)
    assert reply.startswith(b"*"), reply
    return sorted(reply.split(b"\r\n")[2::2])


class RdbTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="henge-rdb-")))
        cls.nodes = cls.enterClassContext(three_nodes())
        cls.henge = cls.enterClassContext(Connection(cls.nodes.resp_port(0)))
        cls.redis = cls.enterClassContext(Connection(cls.enterClassContext(redis_server("--dir", str(cls.folder)))))
        assert cls.redis.pipeline([["EVAL", FILL, 0], ["SAVE"]]) == [b"$-1\r\n", b"+OK\r\n"]
        cls.dump = cls.folder / "dump.rdb"
        cls.keys = [line.rsplit(b" ", 3)[0] for line in digests(cls.redis)]

    def setUp(self):
        self.assertEqual(self.henge.call("FLUSHALL"), b"+OK\r\n")

    def run_henge(self, *arguments, **options):
        return subprocess.run(self.nodes.henge_command("-t", "30s", *map(str, arguments)), capture_output=True,
                              check=False, **options)

    def assert_same(self, one, databases=(0, 3)):
        for database in databases:
            self.assertEqual(digests(one, database), digests(self.redis, database))

    def copy_by_dump(self, source, target):
        for key in self.keys:
            expiry = max(int(source.call("PEXPIRETIME", key)[1:]), 0)
            payload = bulk(source.call("DUMP", key))
            self.assertEqual(target.call("RESTORE", key, expiry, payload, "ABSTTL"), b"+OK\r\n", key)

    def test_dump_and_restore_both_ways(self):
        self.copy_by_dump(self.redis, self.henge)
        self.assert_same(self.henge, [0])
        with redis_server("--sanitize-dump-payload", "yes") as port, Connection(port) as back:
            self.copy_by_dump(self.henge, back)
            self.assert_same(back, [0])

    def test_files_both_ways(self):
        done = self.run_henge("import", self.dump)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_same(self.henge)
        self.assertEqual(self.run_henge("verify", self.dump).returncode, 0)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        done = self.run_henge("export", "--format", "rdb", Path(folder, "dump.rdb"))
        self.assertEqual(done.returncode, 0, done.stderr)
        with redis_server("--dir", folder, "--sanitize-dump-payload", "yes") as port, Connection(port) as back:
            self.assert_same(back)

    def test_one_database_goes_from_a_pipe_into_a_bucket(self):
        self.nodes.change_bucket("create spread --kind typed --placement spread")
        packed = gzip.compress(self.dump.read_bytes())
        self.assertIn(b"name it with --redis-db", self.run_henge("-b", "spread", "import", input=packed).stderr)
        done = self.run_henge("-b", "spread", "-o", "json", "import", "--redis-db", 0, input=packed)
        self.assertEqual(json.loads(done.stdout)["written"], len(self.keys), done.stderr)
        self.assertEqual(self.henge.call("DBSIZE"), b":0\r\n")

    def test_a_damaged_file_writes_nothing(self):
        whole, damaged = self.dump.read_bytes(), self.folder / "damaged.rdb"
        at = whole.index(b"\x08visitors")
        for content, error in [(whole[:at + 14], rb"key 'visitors', offset \d+: the data end too early"),
                               (whole[:at - 1] + b"\x63" + whole[at:], rb"key 'visitors', offset \d+: the type 99 is"),
                               (whole.replace(b"visitors", b"visitorz"), rb"offset \d+: the checksum is wrong"),
                               (whole[:-9], rb"after key .*: the data end too early"),
                               (whole + b"*1\r\n", rb"more follows the end"), (b"", rb"this is no RDB file")]:
            damaged.write_bytes(content)
            done = self.run_henge("import", damaged)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, error)
        self.assertEqual(self.henge.call("DBSIZE"), b":0\r\n")

    def test_the_key_of_a_module_is_named_and_the_others_are_imported(self):
        letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
        module = sum(letters.index(letter) << 58 - 6 * i for i, letter in enumerate("ReJSON-RL")).to_bytes(8)
        file = self.folder / "module.rdb"
        file.write_bytes(b"REDIS0011\xfe\0\x07\x03doc\x81" + module + b"\x05\x02{}\0" + b"\0\x01k\x01v\xff" + bytes(8))
        done = self.run_henge("import", file)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"key 'doc', offset 11: Henge has no type ReJSON-RL", done.stderr)
        self.assertEqual(self.henge.call("GET", "k"), b"$1\r\nv\r\n")


if __name__ == "__main__":
    unittest.main()
