"""Transactions and pages in buckets that two sites share.

This is a program of its own, because the proxies between the sites are forked. Debian 13's gRPC hangs in a fork once
the process has used a client.
"""

import unittest

from fixture import TIMEOUT_S, henge
from orders import USERS, Shop, working

from two_sites import TwoSites  # isort: skip


class SitesTest(unittest.TestCase):
    def test_pages_at_the_other_site_show_whole_transactions(self) -> None:
        sites = self.enterContext(TwoSites(sizes=(1, 3)))
        east, west = (self.enterContext(henge.Client(site.endpoints, timeout=TIMEOUT_S, connect_timeout=30))
                      for site in (sites.east, sites.west))
        shops = [Shop(east, "jobs"), Shop(east, "web")]  # Only its home writes the first one.
        sites.settle()
        for shop in shops:
            shop.reader, shop.reader_may_lag = west.bucket(shop.bucket), True
        with working(*shops) as go_on:
            for is_cut in True, False, True, False:
                sites.set_cut(is_cut)
                go_on()
                before = [shop.acknowledged.copy() for shop in shops]
                if not is_cut:
                    sites.settle()
                    for shop, least in zip(shops, before, strict=True):
                        shop.check(shop.reader, least, dict.fromkeys(USERS, 10**6))
        self.assertEqual(east.transact([henge.Put("k", b"1")], bucket="jobs", sites=1).sites, 1)
        with self.assertRaisesRegex(henge.NotApplied, "home"):
            west.transact([henge.Put("k", b"2")], bucket="jobs")
        with self.assertRaisesRegex(henge.NotApplied, "home"):
            west.delete_range(USERS[0], bucket="jobs")
        sites.settle()
        for shop in shops:
            shop.check(shop.reader, shop.acknowledged, shop.acknowledged)
        for client, bucket in (east, "jobs"), (west, "web"):
            self.assertGreater(client.delete_range(USERS[0], bucket=bucket), 0)
        sites.settle()
        for client in east, west:
            self.assertEqual([client.count_range(USERS[0], bucket=shop.bucket) for shop in shops], [0, 0])


if __name__ == "__main__":
    unittest.main()
