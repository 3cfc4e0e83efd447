"""The two disks on which latencies are measured: that of this machine, and a slower one like a network disk."""

from . import processes

LOCAL = "local disk"
SLOW = "each sync 1 ms slower"
DISKS = (LOCAL, SLOW)
SYNC_DELAY_US = 1000


def launcher_for(disk: str, build: str) -> list[str]:
    """Returns the words that go before a server's command, so that it runs on `disk`."""
    if disk == LOCAL:
        return []
    return [processes.need_binary("henge-slow-disk", build), str(SYNC_DELAY_US)]
