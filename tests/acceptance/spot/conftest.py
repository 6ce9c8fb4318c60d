"""Each test file has its own demo, which keeps it within the default rate limits. Account A sells, and B buys."""

import pytest
from support.exchange import demo
from support.external import recording
from support.loopback import only_loopback
from support.spot import Market

pytest.register_assert_rewrite("amounts", "rejections", "streams")

RECORDING = "binance-hftbacktest/spot_btcusdt_20240808.gz"


@pytest.fixture(scope="module")
def env(request, binary, tmp_path_factory):
    """The variables of a running demo. A file can parametrize this fixture with:

    - "with_history" (the default): the accounts have traded before;
    - "new": they have not;
    - "recorded": they have, and another symbol replays a recording.
    """
    kind = getattr(request, "param", "with_history")
    # With --now, because the tests compare the server's clock with their own.
    options = ["--market", recording(RECORDING), "--loop", "--now"] if kind == "recorded" else []
    with demo(binary, tmp_path_factory.mktemp("demo"), *options) as exchange, only_loopback():
        if kind != "new":
            Market(exchange.env).add_history()
        yield exchange.env


@pytest.fixture(scope="module")
def market(env):
    return Market(env)


@pytest.fixture
def price(market):
    """The price at which this test trades. The book is empty when the test starts."""
    market.cancel_open_orders()
    return market.new_price()


@pytest.fixture(scope="module")
def anyio_backend():
    return "asyncio"


@pytest.fixture
def strict_models(caplog):
    """Fails the test if a response does not fit the official SDK's typed models. The SDK only logs a warning."""
    yield
    messages = [record.getMessage() for phase in ("setup", "call") for record in caplog.get_records(phase)]
    assert not [message for message in messages if "did not match" in message or "Failed to parse" in message]
