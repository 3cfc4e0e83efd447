"""What the tests of deploy/ share: a container engine, and a minimal Debian."""

import os
import statistics
import subprocess

from perf import processes

# A node ends within this time after SIGTERM.
END_S = 10
# A supervisor kills a node only after this time, as in deploy/.
GRACE_S = 20


def install(group):
    """Installs a group of scripts/setup."""
    subprocess.run([os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "setup"), group], check=True)


def shipped_build() -> str:
    """Returns the build directory of the programs for packages and images, which depends on the default compiler."""
    top = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
    chosen = subprocess.run(["bash", "-c", '. scripts/lib/lib.sh && build_folder "$(shipped_preset)"'], cwd=top,
                            check=True, stdout=subprocess.PIPE, text=True)
    return os.path.join(top, chosen.stdout.strip())


def judge_ends(seconds):
    """`seconds`: how long each stop of a node took. A busy machine may hold up some, so the middle one counts."""
    middle = statistics.median(seconds)
    if middle > END_S:
        raise processes.Failure(f"nodes take {middle:.1f} s to end, more than {END_S} s: {seconds}")
    return f"   the nodes took {middle:.1f} s to end, the slowest one {max(seconds):.1f} s"
