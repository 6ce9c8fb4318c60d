"""Unmodified client libraries trade USD-M futures.

Each test starts with new accounts, an empty book and a mark price of 100. A new account has cross margin, one-way
mode and 20x leverage. Makers pay 0.02 % and takers 0.05 %. The maintenance margin is 0.5 % up to 10,000 USDT, and the
liquidation fee is 1.25 %. The expected amounts follow from docs/internals/rules-futures.md.
"""

import asyncio

import pytest
from contract import SYMBOL, Contract
from official_client import OfficialTrader
from python_binance_client import PythonBinanceTrader
from support.exchange import demo
from support.loopback import only_loopback
from support.wait import TIMEOUT_SECONDS
from user import User


@pytest.fixture(scope="session")
def env(binary, tmp_path_factory):
    with demo(binary, tmp_path_factory.mktemp("futures") / "data") as exchange:
        assert exchange.env["FUTURES_SYMBOL"] == SYMBOL
        yield exchange.env


@pytest.fixture(autouse=True)
def clients_stay_on_loopback():
    with only_loopback():
        yield


@pytest.fixture(autouse=True)
def responses_fit_the_types_of_the_official_sdk(caplog):
    """The SDK only logs a warning if a field has the wrong JSON type."""
    yield
    messages = [record.getMessage() for phase in ["setup", "call"] for record in caplog.get_records(phase)]
    assert [message for message in messages if "did not match" in message or "Failed to parse" in message] == []


@pytest.fixture
def contract(env):
    contract = Contract(env)
    contract.reset()
    return contract


@pytest.fixture
def counterparty(contract):
    return contract.new_account(futures=1_000_000)


@pytest.fixture(params=[PythonBinanceTrader, OfficialTrader], ids=["python_binance", "official"])
def new_trader(request, env, contract):
    """A test that uses this runs once for each of the two libraries."""
    return lambda **funds: request.param(env, contract.new_account(**funds))


@pytest.fixture
def trader(new_trader):
    return new_trader(futures=1000)


@pytest.fixture
def run():
    """Runs a coroutine on the test's event loop. The timeout is longer than that of a wait inside it."""
    with asyncio.Runner() as runner:
        yield lambda coroutine: runner.run(asyncio.wait_for(coroutine, 2 * TIMEOUT_SECONDS))


@pytest.fixture
def user(contract):
    return User(contract)


@pytest.fixture
def book(contract):
    """The account that quotes around the mark."""
    account = User(contract, 1_000_000)
    account.quote(100)
    return account
