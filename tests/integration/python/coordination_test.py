"""Locks, elections, watches and cached functions, also when their caller is interrupted."""

import asyncio
import contextlib
import json
import queue
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import TIMEOUT_S, SdkTest, henge


class CoordinationTest(SdkTest):
    def setUp(self):
        self.locks = self.client.bucket("linearizable")

    def tearDown(self):
        self.until("the end of the threads", lambda: not {thread.name for thread in threading.enumerate()}
                   & {"henge lock", "henge watch", "henge live map"})

    def test_a_lock_excludes_and_its_tokens_grow(self):
        def work(_):
            with self.locks.lock("job") as lock:
                before = self.locks.get("tokens").value or b""
                self.locks.put("tokens", before + b" %d" % lock.token)

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(work, range(20)))
        tokens = [int(word) for word in self.locks.get("tokens").value.split()]
        self.assertEqual((len(tokens), tokens), (20, sorted(set(tokens))))

    def test_a_lock_is_renewed_until_it_is_lost(self):
        losses = queue.SimpleQueue()
        with self.assertRaises(henge.LockLost), self.locks.lock("long", ttl=3, on_lost=losses.put) as lock:
            self.assertRaises(RuntimeError, lock.acquire)
            for wait in 0, 3.5:
                self.assertRaises(henge.LockHeld, self.locks.lock("long", wait=wait).acquire)
            self.assertTrue(lock.held)
            self.locks.delete("long")
            self.assertIsInstance(losses.get(timeout=TIMEOUT_S), henge.LockLost)
            self.assertFalse(lock.held)

    def test_a_close_tells_the_holder_before_it_releases_the_lock(self):
        client, told = self.new_client(), []

        def on_lost(_):
            told.append((lock.held, self.locks.leader("closed").token))
            client.close()

        with (self.assertRaisesRegex(henge.LockLost, "client was closed"),
              client.lock("closed", ttl=900, on_lost=on_lost, bucket="linearizable") as lock):
            client.close()
        self.assertEqual((told, self.locks.leader("closed")), ([(False, lock.token)], None))

    def test_a_close_lets_a_cached_function_end_with_its_own_calls(self):
        client, computing = self.new_client(), threading.Event()

        @client.get_or_compute("closing", bucket="cache")
        def value():
            computing.set()
            with self.assertRaises(henge.Closed):
                next(client.watch("nothing"))  # This ends when the close begins.
            self.assertIsInstance(pool.submit(client.get, "k").exception(), henge.Closed)
            return b"%d" % client.increment("closing", bucket="linearizable")

        with ThreadPoolExecutor() as pool:
            result = pool.submit(value)
            self.assertTrue(computing.wait(TIMEOUT_S))
            client.close(TIMEOUT_S)
        self.assertEqual((result.result(), self.client.execute("GET", "closing", bucket="cache")), (b"1", b"1"))

    def test_many_locks_share_a_thread_and_outlast_a_slow_on_lost(self):
        threads, entered, go_on = threading.active_count(), threading.Event(), threading.Event()
        with contextlib.ExitStack() as held:
            held.callback(go_on.set)
            locks = [held.enter_context(self.locks.lock(f"many{i}", ttl=4)) for i in range(40)]
            self.assertLess(threading.active_count(), threads + 10)
            self.locks.lock("slow", ttl=2, on_lost=lambda _: (entered.set(), go_on.wait())).acquire()
            self.locks.delete("slow")
            self.assertTrue(entered.wait(TIMEOUT_S))
            self.assertRaises(henge.LockHeld, self.locks.lock("many0", wait=4).acquire)
            self.assertEqual({lock.held for lock in locks}, {True})

    def test_a_hook_that_fails_leaves_no_lock_behind(self):
        @contextlib.contextmanager
        def hook(_):
            yield
            raise ZeroDivisionError

        self.assertRaises(ZeroDivisionError, self.new_client(hook=hook, bucket="linearizable").lock("hook").acquire)
        self.assertIsNone(self.locks.leader("hook"))

    def test_a_hook_that_fails_doesnt_prevent_a_release(self):
        def hook(call):
            return 1 / 0 if call.operation == "unlock" else contextlib.nullcontext()

        async def hold():
            async with self.new_client(henge.AsyncClient, hook=hook).lock("unhook", ttl=900, bucket="linearizable"):
                pass

        lock = self.new_client(hook=hook).lock("unhook", ttl=900, bucket="linearizable").acquire()
        for end in lock.release, lambda: asyncio.run(hold()):
            self.assertRaises(ZeroDivisionError, end)
            self.assertIsNone(self.locks.leader("unhook"))

    def test_a_close_without_grace_needs_no_thread_of_the_loop_and_leaves_locks_and_queues(self):
        async def main():
            loop, go_on = asyncio.get_running_loop(), threading.Event()
            await client.lock("mine", ttl=900).acquire()
            waiter = asyncio.create_task(client.lock("theirs", ttl=900).acquire())
            await asyncio.to_thread(self.until, "the wait", lambda: any(
                self.nodes.figure(i, "henge_lock_waiters") for i in range(self.SIZE)))
            loop.set_default_executor(ThreadPoolExecutor(1))
            loop.run_in_executor(None, go_on.wait)
            try:
                await asyncio.wait_for(client.close(0), TIMEOUT_S)
            finally:
                go_on.set()
            with self.assertRaises(henge.Closed):
                await waiter

        client = self.new_client(henge.AsyncClient, bucket="linearizable")
        with self.locks.lock("theirs"):
            asyncio.run(main())
        for name in "mine", "theirs":
            self.locks.lock(name, wait=3).acquire().release()

    def test_ctrl_c_ends_a_wait_and_releases_a_lock(self):
        with self.locks.lock("second"):
            process = self.program("""
                import signal
                signal.signal(signal.SIGINT, signal.default_int_handler)
                with client.lock("first", ttl=900, bucket="linearizable"), client.lock("second", bucket="linearizable"):
                    print("both")""")
            self.until("the first lock", lambda: self.locks.leader("first"))
            process.send_signal(signal.SIGINT)
            printed, errors = process.communicate(timeout=TIMEOUT_S)
        self.assertEqual((printed, errors.split()[-1]), ("", "KeyboardInterrupt"))
        self.assertIsNone(self.locks.leader("first"))

    def test_a_client_outlasts_interrupts_at_any_point(self):
        # The loop needs a function of its own. Python 3.13 leaves the jump that repeats a loop outside of the with
        # block around it, so an interrupt at that jump would end the program.
        process = self.program("""
            import contextlib, signal
            def interrupt(*_):
                global due
                due = False
                raise KeyboardInterrupt
            def call_while_due():
                while due:
                    client.execute("GET", "none", bucket="typed"), client.get("none")
            signal.signal(signal.SIGALRM, interrupt)
            client.connect()
            for i in range(1, 400):
                due = True
                with contextlib.suppress(KeyboardInterrupt):
                    signal.setitimer(signal.ITIMER_REAL, i / 1e5)
                    call_while_due()
            print(client.execute("INCR", "interrupts", bucket="typed"))""")
        printed, errors = process.communicate(timeout=TIMEOUT_S)
        self.assertEqual(printed, "1\n", errors)

    def test_a_cancelled_task_leaves_the_queue_and_the_lock(self):
        async def hold(inside):
            async with client.lock("task", ttl=900):
                inside.set()
                await client.execute("BLPOP", "never", 0, bucket="typed")

        async def main():
            holder = asyncio.create_task(hold(inside := asyncio.Event()))
            await inside.wait()
            for task in hold(inside), holder:
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(task, 0.5)

        client = self.new_client(henge.AsyncClient, bucket="linearizable")
        asyncio.run(main())
        self.locks.lock("task", wait=2).acquire().release()
        self.until("no waiter", lambda: not any(self.nodes.figure(i, "henge_typed_blocked_commands") for i in range(3)))

    def test_a_watch_follows_an_election(self):
        async def main():
            async with client.watch("chair") as changes:
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(changes), 0.1)
                async with client.campaign("chair", value=b"ada") as lead:
                    self.assertEqual(await anext(changes), henge.Change(b"chair", [b"ada"], lead.token))
                    self.assertEqual(await client.leader("chair"), henge.Leader(b"ada", lead.token))
                self.assertIsNone((await anext(changes)).value)
            self.assertEqual([change async for change in changes], [])

        client = self.new_client(henge.AsyncClient, bucket="linearizable")
        asyncio.run(main())

    def test_a_snapshot_has_the_present_keys_and_the_loop_the_rest(self):
        self.client.put_many({"sign:a": b"1", "sign:b": b"1"})
        with self.client.watch(prefix="sign:") as watch:
            self.assertCountEqual([change.key for change in watch.snapshot()], [b"sign:a", b"sign:b"])
            self.client.delete("sign:a")
            self.assertEqual(next(watch), henge.Change(b"sign:a", [], 0))

    def test_a_live_map_stays_current_and_a_forgotten_watch_ends(self):
        self.client.put("flag:a", b"on")
        self.assertEqual(next(self.client.watch(prefix="flag:")).value, b"on")
        with self.client.live_map("flag:") as flags:
            self.assertEqual((flags["flag:a"], flags.error), (b"on", None))
            self.client.put("flag:b", b"off")
            self.client.delete("flag:a")
            self.until("both changes", lambda: flags == {b"flag:b": b"off"})

    def test_many_callers_compute_once(self):
        client, calls = self.new_client(henge.AsyncClient, bucket="cache"), []

        @client.get_or_compute("page:{path}:{language}", compute_timeout=TIMEOUT_S, codec=json)
        async def page(path, language="en"):
            calls.append(path)
            return {"version": len(calls)}

        async def crowd():
            return await asyncio.gather(*(page("/") for _ in range(100)))

        for version in 1, 2:
            self.assertEqual(asyncio.run(crowd()), [{"version": version}] * 100)
            self.client.invalidate("page:/:en", bucket="cache")

    def test_a_function_that_fails_frees_its_claim_or_gives_the_old_value(self):
        results = {}
        value = self.client.get_or_compute("{0}", compute_timeout=900, wait=0, bucket="cache")(lambda k: results.pop(k))
        self.assertRaises(KeyError, value, "k")
        results["k"] = b""
        self.assertEqual([value("k"), value("k")], [b"", b""])
        self.client.invalidate("k", stale_for=900, bucket="cache")
        with self.assertLogs("henge", "WARNING"):
            self.assertEqual(value("k"), b"")
            results["large"] = bytes(2 << 20)
            self.assertEqual(len(value("large")), 2 << 20)


if __name__ == "__main__":
    unittest.main()
