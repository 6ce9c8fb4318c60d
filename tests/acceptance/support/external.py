"""Files that cannot be redistributed. A test that needs a missing one is skipped by name."""

from pathlib import Path

from support.folders import recordings_folder, schemas_folder
from support.skips import skip


def recording(name: str) -> Path:
    """A venue's recording of market data."""
    return _find("recording", name, recordings_folder())


def schema(name: str) -> Path:
    """One of Binance's FIX or SBE schema files."""
    return _find("schema file", name, schemas_folder())


def _find(kind: str, name: str, folder: Path) -> Path:
    path = folder / name
    if not path.exists():
        skip(f"{kind} {name}", f"{path} does not exist; `cargo xtask fetch` gets it")
    return path
