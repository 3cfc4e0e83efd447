"""Wrong arguments, endpoints and credentials; closed, forgotten and forked clients."""

import gc
import hashlib
import json
import pickle
import socket
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
from fixture import BUILD, TIMEOUT_S, Awaited, RedisNodes, SdkTest, henge, processes, run


class GuardedNodes(RedisNodes):
    def _ready(self):
        return Path(self._ready_file(0)).exists()


class BadInputTest(SdkTest):
    SIZE = 1

    def test_a_wrong_argument_changes_nothing(self):
        invalid = henge.InvalidArgument
        self.client.put("k", b"kept")
        for client in self.client, Awaited(self.new_client(henge.AsyncClient)):
            for kind, words, call in (
                    (TypeError, "bytes, not str: encode", lambda c: c.put("k", "text")),
                    (TypeError, "bytes, not int", lambda c: c.put("k", 5)),
                    (TypeError, "bytes, not str", lambda c: c.put_many({"k": b"v", "l": "text"})),
                    (TypeError, "function must be bytes, not NoneType", lambda c: c.update("k", lambda _: None)),
                    (TypeError, "context must be bytes", lambda c: c.delete("k", context="abc")),
                    (TypeError, "str, not bytes", lambda c: c.get("k", bucket=b"default")),
                    (TypeError, "str or bytes, not int", lambda c: c.get(7)),
                    (TypeError, "must be a list", lambda c: c.delete_many("k")),
                    (TypeError, "must be a list", lambda c: c.pipeline(["GET", "k"])),
                    (TypeError, "not NoneType", lambda c: c.execute("SET", "k", None)),
                    (TypeError, "keyword argument 'tll'", lambda c: c.put("k", b"v", tll=5)),
                    (invalid, "at most 1,048,576", lambda c: c.put("k", bytes(2**20 + 1))),
                    (invalid, "less than 10 MiB", lambda c: c.execute("SET", "k", bytes(11 << 20))),
                    (invalid, "give 1 to 4,096", lambda c: c.get("")),
                    (invalid, "ttl is nan", lambda c: c.put("k", b"v", ttl=float("nan"))),
                    (invalid, "timeout is 0", lambda c: c.get("k", timeout=0)),
                    (invalid, "version=, equals= or context=", lambda c: c.put_if("k", b"v")),
                    (invalid, "context", lambda c: c.put("k", b"v", context=b"nonsense")),
                    (invalid, "linearizable", lambda c: c.increment("k")),
                    (henge.NotFound, "no bucket is named", lambda c: list(c.scan(bucket="none")))):
                with self.subTest(words), self.assertRaisesRegex(kind, words) as caught:
                    call(client)
                self.assertEqual(vars(pickle.loads(pickle.dumps(caught.exception))), vars(caught.exception))
        self.assertRaisesRegex(invalid, "linearizable", self.client.lock("k").acquire)
        self.assertRaises(henge.NotFound, next, self.client.watch("k", bucket="none"))
        self.assertEqual(self.client.get("k").values, [b"kept"])

    def test_a_wrong_endpoint(self):
        for endpoint in "", "localhost", "http://localhost:7400", "localhost:70000", "::1:7400":
            self.assertRaisesRegex(henge.InvalidArgument, "write host:port", henge.Client, endpoint)
        unused = processes.free_ports(1)[0]
        with socket.create_server(("127.0.0.1", 0)) as silent:
            for port, words in ((unused, "is henged running"), (silent.getsockname()[1], "no answer"),
                                (self.nodes.peer_ports[0], "client port"), (self.nodes.admin_ports[0], "client port")):
                with self.new_client(endpoints=f"127.0.0.1:{port}", connect_timeout=1) as client:
                    self.assertRaisesRegex(henge.NotApplied, f"{port}: .*{words}", client.put, "k", b"v")
        self.assertFalse(self.new_client(endpoints=f"127.0.0.1:{unused}, {self.nodes.endpoints}").get("absent"))
        self.assertRaises(henge.WrongCluster, self.new_client(cluster="0123456789abcdef").get, "k")

    def test_closing_ends_all_that_waits(self):
        client = self.new_client(bucket="linearizable")
        with ThreadPoolExecutor() as pool, self.client.lock("held", bucket="linearizable"), client.watch("w") as watch:
            waits = [pool.submit(next, watch), pool.submit(client.lock("held").acquire),
                     pool.submit(client.execute, "BLPOP", "none", 0, bucket="typed")]
            self.until("the wait", lambda: self.nodes.figure(0, "henge_typed_blocked_commands"))
            client.close()
            self.assertEqual([type(wait.exception(TIMEOUT_S)) for wait in waits],
                             [henge.Closed] * 3)
        self.assertRaisesRegex(henge.Closed, "is closed", client.get, "k")

    def test_a_client_lasts_as_long_as_one_of_its_views(self):
        before = set(threading.enumerate())
        view = henge.Client(self.nodes.endpoints, timeout=TIMEOUT_S).bucket("typed")
        gc.collect()
        self.assertFalse(view.get("absent"))
        del view
        self.until("the end of its threads", lambda: set(threading.enumerate()) <= before)

    def printed_by_two_forks(self, before):
        process = self.program(f"""
            {before}
            for _ in range(2):
                if os.fork() == 0:
                    try:
                        print(client.increment("forks", bucket="linearizable"))
                    except henge.Forked:
                        print("forked")
                    raise SystemExit
                assert os.wait()[1] == 0""")
        printed, errors = process.communicate(timeout=TIMEOUT_S)
        self.assertEqual(process.returncode, 0, errors)
        return printed.split()

    def test_a_fork_before_the_first_call_works(self):
        self.assertEqual(self.printed_by_two_forks("pass"), ["1", "2"])

    @unittest.skipIf(sys.version_info >= (3, 13) and grpc.__version__ == "1.51.1",
                     "Debian 13's grpcio hangs in each fork with an open channel")
    def test_a_fork_after_it_says_why_not(self):
        self.assertEqual(self.printed_by_two_forks("client.connect()"), ["forked", "forked"])

    @unittest.skipIf(sys.version_info >= (3, 13) and grpc.__version__ == "1.51.1", "as for the test above")
    def test_a_child_leaves_the_locks_of_its_parent_alone(self):
        process = self.program("""
            import warnings
            # Python warns of each fork beside running threads, and this test is about such a fork.
            warnings.filterwarnings("ignore", "This process .* is multi-threaded", DeprecationWarning)
            with client.lock("parent", ttl=900, bucket="linearizable") as lock:
                if os.fork() == 0:
                    raise SystemExit
                print(os.wait()[1], client.leader("parent", bucket="linearizable").token == lock.token)""")
        self.assertEqual(process.communicate(timeout=TIMEOUT_S), ("0 True\n", ""))

    def test_a_proxy_counts_only_on_request(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy:
            proxy.settimeout(TIMEOUT_S)
            variables = dict.fromkeys(["grpc_proxy", "http_proxy"], f"http://127.0.0.1:{proxy.getsockname()[1]}")
            variables.update(no_proxy="", no_grpc_proxy="")
            process = self.program("print(client.get('absent').value)", **variables)
            self.assertEqual(process.communicate(timeout=TIMEOUT_S), ("None\n", ""))
            self.program(f"henge.Client({self.nodes.endpoints!r}, use_proxy=True).connect()", **variables)
            self.assertEqual(self.enterContext(proxy.accept()[0]).recv(7), b"CONNECT")

    def test_tls_and_tokens(self):
        def pki(folder, *words):
            return json.loads(run(Path(BUILD, "bin/henge"), "pki", *words, "--dir", folder, "-o", "json"))

        rules, token = self.folder / "access.toml", self.folder / "token"
        rules.write_text(f'[reader]\ntokens = ["sha256:{hashlib.sha256(b"secret").hexdigest()}"]\n'
                         'buckets = { "*" = "read" }\n[writer]\nbuckets = { "*" = "write" }\n')
        token.write_text("\ufeffsecret\r\n")
        nodes = self.enterContext(GuardedNodes(self.folder / "tls", ["--access-file", str(rules)], size=1, tls=True))
        files = pki(f"{nodes.folder}/pki", "issue", "writer", "--client")
        pki(self.folder / "other", "init")
        tls, foreign = (henge.Tls(of["--tls-ca"]) for of in (files, pki(self.folder / "other", "issue", "n1")))
        writer = henge.Tls(tls.ca, files["--tls-cert"], files["--tls-key"])
        self.new_client(endpoints=nodes.endpoints, tls=writer).put("k", b"v")
        reader = self.new_client(endpoints=nodes.endpoints, tls=tls, token_file=token)
        self.assertEqual([reader.get("k").value, next(reader.scan()).value, next(reader.watch("k")).value], [b"v"] * 3)
        self.assertRaises(henge.AccessDenied, reader.delete, "k")
        self.assertRaises(henge.AccessDenied, self.new_client(endpoints=nodes.endpoints, tls=tls, token="x").connect)
        for words, given in ("need tls=", None), ("not from the authority", foreign):
            with self.new_client(endpoints=nodes.endpoints, tls=given, connect_timeout=1) as client:
                self.assertRaisesRegex(henge.Unavailable, words, client.connect)
        self.check_credentials_that_arent_files(nodes, writer)
        self.assertRaisesRegex(henge.InvalidArgument, "holds no certificate", henge.Client, tls=henge.Tls(token))
        self.assertRaisesRegex(henge.InvalidArgument, "holds no token", henge.Client, token_file=tls.ca)
        self.assertRaisesRegex(henge.InvalidArgument, "can't read", henge.Client, token_file=self.folder)

    def check_credentials_that_arent_files(self, nodes, files):
        key = Path(files.key).read_text()
        texts = henge.Tls(Path(files.ca).read_bytes(), Path(files.certificate).read_text(), key)
        self.new_client(endpoints=nodes.endpoints, tls=texts).put("k", b"v")
        secret = key.splitlines()[1]
        self.assertNotIn(secret, repr(texts))
        with self.assertRaisesRegex(henge.InvalidArgument, "^Tls.key holds no private key in PEM format$"):
            henge.Client(tls=henge.Tls(texts.ca, texts.certificate, key[:-20]))

        vault = {}
        client = self.new_client(endpoints=nodes.endpoints, tls=henge.Tls(texts.ca), token=lambda: vault["token"])
        self.assertRaisesRegex(henge.AccessDenied, "function in token= has failed: KeyError", client.get, "k")
        vault["token"] = "secret"
        self.assertEqual(client.get("k").value, b"v")


if __name__ == "__main__":
    unittest.main(verbosity=2)  # This verbosity names each skipped test and its reason.
