"""Three nodes with a Redis port each, Debian's redis-server, and a plain connection to either."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
BUILD = os.environ.get("BUILD_FOLDER", str(TOP / "build"))
INSTALL_S = 400

sys.path.insert(0, str(TOP / "scripts"))
from perf import clusters, processes  # noqa: E402
from perf.redis_connection import TIMEOUT_S, Connection  # noqa: E402, F401


class RedisNodes(clusters.HengeCluster):
    """A cluster with Redis ports, as a context manager. `settings` are further arguments of each henged."""

    def __init__(self, folder, settings=(), token_file=None, **options):
        super().__init__(folder, BUILD, settings=("--resp-listen", "127.0.0.1:0", *settings), **options)
        if token_file:
            self._client_flags = [f"--token-file={token_file}"]

    def port(self, i, protocol):
        """Returns the port of node `i` for a protocol. The port changes when the node restarts."""
        lines = Path(self._ready_file(i)).read_text().split()
        return next(int(line.rsplit(":", 1)[1]) for line in lines if line.startswith(f"{protocol}="))

    def resp_port(self, i):
        return self.port(i, "resp")

    def stop(self, *nodes):
        """Ends the nodes by SIGTERM, all at once. start() brings each back."""
        for i in nodes:
            self.nodes[i].terminate()
        for i in nodes:
            status = self.nodes[i].wait(TIMEOUT_S)
            assert status == 0, processes.tail(self._log(i))
            self.kill(i)

    def freeze(self, i):
        """Stops node `i`, and waits until all its threads have stopped.

        On a busy machine, some threads run on for a moment after SIGSTOP.
        """
        self.nodes[i].send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.nodes[i].pid, os.WSTOPPED)

    def bring_back(self, *nodes):
        for i in nodes:
            self.start(i)
        for i in nodes:
            self.await_serving(i, TIMEOUT_S)

    def await_state(self):
        """Waits until all nodes have the same cluster state, with a version above 1."""
        def agree():
            try:
                members = self.run(["status"], TIMEOUT_S)["members"]
            except processes.Failure:  # A node whose links have just come back can't serve yet.
                return False
            versions = {one["status"]["state_version"] for one in members}
            return len(versions) == 1 and versions != {1}
        self.await_that("one cluster state", agree, TIMEOUT_S)

    def change_bucket(self, line):
        self.await_state()
        self.run(["bucket", *line.split()], TIMEOUT_S)
        self.await_state()

    def restart_with(self, *settings):
        self._settings = (*self._settings, *settings)
        for i in range(self.size):
            self.kill(i)
        for i in range(self.size):
            self.start(i)
        for i in range(self.size):
            self.await_serving(i, 60)

    @property
    def resp_ports(self):
        return [self.resp_port(i) for i in range(self.size)]


class FixedPortNodes(RedisNodes):
    """Each node keeps its Redis port through restarts."""

    def __enter__(self):
        self._resp_ports = processes.free_ports(self.size)
        return super().__enter__()

    def resp_port(self, i):
        return self._resp_ports[i]

    def _command(self, i):
        command = super()._command(i)
        command[command.index("--resp-listen") + 1] = f"127.0.0.1:{self.resp_port(i)}"
        return command


@contextlib.contextmanager
def three_nodes(*settings, **options):
    with tempfile.TemporaryDirectory(prefix="henge-redis-") as folder, RedisNodes(folder, settings, **options) as nodes:
        yield nodes


@contextlib.contextmanager
def redis_server(*settings, program=None):
    """Starts a new, empty Redis on loopback, and yields its port."""
    children = processes.Processes()
    with tempfile.TemporaryDirectory(prefix="henge-redis-") as folder:
        port, log = processes.free_ports(1)[0], Path(folder, "log")
        try:
            children.start([program or processes.need_program("redis-server", "redis-server"), "--bind", "127.0.0.1",
                            "--port", str(port), "--save", "", *settings], log, cwd=folder)
            processes.wait_until(lambda: "Ready to accept" in log.read_text(), children, "redis-server")
            yield port
        finally:
            children.stop()


def sequencer_of(nodes):
    """Returns the node that has run the most commands, which is assumed to be the database's sequencer."""
    return max(range(nodes.size), key=lambda i: nodes.figure(i, "henge_typed_replies_total"))


def run(*command, timeout=TIMEOUT_S, **options):
    done = subprocess.run(list(map(str, command)), check=False, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=timeout, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command} ended with status {done.returncode}:\n{done.stdout}")
    return done.stdout
