"""Each test file has its own demo. Account A uses the protocol under test, and account B trades with it by REST."""

import pytest
from support.exchange import demo
from support.loopback import only_loopback
from support.quiet_market import QuietMarket
from support.wait import away_from_midnight

pytest.register_assert_rewrite("fix_binance_clients", "itch_feed", "itch_receiver", "sbe_codec", "sbe_messages")

# The longest time that the tests of one file take on a loaded machine.
FILE_SECONDS = 180


@pytest.fixture(scope="module")
def exchange(binary, tmp_path_factory):
    # ITCH and QuickFIX begin a new session at midnight UTC, and the tests expect only one.
    away_from_midnight(FILE_SECONDS)
    with demo(binary, tmp_path_factory.mktemp("demo") / "data") as exchange:
        yield exchange


@pytest.fixture(scope="module")
def env(exchange):
    return exchange.env


@pytest.fixture(scope="module", autouse=True)
def loopback_guard():
    with only_loopback():
        yield


@pytest.fixture(scope="module")
def trusted_ca(env):
    """Makes clients trust the demo's certificate by default."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SSL_CERT_FILE", env["CA_FILE"])
        patch.setenv("REQUESTS_CA_BUNDLE", env["CA_FILE"])
        yield


@pytest.fixture
def market(env):
    """The quiet symbol, with an empty book."""
    market = QuietMarket(env)
    market.cancel_open_orders()
    return market
