"""What Redis clients see after a site was forced to be a bucket's home (the site that takes its writes).

Also what they see after a site has started from old disks.
"""

import shutil
import time
import unittest
from pathlib import Path

from sites_test import SitesCase
from wire import Client

from two_sites import JOBS, WAIT_S, WEB, TwoSites  # isort: skip


def delivered(client, group):
    reply = client("XREADGROUP", "GROUP", group, "worker", "STREAMS", "orders", ">")
    return [entry[1][0] for entry in reply[0][1]] if reply else []


class ForcedHomeTest(SitesCase):
    def setUp(self):
        self.sites = self.enterContext(TwoSites(sizes=(1, 1)))
        self.east, self.west = self.clients(self.sites, JOBS)
        self.sites.settle()

    def cut_after(self, *lines):
        self.east.lines(*lines)
        self.assertEqual(self.east("WAITSITES", 1, 0), 1)
        self.sites.set_cut(True)

    def test_a_group_gets_the_entries_of_both_homes(self):
        self.cut_after("XGROUP CREATE orders g 0 MKSTREAM")
        self.sites.west.order("bucket home jobs west --force")
        # Both sites believe that they take the bucket's writes. They add entries in the same millisecond, as busy
        # producers would.
        for name, client in ("east", self.east), ("west", self.west):
            client.lines(*[f"XADD orders 5-* {name}{number} 1" for number in range(30)])
        got = delivered(self.west, "g")
        self.sites.settle()
        self.assertEqual(self.west("XLEN", "orders"), 60)
        self.assertEqual(len(set(got + delivered(self.west, "g"))), 60)
        # Each site, once it is the bucket's home again, can add further entries in that millisecond. This holds even
        # for the site whose entries have the lower ids.
        for name, client in ("west", self.west), ("east", self.east):
            self.sites.west.order(f"bucket home jobs {name}")
            self.sites.settle()
            self.assertRegex(client("XADD", "orders", "5-*", "again", 1), r"^5-\d+$")

    def test_a_new_group_gets_late_entries_far_behind_its_cursor(self):
        self.cut_after("XADD orders 1-1 first 1")
        self.east("XADD", "orders", "2500-5", "late", 1)
        self.sites.west.order("bucket home jobs west --force")
        self.west("EVAL", "for i = 2, 3000 do redis.call('XADD', 'orders', i .. '-1', i, 1) end", 0)
        self.west("XGROUP", "CREATE", "orders", "new", 0)
        self.west("XREADGROUP", "GROUP", "new", "worker", "NOACK", "STREAMS", "orders", ">")
        self.sites.settle()
        self.assertEqual(self.west("XINFO", "GROUPS", "orders")[0][6:], [
            "last-delivered-id", "2500-1", "entries-read", None, "lag", 1])
        self.west("XTRIM", "orders", "MAXLEN", 0, "ACKED")
        self.assertEqual(delivered(self.west, "new"), ["late"])

    def test_the_cursor_before_a_late_entry_is_an_id_that_signed_numbers_hold(self):
        self.cut_after("XGROUP CREATE orders g 0 MKSTREAM", "XADD orders 1-0 first 1")
        self.east("XADD", "orders", "5-0", "late", 1)
        self.sites.west.order("bucket home jobs west --force")
        self.west("XADD", "orders", "9-0", "last", 1)
        self.assertEqual(delivered(self.west, "g"), ["first", "last"])
        self.sites.settle()
        # Release 0.6 has stored such a cursor in copies of the stream.
        self.west.lines("COPY orders copy", f"XGROUP CREATE copy stored 4-{2**64 - 1}")
        groups = self.west("XINFO", "GROUPS", "orders") + self.west("XINFO", "GROUPS", "copy")
        self.assertEqual([group[7] for group in groups], ["1-0"] * 3)
        self.assertEqual(self.west("XINFO", "STREAM", "orders", "FULL")[-1][0][2:4], ["last-delivered-id", "1-0"])
        self.assertEqual(delivered(self.west, "g"), ["late"])

    def test_a_renewed_field_outlives_its_expiry_at_the_former_home(self):
        self.cut_after("HINCRBY quota user 10", "HEXPIRE quota 6 FIELDS 1 user")
        self.sites.west.order("bucket home jobs west --force")
        self.assertEqual(self.west.lines("HEXPIRE quota 600 FIELDS 1 user", "HINCRBY quota user 1"), [[1], 11])
        self.sites.east.await_that("the expiry", lambda: self.east("HGET", "quota", "user") is None, WAIT_S)
        self.sites.settle()
        self.assertEqual([client("HGET", "quota", "user") for client in (self.east, self.west)], ["11", "11"])

    def test_a_delete_of_absent_keys_keeps_what_both_sites_add_later(self):
        east, west = self.clients(self.sites, WEB)
        self.sites.set_cut(True)
        east.lines("DEL visitors seen", "PFADD visitors a b", "SETBIT seen 1 1")
        west.lines("PFADD visitors c d", "SETBIT seen 2 1")
        self.sites.settle()
        for client in east, west:
            self.assertEqual(client.lines("PFCOUNT visitors", "BITCOUNT seen"), [4, 2])

    def test_a_short_lived_key_keeps_what_both_sites_add_later(self):
        east, west = self.clients(self.sites, WEB)
        self.sites.set_cut(True)
        east.lines("PFADD visitors x", "SET seen x", "DEL visitors seen", "PFADD visitors a b", "SETBIT seen 1 1")
        west.lines("PFADD visitors c d", "SETBIT seen 2 1")
        self.sites.settle()
        for client in east, west:
            self.assertEqual(client.lines("PFCOUNT visitors", "BITCOUNT seen"), [4, 2])


class OldDisksTest(SitesCase):
    def test_a_site_that_starts_from_old_disks_gets_what_it_lacks(self):
        sites = self.enterContext(TwoSites(sizes=(1, 1)))
        east, _ = self.clients(sites, WEB)
        keys = [f"key{number}" for number in range(50)]
        east.lines(*[f"SET {key} old" for key in keys])
        sites.settle()
        data = Path(sites.west._data(0))
        sites.west.stop(0)
        shutil.copytree(data, data.with_name("copy"))
        sites.west.bring_back(0)
        east.lines(*[f"SET {key} new" for key in keys])
        sites.settle()
        sites.west.stop(0)
        shutil.rmtree(data)
        data.with_name("copy").rename(data)
        started_ms = time.time() * 1000
        sites.west.bring_back(0)

        def claims_all():
            (east,) = (site for site in sites.west.order("site status")["sites"] if site["name"] == "east")
            return (east["recovery_point_ms"] or 0) > started_ms

        sites.west.await_that("a new recovery point", claims_all, WAIT_S)
        west = Client(sites.west.resp_port(0))
        self.addCleanup(west.close)
        west("SELECT", WEB)
        self.assertEqual(set(west("MGET", *keys)), {"new"})


if __name__ == "__main__":
    unittest.main()
