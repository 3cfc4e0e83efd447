"""The console's tables of caches and of hot keys."""

import os
import tempfile
import unittest

import browser
from perf import cache_stores

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(browser.TOP, "build"))
KEY = "<img src=x onerror=alert(1)>"


class CachesTest(unittest.TestCase):
    def test_a_cache_shows_its_hits_and_a_hot_key_stays_text(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        cluster = self.enterContext(cache_stores.HengeCache(folder, BUILD, 8, "allkeys-lfu"))
        cluster.create()
        page = self.enterContext(browser.Browser(cluster.admin_address(0)))
        client = self.enterContext(cache_stores.CacheConnection(cluster.port))
        client.store([KEY.encode()], b"v")
        client.missing([KEY.encode(), b"a", b"b", b"c"])
        page.await_text("#buckets", "25.0 %")
        self.assertIn("allkeys-lfu", page.text("#buckets"))
        cluster.await_that("the key", lambda: not client.missing([KEY.encode()] * 50) and KEY in page.text("#hot-keys"),
                           30)


if __name__ == "__main__":
    unittest.main()
