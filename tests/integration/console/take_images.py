#!/usr/bin/python3
"""Takes the pictures of docs/reference/console.md anew: a cluster under load, then with a killed node. Takes two minutes.

Usage: tests/integration/console/take_images.py [FOLDER]     default: docs/images
Install fonts-inter first (scripts/setup browser): the page prefers that font.
"""

import base64
import os
import subprocess
import sys
import tempfile

import browser
from perf import clusters, processes

BUILD = os.path.join(browser.TOP, "build")
LOAD_S = 75
BYTES_MAX = 150_000


def save(page, folder, name, last):
    """The page from its top to the end of the element `last`."""
    size = page.run("const end = document.querySelector(arguments[0]).getBoundingClientRect().bottom;"
                    "return {width: innerWidth, height: Math.ceil(end + scrollY) + 10}", last)
    picture = page.driver.execute_cdp_cmd("Page.captureScreenshot", {
        "format": "webp", "quality": 85, "captureBeyondViewport": True, "clip": {"x": 0, "y": 0, "scale": 1, **size}})
    data = base64.b64decode(picture["data"])
    if len(data) > BYTES_MAX:
        raise processes.Failure(f"{name} has {len(data)} bytes, the limit is {BYTES_MAX}")
    with open(os.path.join(folder, name), "wb") as file:
        file.write(data)


def take(folder):
    with tempfile.TemporaryDirectory() as scratch, clusters.HengeCluster(scratch, BUILD) as cluster, \
            browser.Browser(cluster.admin_address(0)) as page:
        henge = processes.need_binary("henge", BUILD)
        for value in ("milk, bread", "milk, eggs"):
            subprocess.run([henge, "--endpoint", cluster.endpoints, "put", "--blind", "cart:1742", value], check=True)
        load = processes.Load(cluster.bench_command("--seconds", str(LOAD_S), "--warm-up", "0", "--keys", "3000", "--rate",
                                                    "600", "--arrivals", "poisson", "--read-share", "0.75"))
        processes.settle(LOAD_S - 15)
        page.find("#key").send_keys("cart:1742\n")
        page.await_text("#key-result", "2 siblings")
        page.run("document.activeElement.blur()")
        page.set_scheme("light")
        save(page, folder, "console-light.webp", "footer")
        cluster.nodes[2].kill()
        page.await_text("#sight", "dead", 30)
        page.set_scheme("dark")
        save(page, folder, "console-dark.webp", ".pair")
        page.set_scheme("light")
        page.resize(browser.PHONE)
        save(page, folder, "console-phone.webp", "#members")
        load.stop()


if __name__ == "__main__":
    sys.exit(processes.main("take_images", lambda: take(*sys.argv[1:] or [os.path.join(browser.TOP, "docs/images")])))
