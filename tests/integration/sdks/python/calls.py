"""The calls of ../README.md. The method `put_if_absent` makes the call `put-if-absent`, and returns its result."""

import json
from dataclasses import dataclass, field
from typing import Any

import henge
from drivers import Driver, each, ended

HOUR_S = 3600
Items = dict[str, list[int]]


@dataclass
class Watched:
    state: dict[str, str] = field(default_factory=dict)
    changes: int = 0
    ended: str | None = None

    def note(self, change: henge.Change) -> None:
        self.changes += 1
        if change:
            self.state[change.key.decode()] = change.values[0].decode()
        else:
            self.state.pop(change.key.decode(), None)


@dataclass
class Memory:
    """What lasts from one call to the next."""

    driver: Driver
    context: bytes = b""
    locks: dict[tuple[str, str], Any] = field(default_factory=dict)
    watches: dict[str, Watched] = field(default_factory=dict)


def _texts(values: list[bytes]) -> list[str]:
    return [value.decode(errors="replace") for value in values]


def _union(lists: list[bytes]) -> bytes:
    return b",".join(sorted({item for one in lists for item in one.split(b",")}))


def _union_of_items(versions: list[Items]) -> Items:
    return {"items": sorted({item for version in versions for item in version["items"]})}


def _bytes_in(reply: object) -> int:
    if isinstance(reply, dict):
        return _bytes_in([*reply, *reply.values()])
    if isinstance(reply, list):
        return sum(map(_bytes_in, reply))
    return len(reply) if isinstance(reply, bytes | str) else 0


def _described(page: henge.Page) -> object:
    return {"keys": _texts([item.key for item in page]), "cursor": page.cursor.hex(), "done": page.done}


def _expanded(word: str) -> str:
    return "x" * int(word[1:]) if word[:1] == "*" and word[1:].isdigit() else word


def _item_of(word: str) -> henge.TransactItem:
    kind, key, value, ttl_ms, condition = word.split(",")
    ttl = int(ttl_ms) / 1000 if ttl_ms else None
    absent = condition == "absent"
    context = bytes.fromhex(condition) if condition and not absent else None
    if kind == "put":
        return henge.Put(key, _expanded(value).encode(), ttl=ttl, if_absent=absent, if_unchanged=context)
    if kind == "increment":
        return henge.Increment(key, int(value), ttl=ttl, if_absent=absent, if_unchanged=context)
    return {"delete": henge.Delete, "check": henge.Check}[kind](key, if_absent=absent, if_unchanged=context)


def _read_or_error(read: henge.Read | henge.Error) -> object:
    if isinstance(read, henge.Error):
        return {"error": read.code.name}
    return {"values": _texts(read.values), "context": read.context.hex(), "snapshot": read.facts.snapshot}


def _entry(item: henge.Item) -> object:
    if item.keys_only:
        return {"key": item.key.decode(), "values": None, "context": ""}
    return {"key": item.key.decode(), "values": _texts(item.values), "context": item.context.hex()}


def result_of_failure(name: str, error: henge.Error) -> object:
    if name == "transact":
        return {"item": error.failed_item}
    return {"count": error.count, "cursor": error.cursor.hex()} if name in ("count-range", "delete-range") else None


