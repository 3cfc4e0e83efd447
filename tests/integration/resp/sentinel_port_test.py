"""Each port presents one consistent role to a client that chooses its mode from the port's answers."""

import contextlib
import hashlib
import subprocess
import unittest

from wire import HENGED, TIMEOUT_S, Client, PortTest

NODES = range(3)


def fields(words):
    return dict(zip(words[::2], words[1::2], strict=True))


class SentinelPortCase(PortTest):
    def sentinel(self, node=0):
        return self.enterContext(contextlib.closing(Client(self.nodes.port(node, "resp_sentinel"))))


class SentinelPortTest(SentinelPortCase):
    @classmethod
    def setUpClass(cls):
        cls.start("--resp-sentinel-listen", "127.0.0.1:0", size=len(NODES))
        cls.nodes.await_links()
        cls.nodes.await_state()

    def master(self, sentinel):
        _, port = sentinel("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
        return self.nodes.resp_ports.index(int(port))

    def test_it_says_that_it_is_a_sentinel(self):
        sentinel = self.sentinel()
        self.assertEqual(sentinel("ROLE"), ["sentinel", ["mymaster"]])
        self.assertEqual(sentinel.info("server")["redis_mode"], "sentinel")
        self.assertEqual(sentinel("INFO", "replication"), "")
        port = self.nodes.resp_port(self.master(sentinel))
        self.assertRegex(sentinel.info()["master0"], f"^name=mymaster,status=ok,address=127.0.0.1:{port},")
        greeting = sentinel("HELLO", 3)
        self.assertEqual((greeting["mode"], greeting.get("role")), ("sentinel", None))

    def test_it_has_no_keys_and_no_slots(self):
        lines = "GET k", "SET k v", "EVAL return 0", "MULTI", "SELECT 1", "CLUSTER NODES", "CONFIG GET *", "PUBLISH c m"
        for line, reply in zip(lines, self.sentinel().lines(*lines), strict=True):
            self.assertRegex(reply, "^-ERR unknown command .* this port is a sentinel", line)
        self.assertIn("wrong number of arguments", self.sentinel()("SENTINEL"))

    def test_each_kind_of_port_names_its_like_as_the_other_sentinels(self):
        def others(client):
            return {int(fields(one)["port"]) for one in client("SENTINEL", "SENTINELS", "mymaster")}

        for client, kind in (self.sentinel(), "resp_sentinel"), (self.connect(), "resp"):
            wanted = {self.nodes.port(node, kind) for node in NODES[1:]}
            self.until(kind, lambda client=client, wanted=wanted: others(client) == wanted)

    def test_a_subscriber_hears_of_a_new_master_and_of_no_application(self):
        self.nodes.await_links()
        master = self.master(self.sentinel())
        other = (master + 1) % len(NODES)
        subscriber = self.sentinel(other)
        self.assertEqual(self.master(subscriber), master)
        self.assertEqual(subscriber("PSUBSCRIBE", "*"), ["psubscribe", "*", 1])
        self.assertEqual(self.connect(other)("PUBLISH", "news", "private"), 0)
        self.nodes.kill(master)
        self.addCleanup(self.nodes.await_links)
        self.addCleanup(self.nodes.bring_back, master)
        while (channel := subscriber.read()[2]) != "+switch-master":
            self.assertIn(channel, ("+slave", "+sdown"))

    def test_a_connection_that_was_told_standalone_learns_of_no_other_master(self):
        client = self.connect()
        self.assertEqual(len(client("CLUSTER", "NODES").splitlines()), len(NODES))
        client("INFO")
        self.assertEqual(len(client("CLUSTER", "NODES").splitlines()), len(NODES))
        self.assertEqual(client.info("server")["redis_mode"], "standalone")
        self.assertRegex(client("CLUSTER", "NODES"), "^-ERR This instance has cluster support disabled")

    def test_wrong_settings_are_refused(self):
        plain = ["--resp-listen", "127.0.0.1:7777"]
        for settings, error in [(["--resp-sentinel-listen", "127.0.0.1:0"], "without resp_listen"),
                                ([*plain, "--resp-sentinel-listen", "nonsense"], "resp_sentinel_listen"),
                                ([*plain, "--resp-sentinel-listen", "127.0.0.1:7777"], "resp_sentinel_listen"),
                                ([*plain, "--resp-sentinel-listen", "0.0.0.0:0"], "without encryption"),
                                ([*plain, "--resp-sentinel-advertise", "a:1"], "without resp_sentinel_listen")]:
            done = subprocess.run([HENGED, "--data-dir", self.new_folder(), *settings, "--check-config"],
                                  capture_output=True, text=True, check=False, timeout=TIMEOUT_S)
            self.assertTrue(done.returncode != 0 and error in done.stderr, done)


class TokenCase(SentinelPortCase):
    @classmethod
    def start_with_token(cls, *settings):
        rules = cls.new_folder() / "access.toml"
        digest = hashlib.sha256(b"secret").hexdigest()
        rules.write_text(f'[app]\ntokens = ["sha256:{digest}"]\nbuckets = {{ "redis-3" = "write" }}\n')
        cls.start("--resp-sentinel-listen", "127.0.0.1:0", f"--access-file={rules}", *settings)

    def assert_served(self, sentinel):
        self.assertEqual(sentinel("ROLE")[0], "sentinel")
        self.assertEqual(sentinel.info("server")["redis_mode"], "sentinel")
        self.assertEqual(int(sentinel("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m")[1]), self.nodes.resp_port(0))
        self.until("channels", lambda: sentinel("SUBSCRIBE", "+switch-master") == ["subscribe", "+switch-master", 1])


class PrivateTest(TokenCase):
    def test_it_needs_a_token_but_no_role_in_database_0(self):
        self.start_with_token()
        sentinel = self.sentinel()
        for reply in sentinel.lines("ROLE", "INFO", "SENTINEL MASTERS", "SUBSCRIBE +switch-master"):
            self.assertRegex(reply, "^-NOAUTH")
        self.assertEqual(sentinel("AUTH", "secret"), "+OK")
        self.assert_served(sentinel)


class PublicTest(TokenCase):
    def test_a_guest_may_check_the_role_only_at_the_sentinel_port(self):
        self.start_with_token("--resp-sentinel-public=yes")
        self.assert_served(self.sentinel())
        self.assertRegex(self.sentinel()("CLIENT", "LIST"), "^-NOAUTH")
        self.assertRegex(self.connect()("INFO"), "^-NOAUTH")


if __name__ == "__main__":
    unittest.main()
