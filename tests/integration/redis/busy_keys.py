"""Keys that a client keeps changing, with an invariant that holds at each instant."""

import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from redis_nodes import Connection

TYPES = ("list", "hash", "set", "zset", "stream")
# Each key is named after its type, and holds consecutive numbers. A step adds the next number, and may drop the oldest.
STEP = """
local size, pad = tonumber(ARGV[1]), string.rep(' ', ARGV[2])
for _, key in ipairs(KEYS) do
  local new = redis.call('incr', 'last-' .. key)
  local old = new - size
  if key == 'list' then redis.call('rpush', key, new .. pad) redis.call('ltrim', key, -size, -1) end
  if key == 'hash' then redis.call('hset', key, new, pad) redis.call('hdel', key, old) end
  if key == 'set' then redis.call('sadd', key, new .. pad) redis.call('srem', key, old .. pad) end
  if key == 'zset' then redis.call('zadd', key, new, new .. pad) redis.call('zrem', key, old .. pad) end
  if key == 'stream' then
    if new == 1 then redis.call('xgroup', 'create', key, 'g', 0, 'mkstream') end
    redis.call('xadd', key, 'maxlen', size, new, 'pad', pad)
    redis.call('xreadgroup', 'group', 'g', 'ann', 'streams', key, '>')
    if old > 0 then redis.call('xack', key, 'g', old) end
  end
end
"""


@contextlib.contextmanager
def repeated(port, *command):
    """Sends the command again and again from another thread, until the with block ends."""
    ended = threading.Event()
    with Connection(port) as client, ThreadPoolExecutor(1) as pool:
        def repeat():
            while not ended.is_set():
                client.call(*command)
        client.call(*command)
        running = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
            running.result()


def sliding(port, keys, size, pad_bytes):
    """Fills the keys, and returns a context manager that keeps running STEP on them."""
    step = ("EVAL", STEP, len(keys), *keys, size, pad_bytes)
    with Connection(port) as client:
        for _ in range(size // 10):
            assert client.pipeline([step] * 10) == [b"$-1\r\n"] * 10
    return repeated(port, *step)


def torn(records, size):
    """Returns the sections of an export of all TYPES that can't be from a single instant.

    Such a section lacks `size` consecutive numbers, or has a consumer group that doesn't match its stream.
    """
    def numbers(section, column):
        rows = [row for record in records for row in record.get(section, [])]
        return sorted(int((row if isinstance(row, str) else row[column]).removesuffix("-0")) for row in rows)
    found = {section: numbers(section, 0) for section in ("items", "fields", "members", "scores", "entries")}
    wrong = [section for section, row in found.items() if not row or row != list(range(row[0], row[0] + size))]
    if numbers("pending", 2) != found["entries"] or numbers("groups", 1) != found["entries"][-1:]:
        wrong.append("groups")
    return wrong
