"""The folders of the files that cannot be redistributed."""

import os
from pathlib import Path

from support.paths import ROOT


def recordings_folder() -> Path:
    return Path(os.environ.get("OUTCRY_CAPTURES") or ROOT / "../shared/captures").resolve()


def schemas_folder() -> Path:
    return Path(os.environ.get("OUTCRY_SCHEMAS") or ROOT / "../shared/accept/wires/schemas").resolve()
