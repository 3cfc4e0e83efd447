"""No client speaks in the name of the nodes, or takes a database that belongs to others."""

import hashlib
import json
import subprocess
import unittest

from wire import HENGE, TIMEOUT_S, Client, FixedPortNodes, Nodes, PortTest

ROLES = {"ops": '"*" = "admin"', "app": '"*" = "write"', "writer": 'redis-0 = "write"', "tenant": 'mine = "admin"',
         "owner": 'own = "admin", redis-8 = "admin", redis-9 = "admin"'}
RESERVED = ("+switch-master", "+sdown", "-sdown", "+odown", "+slave", "+sentinel", "+reboot", "+slave-reconf-done",
            "+redirect-to-master", "failover-end", "+switch-master\0", "__sentinel__:hello", "__redis__:invalidate",
            "__keyevent@0__:expired", "__keyspace@3__:session", "__key__:del", "AzureRedisEvents")
ORDINARY = ("news", "+15551234567", "-100200", "+settings", "switch", "__keycloak", "__internal__:jobs",
            "redisson_lock__channel:{a}", "app:+switch-master", "")
FALSE_NEWS = "mymaster 127.0.0.1 1 127.0.0.1 2"
CALL = "return redis.call(unpack(ARGV))"
LIBRARY = """#!lua name=trust
redis.register_function('call', function(keys, words) return redis.call(unpack(words)) end)
redis.register_function('refuse', function(keys, words) return redis.error_reply(words[1]) end)
redis.register_function('fail', function(keys, words) error(words[1], 0) end)"""


class GuardedNodes(FixedPortNodes, Nodes):
    """Nodes that keep their ports through restarts, and skip the test write that the access file would refuse."""


