"""A plain connection to a Redis port on loopback."""

import socket
from collections.abc import Sequence
from typing import Self

TIMEOUT_S = 60


class Connection:
    """Sends commands, and returns the bytes of their replies."""

    def __init__(self, port: int) -> None:
        self._socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        self._input = self._socket.makefile("rb")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._input.close()
        self._socket.close()

    def call(self, *words: object) -> bytes:
        return self.pipeline([words])[0]

    def pipeline(self, commands: Sequence[Sequence[object]]) -> list[bytes]:
        parts = []
        for command in commands:
            words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
            parts += [b"*%d\r\n" % len(words), *(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)]
        self._socket.sendall(b"".join(parts))
        return [self.read() for _ in commands]

    def read(self) -> bytes:
        line = self._input.readline()
        if not line:
            raise ConnectionError("the server has closed the connection")
        kind = line[:1]
        if kind in b"$=" and int(line[1:]) >= 0:
            return line + self._input.read(int(line[1:]) + 2)
        if kind in b"*~>%":
            return line + b"".join(self.read() for _ in range(int(line[1:]) * (2 if kind == b"%" else 1)))
        return line
