"""The console on a real cluster, used as people do: with a mouse, a keyboard, a phone, by day and by night."""

import base64
import hashlib
import json
import os
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.error
import urllib.parse
import urllib.request

from selenium.webdriver.common.keys import Keys

import browser
from perf import clusters, processes

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(browser.TOP, "build"))
VICTIM = 2  # n3
SEEN_WITHIN_S = 15
# A node that waited for the one that hangs would answer after 1.5 s.
AT_ONCE_S = 1.2
NASTY_KEY = "<script>alert(1)</script>"
# The page gets the first 256 bytes, which end within a character.
LONG_VALUE = "eggs:" + "é" * 200
# Makes the page believe that a member was removed from the cluster.
REMOVE_VICTIM = """
const victim = arguments[0];
window.trueFetch = window.fetch;
window.fetch = async (path, options) => {
  const answer = await window.trueFetch(path, options);
  if (path !== '/api/v1/cluster') return answer;
  const cluster = await answer.json();
  cluster.members[victim].status = 'removed';
  return new Response(JSON.stringify(cluster));
};
"""


def read(address, path, token=""):
    """(status, text) of one of the node's answers."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    try:
        with urllib.request.urlopen(urllib.request.Request(f"http://{address}{path}", headers=headers), timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class PageTest(unittest.TestCase):
    """One cluster for all steps, because its start takes longest. They go from a healthy cluster to a killed node."""

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.cluster = cls.enterClassContext(clusters.HengeCluster(cls.folder, BUILD))
        henge = processes.need_binary("henge", BUILD)
        for value in ("milk", LONG_VALUE):
            subprocess.run([henge, "--endpoint", cls.cluster.endpoints, "put", "--blind", "--", NASTY_KEY, value], check=True,
                           env=processes.environment(), stdout=subprocess.DEVNULL)
        cls.page = cls.enterClassContext(browser.Browser(cls.cluster.admin_address(0)))
        cls.page.await_text("#headline", "All is well")

    def test_1_a_healthy_cluster_is_called_so(self):
        self.assertIn("3 of 3 members serve. All keys can be read and written; 1 more may fail.", self.page.text("#summary"))
        self.assertEqual(self.page.text("#members tbody .mark").split(), ["serving"] * 3)
        self.assertIn("100.0 %", self.page.text("#ring .owners"))
        self.assertEqual(len(self.page.run("return [...document.querySelectorAll('#sight .mark.good')]")), 6)

    def test_1_b_members_and_buckets_have_what_a_diagnosis_needs(self):
        for address in self.cluster.endpoints.split(","):
            self.assertIn(f"clients {address}", self.page.text("#members"))
        self.page.await_text("#members td[data-title=CPU]", " %")
        self.assertRegex(self.page.text("#buckets tbody"), r"default\s+1\s+siblings\s+sloppy")

    def test_2_load_shows_as_lines(self):
        self.cluster.bench(["--seconds", "4", "--warm-up", "0", "--clients", "2", "--keys", "100"], 60)
        self.page.await_text("#latency .legend", " ms")
        drawn = ("return [...document.querySelectorAll('#throughput path')].every((path) =>"
                 " path.getAttribute('d').includes('L'))")
        processes.wait_until(lambda: self.page.run(drawn), self.cluster, "both lines", 30)

    def test_3_a_key_shows_its_siblings_and_stays_a_text(self):
        self.page.find("#key").send_keys(NASTY_KEY, Keys.ENTER)
        self.page.await_text("#key-result", "All replicas hold the same record.")
        shown = self.page.text("#key-result")
        for wanted in (NASTY_KEY, "2 siblings", "milk", "eggs:éé"):
            self.assertIn(wanted, shown)
        self.assertEqual(shown.count("has it"), 6)

    def test_3_b_a_hash_shows_its_fields_as_texts(self):
        self.cluster.run(["redis", "HSET", NASTY_KEY, "<i>name</i>", LONG_VALUE], 30)
        self.page.await_text("#buckets", "redis-0 (Redis database 0)")
        self.page.find("#bucket").clear()
        self.page.find("#bucket").send_keys("redis-0", Keys.ENTER)
        self.page.await_text("#key-result", "1 field")
        self.assertIn("<i>name</i> eggs:éé", self.page.text("#key-result"))
        self.page.run("const bucket = document.getElementById('bucket'); bucket.value = bucket.defaultValue")

    def test_4_every_control_is_reached_by_keyboard(self):
        self.page.run("document.activeElement.blur(); window.getSelection().removeAllRanges(); window.scrollTo(0, 0)")
        reached = []
        for _ in range(25):
            self.page.driver.switch_to.active_element.send_keys(Keys.TAB)
            reached.append(self.page.run("const at = document.activeElement; return at.id || at.className || at.dataset.member"
                                         " || at.tagName"))
        for wanted in ("pause", "plot", "scrolls", "key", "bucket"):
            self.assertIn(wanted, reached)
        self.assertEqual(self.page.run("return document.querySelectorAll('.owners button').length"), 3)

    def test_5_texts_are_legible_in_both_schemes(self):
        for scheme in ("dark", "light"):
            self.page.set_scheme(scheme)
            self.assertEqual(self.page.run(browser.FAINT_TEXTS), [], scheme)

    def test_6_a_phone_needs_no_sideways_scrolling(self):
        self.page.resize(browser.PHONE)
        self.assertEqual(self.page.run("return document.documentElement.scrollWidth"), browser.PHONE[0])
        self.page.resize(browser.DESKTOP)

    def test_7_a_killed_node_is_named_within_seconds(self):
        self.cluster.nodes[VICTIM].kill()
        begun = time.monotonic()
        self.page.await_text("#headline", "n3 does not answer")
        self.assertLess(time.monotonic() - begun, SEEN_WITHIN_S)
        self.assertIn("2 of 3 members serve. All keys can be read and written; no other may fail.",
                      self.page.text("#summary"))
        self.assertIn("no answer", self.page.text("#members"))
        self.page.await_text("#members", "down since")
        self.page.await_text("#warnings", "MemberDead")

    def test_7_b_a_removed_member_that_was_stopped_is_no_finding(self):
        self.page.run(REMOVE_VICTIM, VICTIM)
        self.page.await_text("#headline", "All is well")
        self.assertNotIn("n3", self.page.text("#members"))
        self.page.run("window.fetch = window.trueFetch")
        self.page.await_text("#headline", "n3 does not answer")

    def test_8_a_node_that_hangs_holds_up_nothing(self):
        hung = self.cluster.nodes[1]
        os.kill(hung.pid, signal.SIGSTOP)
        self.addCleanup(os.kill, hung.pid, signal.SIGCONT)
        self.page.await_text("#headline", "Some keys can’t be served")
        self.assertIn("1 of 3 members serves. There is no quorum", self.page.text("#summary"))
        begun = time.monotonic()
        self.assertEqual(read(self.cluster.admin_address(0), "/api/v1/cluster")[0], 200)
        self.assertLess(time.monotonic() - begun, AT_ONCE_S)

    def test_9_the_browser_has_nothing_to_complain_about(self):
        self.assertEqual(self.page.complaints(), [])


class AccessTest(unittest.TestCase):
    """A node with an access file: its rules hold here, too."""

    def test_only_readers_see_keys(self):
        with tempfile.TemporaryDirectory() as folder:
            rules = os.path.join(folder, "access.toml")
            with open(rules, "w", encoding="utf-8") as file:
                for name, role in (("reader", "read"), ("other", "none")):
                    token_hash = hashlib.sha256(name.encode()).hexdigest()
                    file.write(f"[{name}]\ntokens = [\"sha256:{token_hash}\"]\nbuckets = {{ default = \"{role}\" }}\n")
            ready = os.path.join(folder, "ready")
            ports = processes.free_ports(3)
            listen = [f"--{name}-listen=127.0.0.1:{port}" for name, port in zip(("client", "peer", "admin"), ports)]
            node = processes.Processes()
            node.start([processes.need_binary("henged", BUILD), f"--data-dir={folder}/data", f"--ready-file={ready}",
                        f"--access-file={rules}", *listen], os.path.join(folder, "log"))
            try:
                processes.wait_until(lambda: os.path.exists(ready), node, "the node")
                self._check(f"127.0.0.1:{ports[2]}")
            finally:
                node.stop()

    def _check(self, address):
        cluster = json.loads(read(address, "/api/v1/cluster")[1])
        self.assertEqual(cluster["keys"], "KEYS_WITH_TOKEN")
        path = "/api/v1/key?" + urllib.parse.urlencode({"key_base64": base64.b64encode(NASTY_KEY.encode())})
        self.assertEqual([read(address, path, token)[0] for token in ("", "unknown", "other", "reader")], [401, 401, 403, 200])

    def test_members_report_over_encrypted_connections_and_no_certificate_is_taken_here(self):
        with tempfile.TemporaryDirectory() as folder, clusters.HengeCluster(folder, BUILD, tls=True) as cluster:
            def seen():
                return json.loads(read(cluster.admin_address(1), "/api/v1/cluster")[1])
            self.assertTrue(all("report" in member for member in seen()["members"]))
            self.assertEqual(seen()["keys"], "KEYS_HIDDEN")
            self.assertEqual(read(cluster.admin_address(1), "/api/v1/key?key=k")[0], 403)


if __name__ == "__main__":
    unittest.main()
