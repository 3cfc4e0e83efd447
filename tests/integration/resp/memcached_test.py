"""The Memcached port, by plain sockets: only one client recomputes an expired item, bad input, and access checks."""

import collections
import contextlib
import hashlib
import json
import struct
import subprocess
import unittest
import urllib.error
import urllib.request

from wire import HENGED, TIMEOUT_S, Client, PortTest

CREATE = "create memcached --kind cache --max-memory 8MiB --redis-db 0"
GET, SET, QUIT, NOOP, LOGIN = 0x00, 0x01, 0x07, 0x0a, 0x21


def packet(opcode, key=b"", value=b"", extras=b""):
    body = extras + key + value
    return struct.pack(">BBHB3xI12x", 0x80, opcode, len(key), len(extras), len(body)) + body


def statuses(replies):
    found = []
    while replies:
        status, size = struct.unpack_from(">HI", replies, 6)
        found.append(status)
        replies = replies[24 + size:]
    return found


class MemcachedClient(Client):
    def begin(self, *lines):
        self.send("".join(f"{line}\r\n" for line in (*lines, "mn")).encode("latin-1"))

    def end(self):
        lines = []
        while (line := self._input.readline().decode("latin-1")) not in ("MN\r\n", ""):
            lines.append(line[:-2])
        return lines

    def __call__(self, *lines):
        self.begin(*lines)
        return self.end()


class MemcachedPortTest(PortTest):
    def memcached(self, node=0):
        return self.enterContext(contextlib.closing(MemcachedClient(self.nodes.port(node, "memcached"))))


class ProtocolTest(MemcachedPortTest):
    @classmethod
    def setUpClass(cls):
        cls.start("--memcached-listen", "127.0.0.1:0", size=3)
        cls.nodes.change_bucket(CREATE)

    def test_one_of_500_clients_computes_and_another_if_it_dies(self):
        clients = [self.memcached(i % 3) for i in range(500)]

        def crowd(flags):
            for client in clients:
                client.begin(f"mg page {flags}")
            return collections.Counter(" ".join(client.end()) for client in clients)

        one = clients[0]
        self.assertEqual(crowd("N100"), {"HD W": 1, "HD Z": 499})
        self.assertEqual(one("get page", "ms page 3 T100", "old"), ["END", "HD"])
        self.assertEqual(crowd("v R10"), {"VA 3 old": 500})
        self.assertEqual(crowd("v R200"), {"VA 3 W old": 1, "VA 3 Z old": 499})
        self.assertEqual(one("md page I T100"), ["HD"])
        self.assertEqual(crowd("v"), {"VA 3 X W old": 1, "VA 3 Z X old": 499})
        self.assertIsNone(self.connect()("GET", "page"))
        self.assertEqual(one("md page I", "mg page N1"), ["HD", "HD X W"])
        self.until("the next winner", lambda: one("mg page N100") == ["HD X W"])

    def test_redis_clients_see_the_same_keys(self):
        client = self.memcached()
        self.assertEqual(client("set both 7 0 1", "5", "incr both 2"), ["STORED", "7"])
        self.assertEqual(self.connect(1).lines("INCR both", "HSET hash f v"), [8, 1])
        *values, error = client("get both hash both")
        self.assertEqual(values, ["VALUE both 0 1", "8"])
        self.assertRegex(error, "^CLIENT_ERROR .* wrong kind")

    def test_a_bad_command_gets_one_error_and_its_data_never_runs(self):
        client = self.memcached()
        self.assertEqual(client("set k 0 0 4", "kept"), ["STORED"])
        for lines in (["bogus"], [""], ["get"], ["get " + "k" * 251], ["incr k 1"], ["incr k -1"], ["touch k soon"],
                      ["set k 0 0"], ["set k 0 0 -1"], ["set k x 0 9", "flush_all"], ["mg k v v"], ["mg k !"],
                      ["set " + "k" * 251 + " 0 0 9", "flush_all"], ["ms k 9 MX", "flush_all"], ["mg *** b"],
                      ["cas k 0 0 9", "flush_all"], ["flush_all 10"], ["gat x k"], ["mg k T" + "9" * 30],
                      ["append k 0 0 1048576", "x" * (1 << 20)], ["add k 0 0 2000000", "x" * 2_000_000]):
            self.assertRegex("\n".join(client(*lines)), r"\A(CLIENT_|SERVER_)?ERROR.*\Z", lines[0])
        for text in b"set k 0 0 1\r\ntoo long\r\n", b"x" * 9000, b"POST / HTTP/1.1\r\n":
            other = self.memcached()
            other.send(text + b"flush_all\r\n")
            self.assertRegex(other.rest(), rb"\A(CLIENT_)?ERROR.*\r\n\Z")
        self.assertEqual(client("incr k 1 noreply", "get k"), ["VALUE k 0 4", "kept", "END"])

    def test_a_wrong_packet_gets_an_error_and_ends_only_its_connection(self):
        for wrong in (packet(GET), packet(GET, b"k" * 251), packet(GET, b"k", b"value"), packet(SET, b"k"),
                      packet(GET, b"k")[:8] + bytes(16), b"\x81" + packet(NOOP)[1:]):
            client = self.memcached()
            client.send(packet(NOOP) + wrong + packet(NOOP))
            self.assertEqual(statuses(client.rest()), [0, 4], wrong)
        client, flags = self.memcached(), bytes(8)
        client.send(packet(SET, b"big", b"1", flags) + packet(0x55, b"k", b"value") +
                    packet(SET, b"big", bytes(2 << 20), flags) + packet(GET, b"big") + packet(QUIT))
        self.assertEqual(statuses(client.rest()), [0, 0x81, 3, 1, 0])

    def test_stats_count_from_their_reset(self):
        client = self.memcached()
        client("set k 0 0 1", "1", *["get k"] * 3)
        self.assertEqual(client("stats reset"), ["RESET"])
        self.assertIn("STAT get_hits 0", client("stats"))
        self.assertGreaterEqual(sum(self.nodes.figure(i, "henge_cache_hits_total") for i in range(self.nodes.size)), 3)

    def test_it_listens_beyond_this_machine_only_with_tls(self):
        done = subprocess.run([HENGED, "--data-dir", self.new_folder(), "--memcached-listen", "0.0.0.0:0",
                               "--check-config"], capture_output=True, text=True, check=False, timeout=TIMEOUT_S)
        self.assertTrue(done.returncode != 0 and "without encryption" in done.stderr, done)


