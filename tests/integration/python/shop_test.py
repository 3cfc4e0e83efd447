"""Follows the Python tutorial outside the tree. Other customers shop meanwhile, and must see no failure."""

import json
import os
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fixture import BUILD, TIMEOUT_S, TOP, processes

sys.path.append(str(TOP / "tests/integration/docs"))
import page

CUSTOMERS = 24
ITEMS_OF_A_FAULT = 4


class Customer:
    def __init__(self, address, name):
        self._address, self.items = address, []
        self._browser = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                    urllib.request.HTTPCookieProcessor())
        self.ask("POST", f"login/{name}")

    def ask(self, method, path):
        request = urllib.request.Request(f"http://{self._address}/{path}", method=method)
        with self._browser.open(request, timeout=TIMEOUT_S) as response:
            return json.load(response)

    def add(self, item):
        self.ask("PUT", f"cart/{item}")
        self.items.append(item)
        self.ask("GET", "cart")


class ShopTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {**processes.environment(), "TMPDIR": str(self.folder), "SRC": str(TOP),
                            "PATH": f"{Path(BUILD, 'bin').resolve()}:{os.environ['PATH']}",
                            "GUNICORN_CMD_ARGS": "--error-logfile shop.log --capture-output"}
        self.environment["no_proxy"] = f"127.0.0.1,{os.environ.get('no_proxy', '')}"
        demo = self.enterContext(subprocess.Popen(["henge", "demo", "--nodes", "5"], env=self.environment, text=True,
                                                  stdout=subprocess.PIPE))
        self.addCleanup(demo.terminate)
        self.addCleanup(self.stop_shop)
        self.environment["HENGE_ENDPOINTS"] = next(one for one in demo.stdout if "export" in one).split("=")[1].strip()
        self.address = f"127.0.0.1:{processes.free_ports(1)[0]}"

    def stop_shop(self):
        if (pid := self.folder / "shop.pid").exists():
            os.kill(int(pid.read_text()), signal.SIGTERM)
            processes.wait_until(lambda: not pid.exists(), None, "the end of the shop", TIMEOUT_S)
            print((self.folder / "shop.log").read_text()[-4000:])

    def printed(self, step):
        done = subprocess.run(["bash", "-c", step.command.replace("127.0.0.1:8000", self.address)], cwd=self.folder,
                              env=self.environment, capture_output=True, text=True, timeout=400, check=False)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout.splitlines()

    def under_load(self, step, customers):
        """Runs a step of the tutorial while customers add items. Consecutive requests add to the same cart."""
        with ThreadPoolExecutor(6) as pool:
            adds = [pool.submit(one.add, f"{step.line}-{i}") for one in customers for i in range(ITEMS_OF_A_FAULT)]
            adds[0].result()
            self.printed(step)
            adds += [pool.submit(one.add, f"{step.line}-after") for one in customers]
        self.assertEqual([add.exception() for add in adds if add.exception()], [], step.command)

    def test_the_tutorial_holds_with_no_failed_request_and_no_lost_item(self):
        customers = []
        for step in page.steps_of((TOP / "client/examples/shop/README.md").read_text(), "the tutorial"):
            if step.command.startswith("henge chaos"):
                customers = customers or [Customer(self.address, f"customer{i}") for i in range(CUSTOMERS)]
                self.under_load(step, customers)
            elif step.soon:
                processes.wait_until(lambda step=step: self.printed(step) == step.output, None, step.command, 30, 0.5)
            else:
                self.assertEqual(self.printed(step), step.output, step.command)
        self.assertEqual(sum(len(one.items) for one in customers), 3 * CUSTOMERS * (ITEMS_OF_A_FAULT + 1))
        for one in customers:
            self.assertEqual(one.ask("GET", "cart")["items"], sorted(one.items))


if __name__ == "__main__":
    unittest.main()
