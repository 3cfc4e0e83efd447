"""The shop of each earlier release runs unchanged on the present Python SDK."""

import glob
import os
import tempfile
import unittest

from examples_test import run
from pinned import GOLDEN, PROGRAMS, TOP
from releases.nodes import Nodes

CUSTOMER = """
import shop
browser = shop.app.test_client()
browser.post("/login/ada")
for item in "tea", "milk":
    browser.put(f"/cart/{item}")
print(browser.get("/cart").text, end="")
"""


class ShopTest(unittest.TestCase):
    def test_a_customer_fills_a_cart(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        run("python3", "-m", "venv", f"{folder}/venv")
        python = f"{folder}/venv/bin/python"
        run(python, "-m", "pip", "install", "--quiet", f"{TOP}/client/python", "flask")
        shops = glob.glob(os.path.join(GOLDEN, "*/examples/shop"))
        self.assertTrue(shops)
        for number, shop in enumerate(shops):
            with self.subTest(shop), Nodes(PROGRAMS, f"{folder}/{number}", 1) as nodes:
                nodes.start()
                nodes.henge("put", "flag:free-shipping", "on")
                variables = {"PYTHONPATH": shop, "HENGE_ENDPOINTS": nodes.endpoints}
                run(python, "-B", "-m", "flask", "--app", "shop", "init", **variables)
                self.assertEqual(run(python, "-B", "-c", CUSTOMER, **variables),
                                 '{"items":["milk","tea"],"shipping":0}\n')


if __name__ == "__main__":
    unittest.main()