class AccessTest(MemcachedPortTest):
    @classmethod
    def setUpClass(cls):
        cls.files = cls.new_folder()
        roles = {"ops": '"*" = "admin"', "reader": 'memcached = "read"', "other": 'default = "write"'}
        (cls.files / "access.toml").write_text("".join(
            f'[{name}]\ntokens = ["sha256:{hashlib.sha256(name.encode()).hexdigest()}"]\nbuckets = {{ {role} }}\n'
            for name, role in roles.items()))
        for name in roles:
            (cls.files / name).touch(0o600)
            (cls.files / name).write_text(name)
        cls.start("--memcached-listen", "127.0.0.1:0", "--access-file", str(cls.files / "access.toml"),
                  token_file=cls.files / "ops")

    def as_user(self, name):
        client = self.memcached()
        self.assertEqual(client(f"set auth 0 0 {2 * len(name) + 1}", f"{name} {name}"), ["STORED"])
        return client

    def top(self, user):
        command = [word for word in self.nodes.henge_command("top", "--interval", "10ms") if "--token-file" not in word]
        return subprocess.check_output([*command, "--token-file", self.files / user], text=True)

    def console(self, user):
        request = urllib.request.Request(f"http://{self.nodes.admin_address(0)}/api/v1/hot-keys",
                                         headers={"Authorization": f"Bearer {user}"})
        with urllib.request.urlopen(request) as page:
            return json.load(page)["hot_keys"]

    def test_roles_hold_for_commands_and_hot_keys(self):
        ops, reader = self.as_user("ops"), self.as_user("reader")
        self.assertRegex(ops("get k")[0], "^SERVER_ERROR there is no cache 'memcached'")
        self.nodes.change_bucket(CREATE)
        self.assertEqual(ops("set secret 0 0 1", "v"), ["STORED"])
        refusals = [*self.memcached()("set a 0 0 7", "ops bad", "get secret", "flush_all", "stats"),
                    *reader("delete secret", "flush_all", "gat -1 secret"), *self.as_user("other")("get secret")]
        self.assertEqual([line.split()[0] for line in refusals], ["CLIENT_ERROR"] * 8)
        self.assertEqual(reader("mg secret v", "mg absent N30"), ["VA 1", "v", "EN"])

        for user, wanted in ((b"ops", [0x20, 0, 0, 0, 0]), (b"reader", [0x20, 0, 0, 0x20, 0]),
                             (b"nobody", [0x20, 0x20, 0x20, 0x20, 0])):
            client = self.memcached()
            client.send(packet(GET, b"secret"))
            first = client.socket.recv(1000)
            client.send(packet(LOGIN, b"PLAIN", b"\0%s\0%s" % (user, user)) + packet(GET, b"secret") +
                        packet(SET, b"k", b"v", bytes(8)) + packet(QUIT))
            self.assertEqual(statuses(first + client.rest()), wanted, user)

        def is_hot():
            reader(*["mg secret"] * 50)
            return "secret" in self.top("reader") and self.console("reader")

        self.until("the hot key", is_hot)
        self.assertNotIn("secret", self.top("other"))
        self.assertEqual(self.console("other"), [])
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            self.console("nobody")
        refusal.exception.close()


if __name__ == "__main__":
    unittest.main()
