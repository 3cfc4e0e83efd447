"""The console of a node whose cluster becomes a site, and then loses its link."""

import os
import tempfile
import unittest

import browser
from perf import clusters

BUILD = os.environ.get("BUILD_FOLDER", os.path.join(browser.TOP, "build"))


class SitesTest(unittest.TestCase):
    def start(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        settings = ("--site-listen", "127.0.0.1:0")
        return self.enterContext(clusters.HengeCluster(folder, BUILD, size=1, settings=settings))

    def test_the_panel_comes_with_the_first_site_and_says_why_a_link_is_down(self):
        east, west = self.start(), self.start()
        page = self.enterContext(browser.Browser(east.admin_address(0)))
        page.await_text("#buckets", "default")
        self.assertFalse(page.find("#sites-panel").is_displayed())

        east.run(["site", "init", "east", "--address", east.address_of(0, "site")], 30)
        east.run(["site", "add", "west", "--at", west.endpoints], 60)
        east.run(["bucket", "create", "jobs", "--shared", "--writers", "home"], 30)
        page.await_text("#sites", "jobs")
        self.assertRegex(page.text("#sites"), r"west\s+member\s+connected")
        self.assertRegex(page.text("#sites"), r"jobs\s+home\s+east")

        west.kill(0)
        page.await_text("#sites", "refuses connections")
        self.assertEqual(page.run(browser.FAINT_TEXTS), [])
        self.assertTrue(page.run("const all = document.documentElement; return all.scrollWidth <= all.clientWidth"))


if __name__ == "__main__":
    unittest.main()
