"""The only way to skip a test: by name, and with the consent of .ci/skip."""

import subprocess
from typing import NoReturn

import pytest

from support.paths import ROOT

# The messages of the skips that .ci/skip has allowed. The plugin fails every other skip.
allowed: set[str] = set()


def skip(what: str, reason: str) -> NoReturn:
    """Skips the test because `what` is missing. Fails it instead if .ci/skip refuses."""
    __tracebackhide__ = True
    result = subprocess.run([ROOT / ".ci/skip", what, reason], capture_output=True, text=True, check=False)
    if result.returncode != 0:
        pytest.fail(result.stderr.strip(), pytrace=False)
    message = f"{what}: {reason}"
    allowed.add(message)
    pytest.skip(message, allow_module_level=True)
