"""The list of releases, and access to their files. A missing file fails the tests that need it."""

import os
import tarfile
from pathlib import Path

EXTERNAL_CHECK = Path(os.environ.get("OUTCRY_RELEASE_CHECK", ""))
FOLDER = Path(__file__).parent
RELEASES = ["0.1", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7", "0.8", "0.9", "0.10", "0.11", "0.12"]


def since(first: str) -> list[str]:
    return RELEASES[RELEASES.index(first) :]


def read(release: str, name: str) -> str:
    text = (FOLDER / release / name).read_text().strip()
    assert text, f"{release}/{name} is empty"
    return text


def unpack(release: str, name: str, destination: Path) -> Path:
    """Unpacks NAME.tar.xz, and returns the folder NAME that it holds."""
    with tarfile.open(FOLDER / release / f"{name}.tar.xz") as archive:
        archive.extractall(destination, filter="tar")
    return destination / name