class TrustTest(PortTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = cls.new_folder()
        rules = ""
        for name, roles in ROLES.items():
            (cls.folder / name).touch(0o600)
            (cls.folder / name).write_text(f"secret-{name}")
            digest = hashlib.sha256(f"secret-{name}".encode()).hexdigest()
            rules += f'[{name}]\ntokens = ["sha256:{digest}"]\nbuckets = {{ {roles} }}\n'
        (cls.folder / "access.toml").write_text(rules)
        settings = (f"--access-file={cls.folder}/access.toml", "--resp-sentinel-public=yes", "--log-format=json")
        cls.nodes = cls.enterClassContext(GuardedNodes(cls.new_folder(), settings, cls.folder / "ops", size=3))
        cls.nodes.await_state()

    def login(self, name: str, node: int = 0) -> Client:
        client = self.connect(node)
        self.assertEqual(client("AUTH", f"secret-{name}"), "+OK")
        return client

    def henge(self, name: str, line: str, text: str = "") -> subprocess.CompletedProcess[str]:
        command = [HENGE, f"--endpoints=127.0.0.1:{self.nodes.port(0, 'client')}", f"--token-file={self.folder / name}"]
        return subprocess.run([*command, *line.split()], input=text, capture_output=True, text=True, check=False,
                              timeout=TIMEOUT_S)

    def assert_allowed(self, name: str, line: str) -> None:
        done = self.henge(name, line)
        self.assertEqual(done.returncode, 0, done.stderr)

    def assert_denied(self, name: str, line: str, holder: str, text: str = "") -> None:
        done = self.henge(name, line, text)
        self.assertNotEqual(done.returncode, 0, line)
        self.assertIn(f"{name} lacks the role admin in {holder}", " ".join(done.stderr.split()))

    def test_no_client_publishes_on_a_reserved_channel(self) -> None:
        self.assertEqual(self.login("ops")("FUNCTION", "LOAD", "REPLACE", LIBRARY), "trust")
        listeners = [self.login("app", node) for node in (0, 1)]
        for listener in listeners:
            listener("PSUBSCRIBE", "*")
        for client in self.login("writer"), self.login("ops"):
            for words in ((verb, channel, FALSE_NEWS) for verb in ("PUBLISH", "SPUBLISH") for channel in RESERVED):
                replies = [client(*words), client("EVAL", CALL, 0, *words), client("FCALL", "call", 0, *words)]
                replies += [client("MULTI"), client(*words), client("EXEC")][2]
                for reply in replies:
                    self.assertRegex(str(reply), "^-NOPERM only the nodes publish on the channel", words)
        # If a refused message had been delivered anyway, it would arrive before these messages, which take the same
        # routes.
        writer = self.login("writer")
        for way in (), ("EVAL", CALL, 0):
            self.assertEqual(writer(*way, "PUBLISH", "__Booksleeve_MasterChanged", "*"), 0)
            for channel in ORDINARY:
                self.assertEqual(writer(*way, "PUBLISH", channel, "text"), 2)
                self.assertEqual([listener.read()[2:] for listener in listeners], [[channel, "text"]] * 2)
        replies = writer.lines("PUBLISH news 1", "PUBLISH +sdown 2", "PUBLISH news 3")
        self.assertEqual([str(reply).split()[0] for reply in replies], ["2", "-NOPERM", "2"])
        self.assertEqual([listeners[1].read()[3] for _ in range(2)], ["1", "3"])

    def test_no_function_redirects_its_caller(self) -> None:
        ops = self.login("ops")
        self.assertEqual(ops("FUNCTION", "LOAD", "REPLACE", LIBRARY), "trust")
        for code in "MOVED 1", "ASK 1", "MOVEDX 1", "REDIRECT":
            for function in "refuse", "fail":
                self.assertRegex(ops("FCALL", function, 0, f"{code} 127.0.0.1:2"), "^-ERR a script may not redirect")
        for error in "MOVED\n1\nhost:2", "ASK\t1\thost:2", "ERR\rMOVED 1 host:2", "MOVED 1 host":
            self.assertRegex(ops("FCALL", "refuse", 0, error), "^-ERR a script may not redirect")
        self.assertEqual(ops("FCALL", "refuse", 0, "ASK_TOO_LOW by 5"), "-ASK_TOO_LOW by 5")

    def test_line_ends_and_spaces_stay_inside_their_reply(self) -> None:
        client, text = self.login("app"), "x\r\n-MOVED 1 127.0.0.1:2\r\nrole:slave y=z"
        for words in ((text,), ("CLIENT", text), ("CLIENT", "SETNAME", text), ("CLIENT", "SETINFO", "LIB-NAME", text),
                      ("HELLO", 2, "SETNAME", text), ("XREADGROUP", "GROUP", text, "c", "STREAMS", text, ">"),
                      ("EVAL", "return redis.error_reply(ARGV[1])", 0, text), ("FUNCTION", "LOAD", f"#!{text}"),
                      ("PUBLISH", f"__keyspace@0__:{text}", "del")):
            self.assertRegex(client(*words), "^-", words)
            self.assertEqual(client("ECHO", "next"), "next", words)
        self.assertEqual(client.info("everything")["role"], "master")
        self.assertNotIn("y=z", self.login("ops")("CLIENT", "LIST"))

    def test_only_names_of_one_word_appear_in_the_events_of_sentinels(self) -> None:
        def master(node: int, name: str = "mymaster") -> int:
            return int((self.connect(node)("SENTINEL", "get-master-addr-by-name", name) or [0, 0])[1])

        self.until("one master", lambda: master(0) == master(1) == master(2) != 0)
        before = master(0)
        dead = self.nodes.resp_ports.index(before)
        witness = (dead + 1) % 3
        # The +switch-master events come in the order of these names. So once the event for "other" has come, no further
        # event can follow.
        for name in *(FALSE_NEWS.replace(" ", space) for space in (" ", "\t", "\r\n", "\xc2\xa0", "\0")), "other":
            self.assertEqual(master(witness, name), before)
        guest = self.connect(witness)
        guest("SUBSCRIBE", "+switch-master")
        self.nodes.kill(dead)
        self.addCleanup(self.nodes.await_state)
        self.addCleanup(self.nodes.bring_back, dead)
        news = [guest.read()[2] for _ in range(2)]
        switch = f"127.0.0.1 {before} 127.0.0.1 {master(witness)}"
        self.assertEqual(news, [f"mymaster {switch}", f"other {switch}"])

    def test_the_administrator_of_a_bucket_takes_no_number_of_others(self) -> None:
        for kind in "typed", "linearizable", "cache --max-memory 1MiB":
            self.assert_denied("tenant", f"bucket create mine --kind {kind} --redis-db 5", "redis-5")
        bucket = {"bucket": "mine", "conflict": "siblings", "read_quorum": 0, "write_quorum": 0, "mode": "sloppy",
                  "durability": "fsync", "ttl_ms": 0, "kind": "typed", "placement": "together", "redis_db": 5}
        self.assert_denied("tenant", "import", "redis-5", json.dumps(bucket) + '\n{"key": "k", "value": "v"}\n')
        self.assert_allowed("tenant", "bucket create mine --kind typed")
        self.assert_denied("tenant", "bucket set mine --redis-db 5", "redis-5")
        self.assertRegex(self.nodes.log(0), r'"Audit".*database 5 for mine')

        # A tenant whose bucket has a database number can keep that number, but can't reach another database.
        self.assert_allowed("ops", "bucket set mine --redis-db 4")
        self.assert_allowed("tenant", "bucket set mine --redis-db 4 --ttl 1d")
        self.assert_allowed("tenant", "bucket convert mine --placement spread --yes")
        self.assert_denied("tenant", "bucket set mine --redis-db 5", "redis-5")
        tenant = self.login("tenant")
        self.assertRegex(tenant.lines("SELECT 4", "SWAPDB 4 5")[1], "^-NOPERM")
        self.assertEqual(self.login("app").lines("SELECT 5", "SET card 4111"), ["+OK"] * 2)
        self.assertIsNone(tenant("GET", "card"))
        self.assertRegex(tenant.lines("SELECT 5", "GET card")[1], "^-NOPERM")
        self.assert_allowed("tenant", "bucket set mine --redis-db none")
        self.assert_denied("tenant", "bucket set mine --redis-db 4", "redis-4")

    def test_the_administrator_of_a_database_gives_its_number_away(self) -> None:
        self.assert_allowed("owner", "bucket create redis-8 --kind typed --mode strict --redis-db 8")
        self.assert_allowed("owner", "bucket create own --kind typed --redis-db 9")
        self.assert_denied("owner", "bucket set redis-8 --redis-db 10", "redis-10")


if __name__ == "__main__":
    unittest.main()