class Call:
    def __init__(self, memory: Memory, client: Any, bucket: str, word: str, timeout: float) -> None:
        self._memory, self._bucket, self._timeout = memory, bucket, timeout
        self._root, self._words = client, word.split("=")
        self._key, self._second, self._third, *_ = *self._words, "", ""

    @property
    def _client(self) -> Any:
        return self._root.with_options(bucket=self._bucket, timeout=self._timeout)

    async def make(self, name: str) -> object:
        if name.isupper():
            return _bytes_in(await ended(self._client.execute(name, self._key)))
        result = await ended(getattr(self, name.replace("-", "_"))())
        if isinstance(result, henge.Receipt):
            self._memory.context = result.context
            return None
        return result

    async def get(self) -> object:
        return _texts((await ended(self._client.get(self._key))).values)

    def put(self) -> object:
        return self._client.put(self._key, b"2")

    def blind_put(self) -> object:
        return self._client.put(self._key, b"2", blind=True)

    def delete(self) -> object:
        return self._client.delete(self._key)

    def increment(self) -> object:
        return self._client.increment(self._key)

    def put_if_absent(self) -> object:
        return self._client.put_if(self._key, b"2", version=0)

    async def put_twice(self) -> object:
        first = await ended(self.blind_put())
        return await ended(self._client.put(self._key, b"3", context=first.context))

    async def put_if_unchanged(self) -> object:
        seen = await ended(self._client.get(self._key))
        return await ended(self._client.put_if(self._key, b"2", context=seen.context))

    def append(self) -> object:
        return self._client.update(self._key, lambda now: b"".join(now.values[:1]) + b"+")

    def append_to_1(self) -> object:
        return self._client.update(self._key, lambda now: b"1+" if now.values[:1] == [b"1"] else henge.KEEP)

    def add(self) -> object:
        return self._client.update(self._key, lambda now: _union([*now.values, self._second.encode()]), _union)

    def write(self) -> object:
        return self._client.put(self._key, self._second.encode())

    def write_over(self) -> object:
        return self._client.put(self._key, self._second.encode(), context=bytes.fromhex(self._third))

    def write_if(self) -> object:
        return self._client.put_if(self._key, self._second.encode(), context=bytes.fromhex(self._third))

    def write_absent(self) -> object:
        return self._client.put_if(self._key, self._second.encode(), version=0)

    def delete_over(self) -> object:
        return self._client.delete(self._key, context=bytes.fromhex(self._third))

    def touch(self) -> object:
        return self._client.touch(self._key, HOUR_S)

    def persist(self) -> object:
        return self._client.persist(self._key)

    async def put_many(self) -> None:
        await ended(self._client.put_many(dict.fromkeys(self._words, b"2")))

    async def get_many(self) -> object:
        reads = await ended(self._client.get_many(self._words))
        return [_texts(reads[key].values) for key in self._words]

    async def delete_many(self) -> None:
        await ended(self._client.delete_many(self._words))

    async def read_many(self) -> object:
        try:
            reads = await ended(self._client.get_many(self._words))
        except henge.BatchError as error:
            reads = error.results
        return [_read_or_error(reads[key]) for key in self._words]

    async def transact(self) -> object:
        done = await ended(self._client.transact([] if self._words == ["-"] else map(_item_of, self._words)))
        return {"contexts": [context.hex() for context in done.contexts], "numbers": done.numbers}

    async def range_items(self) -> object:
        page = await ended(self._client.range_page(self._key, keys_only=self._second == "1"))
        return {"items": list(map(_entry, page)), "snapshot": page.facts.snapshot, "partial": page.facts.partial}

    async def _in_steps(self, call: Any) -> object:
        prefix, start, end, cursor, *_ = *self._words, "", "", ""
        count = await ended(call(prefix, start=start, end=end or None, cursor=bytes.fromhex(cursor)))
        return {"count": count, "cursor": ""}

    def count_range(self) -> object:
        return self._in_steps(self._client.count_range)

    def delete_range(self) -> object:
        return self._in_steps(self._client.delete_range)

    async def range(self) -> object:
        return _texts([item.key async for item in each(self._client.range(self._key))])

    async def scan(self) -> object:
        return _texts([item.key async for item in each(self._client.scan(self._key))])

    async def range_page(self) -> object:
        cursor, limit = bytes.fromhex(self._second), int(self._third)
        return _described(await ended(self._client.range_page(self._key, cursor=cursor, limit=limit)))

    async def scan_page(self) -> object:
        return _described(await ended(self._client.scan_page(self._key, cursor=bytes.fromhex(self._second))))

    async def command(self) -> object:
        return _bytes_in(await ended(self._client.execute(*map(_expanded, self._words))))

    async def _hold(self, make: Any) -> None:
        lock = make(self._key, ttl=int(self._second) / 1000, value=self._third.encode(), wait=self._timeout)
        self._memory.locks[self._bucket, self._key] = await ended(lock.acquire())

    def lock(self) -> object:
        return self._hold(self._client.lock)

    def campaign(self) -> object:
        return self._hold(self._client.campaign)

    def held(self) -> object:
        lock = self._memory.locks.get((self._bucket, self._key))
        return lock is not None and lock.held

    def unlock(self) -> object:
        return self._memory.locks[self._bucket, self._key].release()

    async def leader(self) -> object:
        leader = await ended(self._client.leader(self._key))
        return leader and leader.value.decode()

    async def watch(self) -> object:
        watch, watched = self._client.watch(prefix=self._key), Watched()
        for change in await ended(watch.snapshot()):
            watched.note(change)
        keys = len(watched.state)
        self._memory.watches[self._key] = watched
        self._memory.driver.begin(self._follow(watch, watched))
        return keys

    async def _follow(self, watch: Any, watched: Watched) -> None:
        try:
            async for change in each(watch):
                watched.note(change)
                await self._memory.driver.sleep(int(self._second or 0) / 1000)
        except henge.Error as error:
            watched.ended = error.code.name

    def watched(self) -> object:
        watched = self._memory.watches[self._key]
        return {"state": watched.state.copy(), "changes": watched.changes, "ended": watched.ended}

    def put_json(self) -> object:
        return self._client.with_codec(json).put(self._key, {"items": [int(self._second)]})

    def add_json(self) -> object:
        added = {"items": [int(self._second)]}
        return self._client.with_codec(json, _union_of_items).update(
            self._key, lambda now: _union_of_items([*now.values, added]))

    async def get_json(self) -> object:
        return (await ended(self._client.with_codec(json, _union_of_items).get(self._key))).value

    def create_bucket(self) -> object:
        return self._client.create_bucket(self._bucket, kind=self._key)

    def transaction(self) -> object:
        return self._client.transaction([("INCR", self._key)] * 2)

    async def blocking_pop(self) -> object:
        popped = await ended(self._client.execute("BLPOP", self._key, self._timeout))
        return popped and popped[1].decode()

    async def compute(self) -> object:
        async def later() -> bytes:
            return b"2"

        function = later if isinstance(self._root, henge.AsyncClient) else lambda: b"2"
        return (await ended(self._client.get_or_compute(lambda: self._key)(function)())).decode()

    async def live_map(self) -> object:
        with await ended(self._client.live_map(self._key)) as present:
            return {key.decode(): value.decode() for key, value in present.items()}
