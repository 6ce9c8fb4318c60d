"""The results of earlier releases that have changed on purpose."""

import tomllib
from pathlib import Path

from support.paths import ROOT


def is_corrected(release: str, name: str) -> bool:
    """Whether differences.toml lists this input or test, with words that the changelog of a later release has."""
    listed = tomllib.loads(Path(__file__).with_name("differences.toml").read_text()).get(release, {})
    later, heading, _ = (ROOT / "CHANGELOG.md").read_text().partition(f"\n## {release}")
    assert heading, f"the changelog has no release {release}"
    return name in listed and listed[name] in " ".join(later.split())
