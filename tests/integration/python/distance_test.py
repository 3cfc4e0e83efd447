"""One client with a node that is far away."""

import contextlib
import socket
import threading
import time
import unittest

from fixture import TIMEOUT_S, RedisNodes, SdkTest, henge, processes

DISTANCE_S = 0.1


class FarNodes(RedisNodes):
    """Clients reach the first node through a port that delays their bytes by `delay_s`."""

    delay_s = 0

    def __enter__(self):
        self._direct = processes.free_ports(1)[0]
        self._listener = None
        return super().__enter__()

    def __exit__(self, *error):
        if self._listener:
            self._listener.shutdown(socket.SHUT_RDWR)
            self._listener.close()
        super().__exit__(*error)

    def _command(self, i):
        if i > 0:
            return super()._command(i)
        self._listener = socket.create_server(("127.0.0.1", self.client_ports[0]))
        threading.Thread(target=self._accept, daemon=True).start()
        return [*super()._command(i), "--client-listen", f"127.0.0.1:{self._direct}"]

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self._direct)) as node:
            threading.Thread(target=self._pass_on, args=(node, client, False), daemon=True).start()
            self._pass_on(client, node, True)

    def _pass_on(self, source, target, is_late):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                time.sleep(self.delay_s if is_late else 0)
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)


class DistanceTest(SdkTest):
    Nodes = FarNodes

    def setUp(self):
        self.addCleanup(setattr, self.nodes, "delay_s", 0)
        self.key = next(str(i) for i in range(1000) if self.client.owners(str(i))[0].id == 1)

    def far_share(self, client, calls):
        return sum(client.get(self.key).facts.coordinator == 1 for _ in range(calls)) / calls

    def test_a_far_owner_keeps_only_conditional_writes_until_it_is_near_again(self):
        client = self.new_client(failover_timeout=TIMEOUT_S)
        self.until("its link", lambda: self.far_share(client, 1) == 1)
        self.nodes.delay_s = DISTANCE_S
        self.until("calls around it", lambda: self.far_share(client, 10) <= 0.1)
        for _ in range(8):
            self.assertEqual(client.update(self.key, lambda _: b"v").facts.coordinator, 1)
        self.nodes.delay_s = 0
        self.until("its share", lambda: self.far_share(client, 10) == 1)

    def test_a_far_endpoint_is_avoided_although_it_is_the_only_owner_with_its_own_name(self):
        first, *others = self.nodes.endpoints.split(",")
        endpoints = ",".join([first, *(other.replace("127.0.0.1", "localhost") for other in others)])
        client = self.new_client(endpoints=endpoints, endpoints_only=True, failover_timeout=TIMEOUT_S)
        self.until("its link", lambda: self.far_share(client, 10) == 1)
        self.nodes.delay_s = DISTANCE_S
        self.until("calls around it", lambda: self.far_share(client, 10) <= 0.1)

    def test_an_error_names_the_dead_owners_and_not_only_the_far_one(self):
        self.nodes.delay_s = DISTANCE_S
        client = self.new_client()
        client.connect()
        self.addCleanup(self.nodes.bring_back, 1, 2)
        self.nodes.kill(1)
        self.nodes.kill(2)
        with self.assertRaisesRegex(henge.Unavailable, "n2|n3"):
            client.get(self.key, strict=True, timeout=2)


if __name__ == "__main__":
    unittest.main()
