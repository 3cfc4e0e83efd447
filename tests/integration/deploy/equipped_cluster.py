"""A cluster whose nodes export every metric: it has every port, a cache and a link to another site."""

import contextlib
import os
import sys

import series

sys.path.insert(0, os.path.join(series.TOP, "scripts"))
from perf import clusters

PORTS = ("--resp-listen=127.0.0.1:0", "--memcached-listen=127.0.0.1:0", "--site-listen=127.0.0.1:0")


@contextlib.contextmanager
def equipped_cluster(folder, build):
    with (clusters.HengeCluster(folder, build, settings=PORTS) as cluster,
          clusters.HengeCluster(os.path.join(folder, "west"), build, size=1, settings=PORTS) as west):
        cluster.run(["site", "init", "east", "--address", cluster.address_of(0, "site")], 60)
        cluster.run(["site", "add", "west", "--at", west.endpoints], 60)
        cluster.run(["bucket", "create", "pages", "--kind=cache", "--max-memory=1MiB"], 60)
        cluster.await_that("the cache", lambda: cluster.figure(0, "henge_cache_hits_total") is not None, 60)
        cluster.await_that("the link", lambda: cluster.figure(0, "henge_site_connected") is not None, 60)
        yield cluster
