"""A TCP proxy on loopback that delays the bytes that it forwards, and counts them."""

import asyncio
import contextlib
import multiprocessing
import os
import socket
import time
from typing import Self

CHUNK_BYTES = 1 << 18


class DelayProxy:
    """The proxy, as a context manager. It has its own process, so that the calling script's threads don't delay it."""

    def __init__(self, delay_s: float) -> None:
        self._delay_s = delay_s
        self._listener = socket.create_server(("127.0.0.1", 0))
        # The values of the default context would start a tracker process, unless that context forks too.
        forking = multiprocessing.get_context("fork")
        self._target = forking.Value("i", 0)
        self._bytes = forking.Value("q", 0)
        self._rate = forking.Value("q", 0)
        self._is_cut = forking.Value("b", 0)
        self._busy_until = 0.0
        self._process = forking.Process(target=lambda: asyncio.run(self._serve()), daemon=True)
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"

    def __enter__(self) -> Self:
        self._process.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._listener.close()

    def lead_to(self, port: int) -> None:
        self._target.value = port

    def narrow(self, bytes_per_second: int) -> None:
        """Limits the bandwidth of all connections and both directions together. 0 removes the limit."""
        self._rate.value = bytes_per_second

    def set_cut(self, is_cut: bool) -> None:
        """Breaks or heals the link. While the link is broken, a connection is closed as soon as it carries bytes."""
        self._is_cut.value = is_cut

    def pin(self, core: int) -> None:
        os.sched_setaffinity(self._process.pid or 0, {core})

    def passed_bytes(self) -> int:
        """Returns the bytes forwarded so far, in both directions together."""
        return int(self._bytes.value)

    async def _serve(self) -> None:
        await (await asyncio.start_server(self._connect, sock=self._listener)).serve_forever()

    async def _connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", self._target.value)
            await asyncio.gather(self._pass_on(reader, far_writer), self._pass_on(far_reader, writer))

    async def _pass_on(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        late: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

        async def deliver() -> None:
            with contextlib.closing(writer):
                while (chunk := await late.get())[1]:
                    await asyncio.sleep(chunk[0] - time.monotonic())
                    if self._is_cut.value:
                        return
                    writer.write(chunk[1])

        writer.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        delivering = asyncio.create_task(deliver())
        with contextlib.suppress(OSError):
            while data := await reader.read(self._rate.value // 50 or CHUNK_BYTES):
                self._bytes.value += len(data)
                rate = self._rate.value
                self._busy_until = max(self._busy_until, time.monotonic()) + (len(data) / rate if rate else 0)
                late.put_nowait((self._busy_until + self._delay_s, data))
        late.put_nowait((0, b""))
        await delivering
