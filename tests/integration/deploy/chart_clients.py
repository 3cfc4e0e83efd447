"""Clients of the Helm release `henge` in the Kubernetes of machine.py.

They know only the release's Service, password and certificate authority.
"""

import contextlib
import socket
import ssl
import subprocess
import threading
import time

from api_server import WAIT_S
from machine import IMAGE

REDIS_TIMEOUT_S = 10


class ClientPod:
    """Runs the command `henge`, and so the C++ SDK, in a pod that is not a node.

    compose_project.Writer uses it in place of a Compose project.
    """

    def __init__(self, machine):
        self._machine = machine
        node = machine.call(machine.path("statefulsets") + "/henge")["spec"]["template"]["spec"]
        secrets = ("auth", "client-tls")
        environment = {
            "HENGE_ENDPOINTS": "henge:7400",
            "HENGE_TOKEN_FILE": "/run/auth/password",
            "HENGE_TLS_CA": "/run/client-tls/ca.crt",
        }
        container = {
            "name": "client",
            "image": f"{IMAGE}:first",
            "command": ["sleep", "infinity"],
            "env": [{"name": name, "value": value} for name, value in environment.items()],
            # Without a CPU request, this pod would get almost no CPU while the nodes are busy.
            "resources": {"requests": {"cpu": "100m"}},
            "securityContext": node["containers"][0]["securityContext"],
            "volumeMounts": [{"name": name, "mountPath": f"/run/{name}"} for name in secrets],
        }
        spec = {
            "containers": [container],
            "securityContext": node["securityContext"],
            "volumes": [volume for volume in node["volumes"] if volume["name"] in secrets],
        }
        machine.call(machine.path("pods"), "POST", {"metadata": {"name": "client"}, "spec": spec})
        machine.kubectl("wait", "--for=condition=Ready", "pod/client", f"--timeout={WAIT_S}s")

    def start_client(self, *arguments):
        return subprocess.Popen(
            self._machine.kubectl_command("exec", "--stdin", "client", "--", "henge", *arguments),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, *arguments, text=""):
        """Runs `henge` in the pod. The timeout is long, because the checks test the data and not the speed."""
        command = "henge", "--timeout", "60s", *arguments
        return self._machine.kubectl("exec", "--stdin", "client", "--", *command, text=text)

    def count_keys(self, prefix):
        return len(self.run("scan", "--prefix", prefix).splitlines())


class RedisWriter:
    """Sets numbered keys in database 1, and connects again after each failure. It never repeats a write."""

    def __init__(self, machine):
        self.acknowledged = []  # The numbers of the keys whose writes were acknowledged.
        self._failures, self._longest_gap_s = [], 0.0
        self._address = machine.call(machine.path("services") + "/henge")["spec"]["clusterIP"]
        self._password = machine.secret("henge-auth")["password"].decode()
        self._trust = ssl.create_default_context(cadata=machine.secret("henge-client-tls")["ca.crt"].decode())
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._write)
        self._thread.start()

    def stop(self):
        self._stop.set()
        self._thread.join()

    def take_troubles(self):
        """Returns the failures since the last call, and the longest time between two acknowledged writes."""
        troubles = self._failures, self._longest_gap_s
        self._failures, self._longest_gap_s = [], 0.0
        return troubles

    def lost(self):
        """Returns the numbers of the acknowledged keys that don't have their value."""
        numbers, lost = list(self.acknowledged), []
        with self._connection() as ask:
            for first in range(0, len(numbers), 100):
                batch = numbers[first : first + 100]
                replies = ask(*(f"GET key{number}" for number in batch))
                lost += [number for number, reply in zip(batch, replies, strict=True) if reply != str(number)]
        return lost

    @contextlib.contextmanager
    def _connection(self):
        with (
            socket.create_connection((self._address, 6379), REDIS_TIMEOUT_S) as plain,
            self._trust.wrap_socket(plain, server_hostname="henge") as connection,
            connection.makefile(newline="\r\n") as replies,
        ):

            def read():
                line = replies.readline().strip()
                if not line or line.startswith("-"):
                    raise ConnectionError(line or "closed")
                return read() if line.startswith("$") and line != "$-1" else line

            def ask(*commands):
                connection.sendall("".join(f"{command}\r\n" for command in commands).encode())
                return [read() for _ in commands]

            ask(f"AUTH {self._password}", "SELECT 1")
            yield ask

    def _write(self):
        number, last = 0, time.monotonic()
        # The waits in this loop only limit the rate of writes.
        while not self._stop.wait(0.1):
            try:
                with self._connection() as ask:
                    # A new connection tests where the Service leads. Keeping the connection for several writes tests
                    # what happens to connected clients.
                    for _ in range(20):
                        number += 1
                        ask(f"SET key{number} {number}")
                        self.acknowledged.append(number)
                        now = time.monotonic()
                        self._longest_gap_s, last = max(self._longest_gap_s, now - last), now
                        self._stop.wait(0.05)
            except OSError as error:
                self._failures.append(str(error))
