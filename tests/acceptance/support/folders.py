"""The folders of the files that cannot be redistributed."""

import os
from pathlib import Path

from support.paths import ROOT


def recordings_folder() -> Path:
    return Path(os.environ.get("OUTCRY_CAPTURES") or ROOT / "test-data/captures").resolve()


def schemas_folder() -> Path:
    return Path(os.environ.get("OUTCRY_SCHEMAS") or ROOT / "test-data/schemas").resolve()
