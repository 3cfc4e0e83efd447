"""A shell in a terminal, as a reader has it: programs see a terminal and print what they print for people."""

import contextlib
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios
import time
from fcntl import ioctl

_COLUMNS = 120
_END = re.compile(rb"\x01(\d+)\x02")
# What the shell says of its jobs is no output of a command.
_OF_JOBS = re.compile(r"^bash: line \d+: +\d+ (Killed|Terminated|Interrupt|Hangup) .*\n", re.M)


class TerminalError(Exception):
    """The shell ended, or a command took too long."""


class Terminal:
    """One shell, which keeps its folder, variables and jobs from command to command."""

    def __init__(self, folder, environment):
        self._screen, child_side = pty.openpty()
        settings = termios.tcgetattr(child_side)
        settings[1] &= ~termios.OPOST  # lines end with \n alone
        termios.tcsetattr(child_side, termios.TCSANOW, settings)
        ioctl(child_side, termios.TIOCSWINSZ, struct.pack("HHHH", 50, _COLUMNS, 0, 0))
        self._shell = subprocess.Popen(["bash", "--noprofile", "--norc"], stdin=subprocess.PIPE, stdout=child_side,
                                       stderr=subprocess.DEVNULL, cwd=folder, env=environment, start_new_session=True)
        os.close(child_side)
        self._seen = b""
        self._last = 0

    def _send(self, command):
        # The status of the command before stays readable as $?.
        text = f"(exit {self._last})\n{{ {command}\n}} </dev/null 2>&1\nprintf '\\001%s\\002' $?\n"
        self._shell.stdin.write(text.encode())
        self._shell.stdin.flush()

    def _read_until(self, done, patience_s):
        deadline = time.monotonic() + patience_s
        while not done(self._seen):
            ready, _, _ = select.select([self._screen], [], [], max(0.0, deadline - time.monotonic()))
            if not ready:
                raise TerminalError(f"no end within {patience_s:.0f} s; so far it has printed:\n{self._seen.decode()}")
            try:
                self._seen += os.read(self._screen, 65536)
            except OSError as error:
                raise TerminalError(f"the shell has ended:\n{self._seen.decode()}") from error

    def run(self, command, patience_s):
        """Runs a command to its end. Returns the lines that it printed, and its status."""
        self._seen = b""
        self._send(command)
        self._read_until(_END.search, patience_s)
        end = _END.search(self._seen)
        self._last = int(end.group(1))
        return _lines(self._seen[:end.start()]), self._last

    def start(self, command, is_there, patience_s):
        """Starts a command that keeps running. Returns once `is_there` accepts the lines that it has printed."""
        self._seen = b""
        self._send(command)
        self._read_until(lambda seen: _END.search(seen) or is_there(_lines(seen)), patience_s)
        if _END.search(self._seen):
            raise TerminalError(f"it ended instead of running on:\n{self._seen.decode()}")

    def close(self):
        """Interrupts what still runs, as Ctrl-C does. What goes on all the same is ended the hard way."""
        with contextlib.suppress(OSError):
            self._shell.stdin.close()
        for number, patience_s in ((signal.SIGINT, 15.0), (signal.SIGTERM, 5.0), (signal.SIGKILL, 5.0)):
            for pid in _session(self._shell.pid):
                if pid != self._shell.pid or number == signal.SIGKILL:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, number)
            deadline = time.monotonic() + patience_s
            while _session(self._shell.pid) and time.monotonic() < deadline:
                self._shell.poll()
                time.sleep(0.02)
        self._shell.wait()
        os.close(self._screen)


def _lines(output):
    text = _OF_JOBS.sub("", output.decode(errors="replace"))
    return text.rstrip("\n").split("\n") if text.strip("\n") else []


def _session(leader):
    """The living processes of the session that `leader` began."""
    found = []
    for entry in os.listdir("/proc"):
        if entry.isdigit():
            with contextlib.suppress(OSError), open(f"/proc/{entry}/stat", encoding="ascii", errors="replace") as file:
                state, _, _, session = file.read().rsplit(")", 1)[1].split()[:4]
                if int(session) == leader and state != "Z":
                    found.append(int(entry))
    return found
