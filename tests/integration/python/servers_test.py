"""The SDK as servers use it: green threads, forks, thousands of waits, cancellations and slow functions."""

import asyncio
import itertools
import re
import sys
import threading
import time
import unittest
import unittest.mock

from fixture import TIMEOUT_S, SdkTest, henge
from henge._bounds import RetryQuota

MANY = 3000  # More calls than one connection takes.
# An older Python ends a thread that wakes up during the exit. If that is one which gRPC has in gevent's pool, greenlet
# complains, also in a program without Henge.
GREENLET_AT_EXIT = re.compile(r"^greenlet: .*(is the process terminating|Interpreter is finalizing).*\n", re.MULTILINE)


class ServersTest(SdkTest):
    def printed(self, text):
        printed, errors = self.program(text).communicate(timeout=TIMEOUT_S)
        if sys.version_info < (3, 14):
            errors = GREENLET_AT_EXIT.sub("", errors)
        self.assertEqual(errors, "")
        return printed.split()

    def test_greenlets_wait_beside_each_other(self):
        self.assertEqual(
            self.printed("""
            from gevent import monkey
            monkey.patch_all()
            import gevent
            pops = [gevent.spawn(client.execute, "BLPOP", "green", 0) for _ in range(50)]
            with client.watch("green") as watch, client.lock("green", bucket="linearizable"):
                client.put("green", b"seen")
                client.execute("RPUSH", "green", *range(50))
                print(next(watch).value.decode(), len({pop.get()[1] for pop in pops}))
            with gevent.Timeout(0.05, False):
                client.execute("BLPOP", "green", 0)
            print(client.execute("RPUSH", "green", 1), client.execute("LLEN", "green"))"""),
            ["seen", "50", "1", "1"],
        )

    def test_an_exit_lets_a_call_end_and_releases_the_locks(self):
        for name, head in ("threads", "pass"), ("greenlets", "from gevent import monkey; monkey.patch_all()"):
            with self.subTest(name):
                self.printed(f"""
                {head}
                import threading, time
                client.lock("{name}", ttl=900, bucket="linearizable").acquire()
                begun = threading.Event()
                def change(_):
                    begun.set()
                    time.sleep(0.3)
                    return b"ended"
                threading.Thread(target=client.update, args=("{name}", change), daemon=True).start()
                begun.wait()""")
                self.assertEqual(self.client.get(name).value, b"ended")
                self.assertIsNone(self.client.leader(name, bucket="linearizable"))

    def test_a_close_waits_for_no_call_that_cant_go_on(self):
        """One call is in an event loop that has stopped, and a signal handler has interrupted the other one."""
        self.assertEqual(
            self.printed(f"""
            import asyncio, signal
            twin, loop = henge.AsyncClient({self.nodes.endpoints!r}, timeout=60), asyncio.new_event_loop()
            loop.run_until_complete(twin.lock("stopped", ttl=900, bucket="linearizable").acquire())
            task = loop.create_task(twin.execute("BLPOP", "stopped", 0))
            loop.run_until_complete(asyncio.sleep(0))
            asyncio.run(twin.close(900))
            loop.run_until_complete(asyncio.wait([task]))
            signal.signal(signal.SIGUSR1, lambda *_: client.close(900))
            try:
                client.update("stopped", lambda _: signal.raise_signal(signal.SIGUSR1) or b"late")
            except henge.Closed:
                print(task.exception().code.name)"""),
            ["CANCELLED"],
        )
        self.assertIsNone(self.client.leader("stopped", bucket="linearizable"))

    def test_a_client_outlasts_threads_that_fail_to_start(self):
        start = threading.Thread.start
        for failing in range(6):
            numbers = itertools.count()

            def start_or_fail(thread, numbers=numbers, failing=failing):
                if next(numbers) == failing:
                    raise RuntimeError("can't start new thread")
                start(thread)

            with self.subTest(failing), unittest.mock.patch.object(threading.Thread, "start", start_or_fail):
                client = self.new_client(endpoints=self.nodes.endpoints.split(",")[0], endpoints_only=True)
                if failing == 0:
                    self.assertRaisesRegex(henge.Unavailable, "limit on threads", client.connect)
                client.put("threads", b"")
                self.assertGreater(next(numbers), failing)

    def test_a_fork_after_close_works(self):
        self.assertEqual(
            self.printed(f"""
            with client, client.watch("forks"):
                client.execute("SET", "forks", 0)
            for _ in range(2):
                if os.fork() == 0:
                    with henge.Client({self.nodes.endpoints!r}, timeout=30) as own:
                        print(own.execute("INCR", "forks"))
                    os._exit(0)
                os.wait()"""),
            ["1", "2"],
        )

    def test_a_child_shares_no_epoll_set_with_its_siblings(self) -> None:
        """Checks for the shared set itself, because its symptom (children that take each other's events) is rare."""
        self.assertEqual(
            self.printed("""
            with client:
                client.put("epoll", b"")
            if os.fork() == 0:
                print(sum("eventpoll" in os.readlink(entry) for entry in os.scandir("/proc/self/fd")))
                os._exit(0)
            os.wait()"""),
            ["0"],
        )

    def total(self, name):
        return sum(self.nodes.figure(i, name) for i in range(self.SIZE))

    def test_thousands_of_pops_and_watches_stop_no_other_call(self):
        client = self.new_client(henge.AsyncClient, in_flight_max=10)

        async def next_value(key):
            async with client.watch(key) as watch:
                return (await anext(watch)).value

        async def main():
            pops = asyncio.gather(*(client.execute("BLPOP", "many", 0) for _ in range(MANY)))
            watches = asyncio.gather(*(next_value(f"many{i % 100}") for i in range(MANY)))
            await asyncio.to_thread(
                self.until,
                "all waits",
                lambda: self.total("henge_watchers") == MANY and self.total("henge_typed_blocked_commands") == MANY,
            )
            self.assertLess(threading.active_count(), 60)
            await client.put_many({f"many{i}": b"%d" % i for i in range(100)})
            await client.execute("RPUSH", "many", *range(MANY))
            self.assertEqual(sorted(int(item) for _, item in await pops), list(range(MANY)))
            self.assertEqual(await watches, [b"%d" % (i % 100) for i in range(MANY)])

        asyncio.run(main())

    def test_a_cancelled_pop_takes_nothing(self):
        client = self.new_client(henge.AsyncClient)

        async def pop_in_vain(*words, wait):
            try:
                return await asyncio.wait_for(client.execute(*words), wait)
            except TimeoutError:
                return None

        async def until_back(read, before):
            while await client.execute(*read.split()) != before:
                pass

        async def main():
            for i in range(150):
                self.assertIsNone(await pop_in_vain("BLPOP", "jobs", 0, wait=i % 3 * 0.01))
                await client.execute("RPUSH", "jobs", i)
                self.assertEqual(await client.execute("LPOP", "jobs"), b"%d" % i)
            for add, read, *pop in [
                ("RPUSH l a b c", "LRANGE l 0 -1", "BRPOP", "l", 0),
                ("RPUSH m a b c", "LRANGE m 0 -1", "BLMPOP", 0, 1, "m", "LEFT", "COUNT", 2),
                ("ZADD y 1 a 2 b", "ZRANGE y 0 -1 WITHSCORES", "BZPOPMIN", "y", 0),
                ("ZADD z 1 a 2 b", "ZRANGE z 0 -1 WITHSCORES", "BZMPOP", 0, 1, "z", "MAX", "COUNT", 2),
            ]:
                await client.execute(*add.split())
                before = await client.execute(*read.split())
                task = asyncio.ensure_future(client.execute(*pop))
                await asyncio.sleep(0)
                # This call blocks the event loop, so the task is cancelled before it sees its result.
                self.until("the pop", lambda: self.client.execute(*read.split()) != before)  # noqa: B023
                while not task.done():  # Cancel at each await, as anyio does.
                    task.cancel()
                    await asyncio.sleep(0)
                await asyncio.wait_for(until_back(read, before), TIMEOUT_S)

        asyncio.run(main())

    def test_a_slow_function_keeps_its_claim(self):
        others = self.client.get_or_compute("slow", bucket="cache", wait=4)(lambda: b"other")

        @self.client.get_or_compute("slow", bucket="cache", compute_timeout=3)
        def slow():
            self.assertRaisesRegex(henge.Unavailable, "still computing", others)
            return b"slow"

        self.assertEqual([slow(), others()], [b"slow", b"slow"])

    def test_one_that_is_slower_than_the_wait_is_cached_too(self):
        client = self.new_client(henge.AsyncClient)
        slow = client.get_or_compute("slower", bucket="cache", compute_timeout=3, wait=0)(
            lambda: asyncio.sleep(4, b"slow")
        )
        self.assertEqual(
            [asyncio.run(slow()), self.client.execute("GET", "slower", bucket="cache")], [b"slow", b"slow"]
        )

    def test_calls_beyond_the_bound_wait_for_their_turn(self):
        client = self.new_client(in_flight_max=1)
        client.put_many({f"turn{i}": b"" for i in range(20)})
        list(client._scope.cluster.in_flight.enter("another call", 0, 0))
        self.assertRaisesRegex(henge.Unavailable, "raise in_flight_max", client.get, "turn0", timeout=0.05)
        client._scope.cluster.in_flight.leave("another call")
        self.assertEqual(client.get("turn0").value, b"")

    def test_a_burst_goes_on_while_the_loop_still_begins_its_tasks(self):
        """All tasks begin in one turn of the loop, which `hold_up` prolongs until the calls have passed the bound."""
        client, counts = self.new_client(henge.AsyncClient, in_flight_max=2, bucket="typed"), [0]

        async def hold_up():
            if counts[-1] < 10:
                time.sleep(0.05)
                counts.append(int(self.client.get("burst", bucket="typed").value or 0))

        async def main():
            await client.connect()
            await asyncio.gather(*(client.increment("burst") for _ in range(20)),
                                 *(call for _ in range(200) for call in (client.increment("burst"), hold_up())))

        asyncio.run(main())
        self.assertGreaterEqual(counts[-1], 10)
        self.assertEqual(self.client.get("burst", bucket="typed").value, b"220")

    def test_retries_run_out_and_come_back(self):
        quota, now = RetryQuota(), time.monotonic()
        self.assertEqual(sum(quota.take(now) for _ in range(100)), 35)
        self.assertEqual(sum(quota.take(now + 1) for _ in range(100)), 18)


if __name__ == "__main__":
    unittest.main()
