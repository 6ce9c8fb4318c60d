"""`binary()` locates the `outcry` program, `outcry.testing` runs it for tests, and `outcry.feed` reads its feed."""

from __future__ import annotations

import os
import shutil
import sysconfig
from pathlib import Path

__all__ = ["binary"]

_NAME = "outcry"


def binary() -> Path:
    """The path of the `outcry` program: `OUTCRY_BINARY` if set, else this package's copy, else the first on PATH."""
    named = os.environ.get("OUTCRY_BINARY")
    if named:
        if not Path(named).is_file():
            raise FileNotFoundError(f"OUTCRY_BINARY is set to {named}, which is not a file")
        return Path(named)
    for folder in (sysconfig.get_path("scripts"), sysconfig.get_path("scripts", "posix_user")):
        if Path(folder, _NAME).is_file():
            return Path(folder, _NAME)
    found = shutil.which(_NAME)
    if found is None:
        raise FileNotFoundError(
            "cannot find the `outcry` program: install this package from a wheel, or set OUTCRY_BINARY"
        )
    return Path(found)
