"""Files that cannot be redistributed. A test that needs a missing one is skipped by name."""

import os
from pathlib import Path

from support.paths import ROOT
from support.skips import skip


def recording(name: str) -> Path:
    """A venue's recording of market data."""
    return _find("recording", name, "OUTCRY_CAPTURES", "../shared/captures")


def schema(name: str) -> Path:
    """One of Binance's FIX or SBE schema files."""
    return _find("schema file", name, "OUTCRY_SCHEMAS", "../shared/accept/wires/schemas")


def _find(kind: str, name: str, variable: str, default_folder: str) -> Path:
    path = Path(os.environ.get(variable) or ROOT / default_folder).resolve() / name
    if not path.exists():
        skip(f"{kind} {name}", f"{path} does not exist; {variable} names the folder")
    return path
