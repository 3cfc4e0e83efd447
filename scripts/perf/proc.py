"""Reads the figures of a process from /proc."""

import contextlib
import os
import time

_TICK = os.sysconf("SC_CLK_TCK")
_PAGE = os.sysconf("SC_PAGESIZE")


def cpu_s(pid):
    """Seconds of CPU, user and system, of all its threads so far."""
    fields = _stat_fields(pid)
    return (int(fields[11]) + int(fields[12])) / _TICK


def cpu_s_by_thread(pid: int) -> dict[str, float]:
    """The same for the living threads, summed by their names."""
    seconds: dict[str, float] = {}
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/comm", encoding="ascii") as file:
            name = file.read().strip()
            seconds[name] = seconds.get(name, 0) + cpu_s(f"{pid}/task/{thread}")
    return seconds


def resident_bytes(pid):
    return int(_stat_fields(pid)[21]) * _PAGE


def peak_resident_bytes(pid):
    with open(f"/proc/{pid}/status", encoding="ascii", errors="replace") as file:
        for line in file:
            if line.startswith("VmHWM:"):
                return int(line.split()[1]) * 1024
    return None


def reset_peak(pid: int) -> None:
    """From now on, peak_resident_bytes() counts anew."""
    with open(f"/proc/{pid}/clear_refs", "w", encoding="ascii") as file:
        file.write("5")


def disk_read_bytes(pid: int) -> int:
    """What it has read from the disk, past the page cache."""
    with open(f"/proc/{pid}/io", encoding="ascii") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("read_bytes:"))


def threads(pid):
    return len(os.listdir(f"/proc/{pid}/task"))


def cpu_shares(pids, seconds):
    """The share of one core that each process uses over `seconds`."""
    begun, before = time.monotonic(), [cpu_s(pid) for pid in pids]
    time.sleep(seconds)
    passed = time.monotonic() - begun
    return [(cpu_s(pid) - b) / passed for pid, b in zip(pids, before)]


def _stat_fields(pid):
    """The fields of /proc/PID/stat after the command's name, which may hold anything."""
    with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as file:
        return file.read().rpartition(")")[2].split()
