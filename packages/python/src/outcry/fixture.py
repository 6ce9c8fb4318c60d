"""The pytest plugin: the fixture `exchange`, the marker `outcry`, and the report of a failed test.

Pytest discovers it automatically once the package is installed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Generator, Iterator
from typing import Any

import pytest

from outcry.testing import Exchange, Running, Server
from outcry.testing.bot_files import test_folders

_EXCHANGE = pytest.StashKey[Exchange]()


@pytest.fixture(scope="session")
def exchange_server() -> Iterator[Server]:
    """One address for the whole test session, with a new market for each test."""
    with Server() as server:
        yield server


@pytest.fixture
def exchange(exchange_server: Running, request: pytest.FixtureRequest) -> Iterator[Exchange]:
    """An `Exchange` with a new account for this test. The marker `outcry` takes `funds` and `Server`'s options."""
    options: dict[str, Any] = {}
    for marker in request.node.iter_markers("outcry"):
        if marker.args:
            raise TypeError("the marker `outcry` takes only keywords, as in outcry(rate_limits=True)")
        options = {**marker.kwargs, **options}
    funds = options.pop("funds", None)
    with Server(**options) if options else contextlib.nullcontext(exchange_server) as server:
        exchange = request.node.stash[_EXCHANGE] = server.exchange(funds)
        yield exchange
        del request.node.stash[_EXCHANGE]
        exchange.close()


def pytest_configure(config: pytest.Config) -> None:
    options = "funds, symbols, fees, rate_limits, bots, stocks, short_sales, tls, itch, cluster, feed, market, ..."
    config.addinivalue_line("markers", f"outcry({options}): options of the fixture `exchange`")


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(fixturedef: Any, request: pytest.FixtureRequest) -> Generator[None, Any, None]:
    """A fixture that uses the server keeps its market for as long as that fixture lives. Bots share `tmp_path`."""
    if "exchange_server" in fixturedef.argnames and fixturedef.argname != "exchange_server":
        server = request.getfixturevalue("exchange_server")
        if isinstance(server, Running):
            request.addfinalizer(server._acquire())
    outcome = yield
    if fixturedef.argname == "tmp_path" and outcome.excinfo is None:
        folder = outcome.get_result()
        test_folders.append(folder)
        request.addfinalizer(lambda: test_folders.remove(folder))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, Any, None]:
    """A test keeps the market too, and fails if a rule without a `with` block never hit, or a bot lacked a server."""
    __tracebackhide__ = True
    server = getattr(item, "funcargs", {}).get("exchange_server")
    release = server._acquire() if isinstance(server, Running) else None
    outcome = yield
    if release:
        release()
    # With an older pluggy, the fixture's teardown reports the rule instead.
    if outcome.excinfo is None and hasattr(outcome, "force_exception"):
        try:
            if exchange := item.stash.get(_EXCHANGE, None):
                exchange._reject_lacks()
                exchange._remove_faults()
        except (Exception, pytest.fail.Exception) as error:
            outcome.force_exception(error)


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    values = [item.stash.get(_EXCHANGE, None), *(getattr(item, "funcargs", None) or {}).values()]
    for exchange in dict.fromkeys(it for it in values if isinstance(it, Exchange) and not it._is_closed):
        if report.failed:
            report.sections.append(("outcry", exchange._fail()))
        elif report.skipped:
            exchange._dismiss_faults()
