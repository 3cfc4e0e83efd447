"""Runs a command as root in namespaces and control groups of its own, which end with it.

The command sees the root file system and the kernel's settings read-only, except for one folder. The script
`enter-sandbox` arranges that. It keeps a kubelet from changing the machine, but is no defence against attacks.
"""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

from api_server import processes

ENTER = Path(__file__).with_name("enter-sandbox")


def _present_groups():
    """Returns the directory of this process's control group in each version 1 hierarchy, by its controllers."""
    groups = {}
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers:
            groups[controllers] = Path("/sys/fs/cgroup", controllers.removeprefix("name="), path.lstrip("/"))
    return groups


def own_folder():
    """Returns the sandbox's directory if this process is the command of a sandbox, and None otherwise."""
    return os.environ.get("KUBELET_SANDBOX") if os.getppid() == 1 else None


def check_machine():
    if os.geteuid() != 0:
        raise processes.Failure("a kubelet needs root")
    if "memory" not in _present_groups():
        raise processes.Failure(
            "this test confines the kubelet by control groups of version 1, and this machine has none for memory. "
            "Boot it with systemd.unified_cgroup_hierarchy=0"
        )


def _remove_group(group):
    def is_gone():
        # A group is busy until the kernel has ended the last process of the namespace.
        with contextlib.suppress(OSError):
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)
        return not group.exists()

    processes.wait_until(is_gone, None, f"the removal of {group}", 60)


def run(folder, command, *, own_network):
    """Runs the command in a new sandbox, and returns its exit status.

    The sandbox's control groups lie below those of this process, whose limits therefore still hold.
    """
    groups = {controllers: parent / folder.name for controllers, parent in _present_groups().items()}
    with contextlib.ExitStack() as stack:
        for controllers, group in groups.items():
            group.mkdir()
            stack.callback(_remove_group, group)
            for name in ("cpuset.cpus", "cpuset.mems") if "cpuset" in controllers else ():
                (group / name).write_text((group.parent / name).read_text())

        def join_groups():
            for group in groups.values():
                (group / "cgroup.procs").write_text("0")

        namespaces = ["--mount", "--pid", "--cgroup", "--ipc", "--uts", *(["--net"] if own_network else [])]
        child = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", "unshare", *namespaces, "--kill-child", "--mount-proc", ENTER, *command],
            env={**os.environ, "KUBELET_SANDBOX": folder, "HIERARCHIES": " ".join(groups)},
            preexec_fn=join_groups,
            start_new_session=True,
        )
        stack.callback(child.wait)
        stack.callback(child.send_signal, signal.SIGKILL)
        return child.wait()
