"""Reads the examples in the manual."""

import re

from support.paths import ROOT


def blocks(page: str, language: str) -> list[tuple[str, str]]:
    """The label and the text of each code block in this language. A label is the word after the language."""
    return re.findall(rf"^```{language}(?: (\S+))?\n(.*?)^```$", (ROOT / page).read_text(), re.S | re.M)


def block(page: str, language: str, label: str = "") -> str:
    """The text of the only code block with this language and label."""
    (text,) = [text for found, text in blocks(page, language) if found == label]
    return text


def assert_printed(shown: str, printed: str) -> None:
    """Each line that a page shows must begin a line of the output. `…` stands for any text."""
    for line in shown.splitlines():
        pattern = ".*".join(map(re.escape, line.split("…")))
        assert re.search(f"^{pattern}", printed, re.M), f"the page shows `{line}`, but the output is:\n{printed}"
