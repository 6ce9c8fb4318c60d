"""The results of earlier releases that have changed on purpose."""

import tomllib
from pathlib import Path

from support.paths import ROOT


def is_corrected(release: str, name: str) -> bool:
    """Whether differences.toml lists this input or test, with words that the changelog of a later release has."""
    listed = tomllib.loads(Path(__file__).with_name("differences.toml").read_text()).get(release, {})
    return name in listed and listed[name] in changelog_after(release)


def changelog_after(release: str) -> str:
    """The sections of all later releases, as one line."""
    changelog = (ROOT / "CHANGELOG.md").read_text()
    later, heading, _ = changelog.partition(f"\n## {release}")
    assert heading, f"the changelog has no release {release}"
    return " ".join(later.split())
