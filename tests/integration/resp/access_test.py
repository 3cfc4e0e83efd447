"""The Redis port has the TLS, tokens, roles and audit log of the gRPC port."""

import contextlib
import hashlib
import json
import signal
import ssl
import subprocess
import unittest
from pathlib import Path

from wire import HENGE, Client, PortTest

NOAUTH = "-NOAUTH Authentication required."
ROLES = {"ops": '"*" = "admin"', "writer": 'redis-0 = "write"', "reader": 'redis-0 = "read"', "guest": '"*" = "read"'}


def pki(folder, *arguments):
    return json.loads(subprocess.run([HENGE, "pki", *arguments, "--dir", folder, "-o", "json"], check=True,
                                     capture_output=True).stdout)


class EncryptedTest(PortTest):
    @classmethod
    def start_encrypted(cls, *settings):
        own, foreign = cls.new_folder(), cls.new_folder()
        for folder in (own, foreign):
            pki(folder, "init")
        cls.writer, cls.foreigner = (pki(folder, "issue", "writer", "--client") for folder in (own, foreign))
        cls.files = pki(own, "issue", "n1")
        cls.start(*settings, *(f"{flag}={path}" for flag, path in cls.files.items()))

    def encrypted(self, certificate=None, version=ssl.TLSVersion.TLSv1_3):
        context = ssl.create_default_context(cafile=self.writer["--tls-ca"])
        context.maximum_version = version
        if certificate:
            context.load_cert_chain(certificate["--tls-cert"], certificate["--tls-key"])
        return self.connect(tls=context)

    def is_served(self, *arguments):
        try:
            return self.encrypted(*arguments)("QUIT") == "+OK"
        except (ssl.SSLError, ConnectionError):
            return False

    def reload(self):
        self.nodes.nodes[0].send_signal(signal.SIGHUP)


class CertificateTest(EncryptedTest):
    @classmethod
    def setUpClass(cls):
        cls.start_encrypted("--resp-cluster-listen", "127.0.0.1:0")

    def test_the_announced_cluster_port_has_the_same_certificate(self):
        [[_, _, (host, port, *_)]] = self.encrypted(self.writer)("CLUSTER", "SLOTS")
        context = ssl.create_default_context(cafile=self.writer["--tls-ca"])
        context.load_cert_chain(self.writer["--tls-cert"], self.writer["--tls-key"])
        self.assertEqual((host, port), ("127.0.0.1", self.nodes.port(0, "resp_cluster")))
        self.assertEqual(self.enterContext(contextlib.closing(Client(port, context)))("PING"), "+PONG")

    def test_only_tls_13_with_a_trusted_certificate_is_served(self):
        client, value = self.encrypted(self.writer), "v" * (1 << 20)
        self.assertEqual(client("SET", "k", value), "+OK")
        self.assertTrue(client.lines(*["GET k"] * 8) == [value] * 8)
        self.assertFalse(self.is_served())
        self.assertFalse(self.is_served(self.foreigner))
        self.assertFalse(self.is_served(self.writer, ssl.TLSVersion.TLSv1_2))
        plain = self.connect()
        plain.send(b"PING\r\n")
        self.assertNotIn(b"PONG", plain.rest())

    def test_a_connection_lasts_as_long_as_its_authority_is_trusted(self):
        trusted = Path(self.files["--tls-ca"])
        own = trusted.read_text()
        trusted.write_text(own + Path(self.foreigner["--tls-ca"]).read_text())
        self.reload()
        self.until("the new authority", lambda: self.is_served(self.foreigner))
        staying, going = self.encrypted(self.writer), self.encrypted(self.foreigner)
        self.assertEqual(going("PING"), "+PONG")
        trusted.write_text(own)
        self.reload()
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            going.read()
        self.assertEqual(staying("PING"), "+PONG")


