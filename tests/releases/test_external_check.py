"""Runs an independent copy of these checks and their data, which a change to the repository cannot alter."""

import subprocess
import sys

from releases import EXTERNAL_CHECK
from support.exchange import two_reserved_ports
from support.paths import ROOT

COMMITS = [
    "ebfa669",
    "5ab5ab2",
    "05f5e46",
    "512cca6",
    "4251f6d",
    "c90c1cb",
    "43aad3e",
    "c260968",
    "db910bf",
    "33c1278",
    "203e09b",
    "23e7e37",
]


def test_the_external_check_passes(binary):
    # The script checks each folder that has a cli.txt, so it would not notice a missing release.
    for commit in COMMITS:
        assert (EXTERNAL_CHECK.parent / commit / "cli.txt").exists()
    # The script gives FIX the next port.
    with two_reserved_ports() as port:
        # It reads the packages' public names from the current folder.
        subprocess.run([sys.executable, EXTERNAL_CHECK, binary, str(port)], cwd=ROOT, timeout=900, check=True)
