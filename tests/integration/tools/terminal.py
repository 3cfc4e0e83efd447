"""A program on a terminal of its own, which a test types into and reads."""

import fcntl
import os
import pty
import select
import struct
import termios
import time

SECONDS_MAX = 30


class TerminalProgram:
    def __init__(self, command, environment, columns=80, rows=24):
        self.shown = ""
        self._unread = ""
        self.pid, self._fd = pty.fork()
        if self.pid == 0:
            os.execve(command[0], command, environment)
        self.resize(columns, rows)

    def resize(self, columns, rows):
        fcntl.ioctl(self._fd, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def type(self, text):
        os.write(self._fd, text.encode())

    def await_text(self, *texts):
        """Reads until the texts have come one after the other. Returns all up to there since the last call."""
        begun = time.monotonic()
        seen = ""
        for text in texts:
            while text not in self._unread:
                if time.monotonic() - begun > SECONDS_MAX:
                    raise AssertionError(f"{text!r} did not come, but:\n{self._unread}")
                if select.select([self._fd], [], [], 0.1)[0]:
                    self._unread += self._read()
            end = self._unread.index(text) + len(text)
            seen += self._unread[:end]
            self._unread = self._unread[end:]
        return seen

    def _read(self):
        try:
            text = os.read(self._fd, 65536).decode(errors="replace")
        except OSError:  # the program has closed the terminal
            raise AssertionError(f"the program has ended after:\n{self.shown}") from None
        self.shown += text
        return text

    def hang_up(self):
        """What a closed window or a lost connection does to the program."""
        os.close(self._fd)
        os.waitpid(self.pid, 0)

    def wait(self):
        """The exit status, once the program has closed the terminal."""
        begun = time.monotonic()
        while time.monotonic() - begun < SECONDS_MAX:
            if not select.select([self._fd], [], [], 0.1)[0]:
                continue
            try:
                self.shown += os.read(self._fd, 65536).decode(errors="replace")
            except OSError:
                os.close(self._fd)
                return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        raise AssertionError(f"the program goes on after:\n{self.shown}")
