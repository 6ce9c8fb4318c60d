"""Puts an empty Debian with Python into the cache."""

import os
import shutil
from pathlib import Path

from support.packages import cached, run_installer

# Its C library is another one than the program has inside, and it has a plug-in for names.
SUITE = "trixie"
INCLUDED = "python3,python3-pip,libnss-myhostname"


def empty_debian() -> Path:
    """A tar file of the system."""

    def fill(folder: Path) -> None:
        options = ["--quiet", "--variant=minbase", f"--include={INCLUDED}"]
        run_installer("mmdebstrap", *options, SUITE, folder / "root.tar")

    return cached("debian", [SUITE, INCLUDED], fill) / "root.tar"


if __name__ == "__main__" and os.geteuid() == 0 and shutil.which("mmdebstrap"):
    empty_debian()
