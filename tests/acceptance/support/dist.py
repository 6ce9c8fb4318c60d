"""Finds the packages that `cargo xtask package` leaves beside the program."""

from pathlib import Path

from support.commands import run

WHEEL = "open_outcry-{version}-*.whl"
NPM = "outcry-{version}.tgz"
DEB = "outcry_{version}_*.deb"
IMAGE = "outcry-{version}-image.tar"


def package(binary: Path, kind: str) -> Path:
    """The package of this kind that has the program's version."""
    pattern = kind.format(version=run(binary, "--version").split()[1])
    found = list(binary.parent.glob(pattern))
    assert len(found) == 1, f"expected one {pattern} in {binary.parent}; `cargo xtask package` builds it"
    return found[0]
