import contextlib
import sys

import pytest
from support.exchange import demo
from support.mock_venue import mock_venue
from support.paths import ROOT

sys.path.insert(0, str(ROOT / "packages/python/src"))


@pytest.fixture(autouse=True)
def program(binary, monkeypatch):
    monkeypatch.setenv("OUTCRY_BINARY", str(binary))


@pytest.fixture
def venue():
    with mock_venue() as it:
        yield it


@pytest.fixture
def start(binary, venue, tmp_path, monkeypatch):
    """Starts a demo whose venues are all the mock, and puts its variables into the environment."""

    def start(*options, has_bots=False):
        bots = [] if has_bots else ["--no-bots"]
        exchange = stack.enter_context(demo(binary, tmp_path / "data", *bots, *venue.settings(), *options))
        for name, value in exchange.env.items():
            monkeypatch.setenv(name, value)
        return exchange

    with contextlib.ExitStack() as stack:
        yield start
