#!/usr/bin/env python3
"""Follows pages of docs/ command by command on real programs, and compares the outputs with those that the pages show.

Usage: follow.py [--rewrite] PAGE...     --rewrite: puts the printed outputs into the page where they differ

Each page gets an empty folder that looks like the source folder after a build, and a network of its own, so that the
ports which the page names are free. page.py says how a page marks its commands.
"""

import fcntl
import os
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import time

import page as pages
from terminal import Terminal, TerminalError

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
BUILD = os.environ.get("BUILD_FOLDER", os.path.join(TOP, "build"))
PATIENCE_S = 120.0
SOON_S = 30.0
# The addresses of the pages' machines, and those that stand for them on this one.
MACHINES, HERE = "10.0.0.", "127.0.1."
# The ports of the pages' nodes: henged's own, and those of the further nodes on one machine.
PORTS = [6379, *(port for first in range(7400, 7450, 10) for port in (first, first + 1, first + 2))]
SKIPPED = 77  # the exit status that ctest knows
_INSIDE = "FOLLOW_HAS_A_NETWORK"


def enter_network():
    """Starts this program again in a network of its own. Where the system forbids that, the machine's own must do."""
    if os.environ.get(_INSIDE):
        _bring_up_loopback()
        return
    command = ["unshare", "--net", *([] if os.getuid() == 0 else ["--map-root-user"])]
    if subprocess.run([*command, "true"], capture_output=True, check=False).returncode == 0:
        os.environ[_INSIDE] = "yes"
        os.execvp("unshare", [*command, sys.executable, "-B", *sys.argv])
    taken = [port for port in PORTS if not _is_free(port)]
    if taken:
        print(f"skipped: {os.path.basename(sys.argv[-1])}: another program has port {taken[0]}, and this system forbids "
              "this user a network namespace (unshare --net)")
        sys.exit(SKIPPED)


def _bring_up_loopback():
    get_flags, set_flags, is_up = 0x8913, 0x8914, 0x1
    with socket.socket() as any_socket:
        flags = struct.unpack("16sH14x", fcntl.ioctl(any_socket, get_flags, struct.pack("16sH14x", b"lo", 0)))[1]
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sH14x", b"lo", flags | is_up))


def _is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


def make_source_folder(folder):
    """A folder in which the pages' relative paths lead to the sources and to the build."""
    for name in os.listdir(TOP):
        if not name.startswith((".git", "build")) and not name.endswith("-data"):
            os.symlink(os.path.join(TOP, name), os.path.join(folder, name))
    os.symlink(os.path.abspath(BUILD), os.path.join(folder, "build"))


def environment():
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("HENGE_", "FOLLOW_"))}
    return {**kept, "TERM": "dumb", "LC_ALL": "C.UTF-8"}


class Reader:
    """Follows one page. `printed` gets what the page should show, by the line of the command, where it shows something else."""

    def __init__(self, folder):
        self._folder = folder
        self._terminals = []
        self._free = None  # the terminal in which nothing runs
        self.printed = {}

    def follow(self, steps):
        """The differences between the page and what happened, as texts."""
        differences = []
        try:
            for step in steps:
                printed, status = self._do(step)
                if step.output is None:
                    if status != 0:
                        differences.append(f"{step.line}: these commands fail with status {status}:\n"
                                           f"{_indented(step.command.split(chr(10)))}\nthey print:\n{_indented(printed)}")
                elif not pages.matches(step.output, printed, step.varies):
                    self.printed[step.line] = printed
                    differences.append(f"{step.line}: $ {step.command}\nthe page shows:\n{_indented(step.output)}\n"
                                       f"it prints:\n{_indented(printed)}")
        except TerminalError as error:
            differences.append(f"{step.line}: $ {step.command}\n{error}")
        finally:
            for terminal in reversed(self._terminals):
                terminal.close()
        return differences

    def _do(self, step):
        if self._free is None:
            self._free = Terminal(self._folder, environment())
            self._terminals.append(self._free)
        command = step.command.replace(MACHINES, HERE)
        if not step.keeps_running:
            deadline = time.monotonic() + SOON_S
            while True:
                printed, status = self._free.run(command, PATIENCE_S)
                printed = [line.replace(HERE, MACHINES) for line in printed]
                if not step.soon or time.monotonic() > deadline or pages.matches(step.output, printed, step.varies):
                    return printed, status
                time.sleep(0.1)
        terminal, self._free = self._free, None
        shown = [*(step.output or []), pages.ANY_LINES]
        terminal.start(command, lambda seen: pages.matches(shown, seen, step.varies), PATIENCE_S)
        return step.output, 0


def _indented(lines):
    return "\n".join(f"  {line}" for line in lines) or "  (nothing)"


def follow(path, rewrite=False):
    """Follows the page at `path`. Returns whether it is true, or has become so."""
    with open(path, encoding="utf-8") as file:
        text = file.read()
    steps = pages.steps_of(text, path)
    if not steps:
        raise pages.PageError(f"{path} has no commands to follow")
    begun = time.monotonic()
    folder = tempfile.mkdtemp(prefix="henge-docs-")
    try:
        make_source_folder(folder)
        reader = Reader(folder)
        differences = reader.follow(steps)
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    for difference in differences:
        print(f"{path}:{difference}\n")
    print(f"{path}: {len(steps)} commands, {len(differences)} differences, {time.monotonic() - begun:.1f} s")
    if differences and rewrite:
        with open(path, "w", encoding="utf-8") as file:
            file.write(pages.with_outputs(text, reader.printed))
    return not differences


def main(arguments):
    rewrite = "--rewrite" in arguments
    paths = [argument for argument in arguments if argument != "--rewrite"]
    if not paths or any(path.startswith("-") for path in paths):
        print(__doc__, file=sys.stderr)
        return 2
    enter_network()
    try:
        return 0 if all([follow(path, rewrite) for path in paths]) else 1
    except pages.PageError as error:
        print(f"follow.py: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
