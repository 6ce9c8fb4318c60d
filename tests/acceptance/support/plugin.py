"""The pytest plugin of every suite: common fixtures, and the rules that keep a suite from passing unchecked."""

import signal
from collections.abc import Generator
from pathlib import Path

import pytest

from support import skips
from support.packages import node_packages_of
from support.soak import IS_SOAK


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--binary", help="the outcry program to test")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "soak: runs only in a long run")
    # As after Ctrl-C, pytest then tears down the fixtures, which stops their servers.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    if not IS_SOAK:
        items[:] = [item for item in items if not item.get_closest_marker("soak")]


@pytest.fixture(scope="session")
def binary(pytestconfig: pytest.Config) -> Path:
    return Path(pytestconfig.getoption("binary"))


@pytest.fixture(scope="module")
def node_modules(request: pytest.FixtureRequest) -> Path:
    """The installed dependencies of the package.json beside the test file."""
    return node_packages_of(request.path.with_name("package.json"))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    fail_unreported_skip(report)
    return report


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    report = yield
    fail_unreported_skip(report)
    return report


def fail_unreported_skip(report: pytest.TestReport | pytest.CollectReport) -> None:
    if not report.skipped:
        return
    message = report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr)
    if message.removeprefix("Skipped: ") not in skips.allowed:
        report.outcome = "failed"
        report.longrepr = f"only support.skips.skip may skip a test: {message}"
        # pytest does not count a failure that is marked as expected.
        vars(report).pop("wasxfail", None)


def pytest_sessionfinish(session: pytest.Session) -> None:
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    is_xdist_worker = hasattr(session.config, "workerinput")
    if reporter is None or is_xdist_worker or session.config.option.collectonly:
        return
    if session.exitstatus == pytest.ExitCode.OK and not reporter.stats.get("passed"):
        reporter.write_line("\nthe suite fails, because no test passed", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED
