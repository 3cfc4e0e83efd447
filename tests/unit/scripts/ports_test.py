"""The ports that scripts and tests give to their servers."""

import contextlib
import socket
import subprocess
import sys
import unittest

from support import SCRIPTS

sys.path.insert(0, SCRIPTS)
from perf import ports, processes

# A child program that takes ports. It poses with this process's id, so it starts searching at the same block of ports.
NEIGHBOUR = "import os; os.getpid = os.getppid; from perf import processes; print(*processes.free_ports(120))"


class FreePortsTest(unittest.TestCase):
    def test_another_process_gets_no_port_of_a_stopped_server(self):
        ours = processes.free_ports(120)
        printed = subprocess.check_output([sys.executable, "-B", "-c", NEIGHBOUR], cwd=SCRIPTS)
        self.assertEqual(len({*ours, *map(int, printed.split())}), 240)

    def test_no_port_comes_twice(self):
        self.assertEqual(len({*processes.free_ports(60), *processes.free_ports(60)}), 120)

    def test_a_port_of_another_program_is_passed_over(self):
        pool = ports.PortPool()
        taken = pool.take(1)[0] + 1
        with socket.socket() as server:
            # Another program may have bound this port already, which serves the test as well.
            with contextlib.suppress(OSError):
                server.bind(("127.0.0.1", taken))
            self.assertNotIn(taken, pool.take(3))

    def test_a_server_needs_no_socket_option(self):
        for port in processes.free_ports(60):
            with socket.socket() as server:
                server.bind(("127.0.0.1", port))
                self.assertEqual(server.getsockname()[1], port)


if __name__ == "__main__":
    unittest.main()