class ClientSettingsTest(EncryptedTest):
    """Tests the port's optional settings, which some clients need."""

    @classmethod
    def setUpClass(cls) -> None:
        rules, digest = cls.new_folder() / "access.toml", hashlib.sha256(b"secret").hexdigest()
        rules.write_text(f'[ops]\ntokens = ["sha256:{digest}"]\nbuckets = {{ {ROLES["ops"]} }}\n')
        cls.start_encrypted(f"--access-file={rules}", "--resp-cluster-listen=127.0.0.1:0", "--tls-min-version=1.2",
                            "--resp-standalone=yes", "--resp-sentinel-public=yes")

    def test_tls_12_is_admitted_only_at_the_redis_ports(self) -> None:
        client = self.encrypted(None, ssl.TLSVersion.TLSv1_2)
        self.assertEqual([client("AUTH", "secret"), client.socket.version()], ["+OK", "TLSv1.2"])
        self.assertFalse(client.socket.session.has_ticket or client.socket.session.id)
        self.assertFalse(self.is_served(self.foreigner, ssl.TLSVersion.TLSv1_2))
        self.assertEqual(self.encrypted().socket.version(), "TLSv1.3")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            Client(self.nodes.port(0, "client"), client.socket.context)

    def test_only_the_plain_port_denies_being_a_cluster(self) -> None:
        plain = self.encrypted()
        self.assertEqual(plain.lines("AUTH secret", "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER INFO", "READONLY"),
                         ["+OK", *["-ERR This instance has cluster support disabled"] * 4])
        with contextlib.closing(Client(self.nodes.port(0, "resp_cluster"), plain.socket.context)) as other:
            self.assertIn("cluster_known_nodes:1", other.lines("AUTH secret", "CLUSTER INFO")[1])

    def test_a_guest_learns_only_addresses(self) -> None:
        guest, application = self.encrypted(), self.encrypted()
        self.assertEqual(application.lines("AUTH secret", "SET k v"), ["+OK"] * 2)
        self.assertEqual(guest("HELLO", 3)["proto"], 3)
        self.assertEqual(guest("SENTINEL", "get-master-addr-by-name", "any"),
                         ["127.0.0.1", str(self.nodes.resp_port(0))])
        guest.lines("SUBSCRIBE +switch-master", "PSUBSCRIBE *")
        self.assertEqual(application.lines("PUBLISH news private", "PUBLISH +news private"), [0, 0])
        for line in ("GET k", "INFO", "MULTI", "SUBSCRIBE news", "PSUBSCRIBE news*", "PUBLISH +switch-master x",
                     "PUBSUB CHANNELS", "CLIENT LIST", "CLIENT TRACKING ON BCAST", "SUBSCRIBE +" + "x" * 64):
            self.assertEqual(guest.lines(line), [NOAUTH], line)
        self.assertRegex(guest.lines("AUTH secret", "SUBSCRIBE news")[1], "unsubscribe first")
        guest.lines("UNSUBSCRIBE", "PUNSUBSCRIBE", "SUBSCRIBE news")
        self.assertEqual([application("PUBLISH", "news", "now"), guest.read()], [1, ("message", "news", "now")])


