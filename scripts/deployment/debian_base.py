"""A minimal Debian as a tar file: the base of images where no registry can be reached, and a clean place to install
packages. It is made once and kept in the user's cache."""

import os
import subprocess
import sys

from perf import processes

from . import install

SUITE = "bookworm"
# The manuals and translations of packages are not needed.
LEFT_OUT = ["/usr/share/man/*", "/usr/share/locale/*", "/usr/share/doc/*"]


def _cache():
    home = os.environ.get("XDG_CACHE_HOME") or os.path.join(os.path.expanduser("~"), ".cache")
    return os.path.join(home, "henge")


def tar_path(suite: str = SUITE) -> str:
    """The path of the tar file. Making it takes about half a minute."""
    path = os.path.join(_cache(), f"{suite}.tar")
    if os.path.exists(path):
        return path
    install("debian")
    os.makedirs(_cache(), exist_ok=True)
    print(f"   making a minimal Debian in {path}", file=sys.stderr, flush=True)
    partial = f"{path}.{os.getpid()}"
    command = [processes.need_program("mmdebstrap", "mmdebstrap"), "--quiet", "--variant=apt", "--format=tar",
               # Merges /usr at first, not by the package usrmerge, which brings Perl.
               "--hook-dir=/usr/share/mmdebstrap/hooks/merged-usr",
               *(f"--dpkgopt=path-exclude={left_out}" for left_out in LEFT_OUT),
               "--dpkgopt=path-include=/usr/share/doc/*/copyright", suite, partial]
    try:
        made = subprocess.run(command, check=False, capture_output=True, text=True)
        if made.returncode != 0:
            raise processes.Failure(f"mmdebstrap failed:\n{made.stderr[-3000:]}")
        os.rename(partial, path)
    finally:
        if os.path.exists(partial):
            os.unlink(partial)
    return path
