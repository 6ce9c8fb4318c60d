"""An empty Debian with Python, for tests that need a system of their own."""

from pathlib import Path

from support.packages import cached, run_installer

# Its C library is another one than the program has inside, and it has a plug-in for names.
SUITE = "trixie"
PYTHON_VERSION = "3.13"
INCLUDED = "python3,python3-pip,libnss-myhostname"


def empty_debian() -> Path:
    """A tar file of the system."""

    def fill(folder: Path) -> None:
        options = ["--quiet", "--variant=minbase", f"--include={INCLUDED}"]
        run_installer("mmdebstrap", *options, SUITE, folder / "root.tar")

    return cached("debian", [SUITE, INCLUDED], fill) / "root.tar"