class RoleTest(EncryptedTest):
    @classmethod
    def setUpClass(cls):
        cls.rules = cls.new_folder() / "access.toml"
        cls.allow(ROLES)
        cls.start_encrypted("--access-file", str(cls.rules), "--log-format", "json")

    @classmethod
    def allow(cls, names):
        hashes = {name: hashlib.sha256(f"secret-{name}".encode()).hexdigest() for name in names}
        cls.rules.write_text("".join(f'[{name}]\ntokens = ["sha256:{hashes[name]}"]\nbuckets = {{ {ROLES[name]} }}\n'
                                     for name in names))

    def login(self, name):
        client = self.encrypted()
        self.assertEqual(client("AUTH", f"secret-{name}"), "+OK")
        return client

    def assert_audited(self, **fields):
        def is_there():
            events = [json.loads(line) for line in self.nodes.log(0).split("\n")[:-1] if '"Audit"' in line]
            return any(fields.items() <= event.items() for event in events)
        self.until(f"the audit of {fields}", is_there)
        self.assertNotIn("secret", self.nodes.log(0))

    def test_a_stranger_can_only_authenticate(self):
        ops, stranger = self.login("ops"), self.encrypted()
        names = set(ops("COMMAND", "LIST")) - {"auth", "hello", "quit", "reset"}
        for name, arity, *_, subcommands in ops("COMMAND", "INFO", *names):
            words = (name.split("|") + ["1"] * 9)[:abs(arity)]
            if not subcommands:
                self.assertIn(NOAUTH[1:], stranger(*words), name)
        self.assertRegex(stranger("HELLO", 3), "^-NOAUTH")
        stranger.send(b"*11\r\n")
        self.assertRegex(stranger.read(), "unauthenticated multibulk length")

    def test_swapdb_needs_the_role_write_in_both_databases(self) -> None:
        for lines in ["SWAPDB 0 1"], ["SWAPDB 1 0"], ["MULTI", "SWAPDB 0 1", "EXEC"]:
            self.assertRegex(self.login("writer").lines(*lines)[-1], "^-NOPERM")
        self.assert_audited(decision="denied", principal="writer", request="swapdb", bucket="redis-1")

    def test_each_command_of_a_pipeline_has_the_identity_of_its_moment(self):
        replies = self.encrypted().lines("GET k", "AUTH secret-writer", "SET k v", "AUTH secret-wrong", "SET k v",
                                         "AUTH ops secret-reader", "AUTH reader secret-reader", "SET k w", "GET k",
                                         "ACL WHOAMI", "RESET", "GET k", "INFO")
        self.assertEqual([reply.split()[0] for reply in replies],
                         ["-NOAUTH", "+OK", "+OK", "-WRONGPASS", "+OK", "-WRONGPASS", "+OK", "-NOPERM", "v", "reader",
                          "+RESET", "-NOAUTH", "-NOAUTH"])
        self.assertEqual(self.encrypted()("HELLO", 3, "AUTH", "default", "secret-reader")["proto"], 3)
        self.assert_audited(decision="denied", request="auth")
        self.assert_audited(decision="denied", principal="reader", request="set", bucket="redis-0")

    def test_a_certificate_names_its_client(self):
        self.assertEqual(self.encrypted(self.writer).lines("ACL WHOAMI", "SET c 1"), ["writer", "+OK"])
        self.assertFalse(self.is_served(self.foreigner))

    def test_commands_of_the_port_need_their_roles(self):
        writer = self.login("writer")
        for reply in writer.lines("CONFIG SET notify-keyspace-events KA", "CLIENT LIST", "CLIENT KILL ID 1",
                                  "SCRIPT FLUSH") + self.login("reader").lines("PUBLISH c m"):
            self.assertRegex(reply, "^-NOPERM")
        self.assertRegex(writer.lines("SELECT 1", "SUBSCRIBE c")[1], "^-NOPERM")
        self.assertEqual(self.login("ops")("SCRIPT", "FLUSH"), "+OK")
        self.assert_audited(decision="allowed", principal="ops", request="script|flush")

    def test_only_an_administrator_sees_the_commands_of_others(self):
        ops, writer, reader = self.login("ops"), self.login("writer"), self.login("reader")
        self.addCleanup(ops, "CONFIG", "SET", "slowlog-log-slower-than", 10000)
        ops("CONFIG", "SET", "slowlog-log-slower-than", 0)
        writer("SET", "card", "4111")
        self.assertEqual(["4111" in str(client("SLOWLOG", "GET", -1)) for client in (ops, writer, reader)],
                         [True, True, False])
        for reply in writer.lines("MONITOR", "SLOWLOG RESET"):
            self.assertRegex(reply, "^-NOPERM")

    def test_neither_script_nor_transaction_reaches_a_database_without_the_role(self):
        ops, writer = self.login("ops"), self.login("writer")
        self.assertEqual(ops.lines("SELECT 1", "SET private x"), ["+OK", "+OK"])
        for command in ("get", "del"):
            script = f"redis.call('select', 1) return redis.call('{command}', 'private')"
            self.assertRegex(writer("EVAL", script, 0), "^-.*NOPERM")
        replies = writer.lines("MULTI", "SET half 1", "SELECT 1", "DEL private", "EXEC", "EXISTS half")
        self.assertEqual([str(reply).split()[0] for reply in replies[3:]], ["-NOPERM", "-EXECABORT", "0"])
        self.assertRegex(writer("FLUSHALL"), "^-NOPERM")
        self.assertEqual(ops("GET", "private"), "x")
        self.assertNotIn("db1", writer.info())

    def test_key_events_reach_only_the_readers_of_their_database(self):
        ops, reader = self.login("ops"), self.login("reader")
        reader("PSUBSCRIBE", "*")
        self.assertEqual(ops.lines("CONFIG SET notify-keyspace-events E$", "SELECT 1", "SET hidden 1", "SELECT 0",
                                   "SET shown 1"), ["+OK"] * 5)
        self.assertEqual(reader.read(), ["pmessage", "*", "__keyevent@0__:set", "shown"])

    def test_a_withdrawn_token_ends_commands_and_messages(self):
        client, subscriber = self.login("guest"), self.login("guest")
        subscriber("SUBSCRIBE", "c")
        waiter = self.login("guest")
        waiter.send(b"XREAD BLOCK 0 STREAMS s $\r\n")
        self.until("the wait", lambda: client.info()["blocked_clients"] == "1")
        self.allow(set(ROLES) - {"guest"})
        self.reload()
        self.until("the new rules", lambda: client("GET", "k") == NOAUTH)
        self.assertRegex(waiter.read(), "^-NOPERM")
        self.login("ops")("PUBLISH", "c", "m")
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            subscriber.read()


if __name__ == "__main__":
    unittest.main()
