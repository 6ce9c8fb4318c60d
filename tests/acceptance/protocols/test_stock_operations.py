"""An operator halts stocks, replaces their calendars, and edits their file."""

import pytest
from support.commands import run
from support.exchange import serve
from support.rest import Admin, ApiError, Rest
from support.wait import until

FILE = """
admin.generate_token = true
server.request_log = true
[[account]]
name = "alice"
balances = { USD = "10000", ACME = "1000" }
key = [{ key = "alice", kind = "hmac", generate_secret = true }]
[[account]]
name = "bob"
balances = { USD = "10000", ACME = "1000" }
key = [{ key = "bob", kind = "hmac", generate_secret = true }]
[[instrument]]
symbols = ["ACME", "BOLT"]
quote = "USD"
reference_price = "20"
price_filter = { min_price = "0.01", max_price = "100000", tick_size = "0.01" }
# generated = true
[instrument.calendar]
trading_days = true
daily_price_limit = "0.3"
holiday_rules = "NYSE"
entries = [
    { days = "mon-fri", time = "09:00", status = "TRADING" },
    { days = "mon-fri", time = "17:00", status = "CLOSED" },
]
"""


@pytest.fixture
def file(tmp_path):
    (tmp_path / "stocks.toml").write_text(FILE)
    return tmp_path / "stocks.toml"


@pytest.fixture
def exchange(binary, tmp_path, file):
    with serve(binary, tmp_path / "data", "--config", file) as running:
        run(binary, "phase", "trading", "--data", running.data)
        yield running


def state_of(exchange):
    auction = Rest(exchange.env["BASE_HTTP"]).call("GET", "/api/v3/auction", symbol="ACME")
    return auction["status"], auction["tradingDay"]["phase"]


def order(exchange, account, **terms):
    return Rest.of_demo(exchange.env, account).call("POST", "/api/v3/order", symbol="ACME", **terms)


@pytest.mark.parametrize("symbols", [["ACME"], []])
def test_a_halt_outlasts_each_phase_without_orders(binary, exchange, symbols):
    def phase(name):
        return run(binary, "phase", name, *symbols, "--data", exchange.data)

    phase("halt")
    for name in ["cancel-only", "break", "closed", "closed"]:
        assert "until `outcry phase resume`" in phase(name)
        assert state_of(exchange) == ("HALT", name.upper().replace("-", "_"))
    phase("opening-auction")
    assert state_of(exchange) == ("OPENING_AUCTION", "OPENING_AUCTION")


def test_a_halt_outlasts_the_status_closed_and_a_revert(exchange):
    admin = Admin.of_demo(exchange.env)
    for status in ["HALT", "CLOSED"]:
        admin.call("PUT", "instruments/ACME/status", {"status": status})
    assert state_of(exchange) == ("HALT", "CLOSED")
    admin.call("POST", "checkpoints", {"name": "halted"})
    admin.call("PUT", "instruments/ACME/status", {"status": "TRADING"})
    assert state_of(exchange) == ("TRADING", "TRADING")
    admin.call("POST", "checkpoints/halted/revert")
    assert state_of(exchange) == ("HALT", "CLOSED")


def test_a_new_calendar_has_only_the_holidays_that_it_states(exchange):
    admin, path = Admin.of_demo(exchange.env), "instruments/ACME/calendar"
    calendar = admin.call("GET", path)
    assert admin.call("PUT", path, calendar | {"timeZone": "America/New_York"})["holidayRules"] == "NYSE"
    berlin = admin.call("PUT", path, {"entries": calendar["entries"], "timeZone": "Europe/Berlin"})
    assert "holidayRules" not in berlin
    assert (berlin["tradingDays"], berlin["dailyPriceLimit"]) == (True, "0.3")


def test_a_market_buy_in_an_auction_needs_cash_only_for_the_last_price(binary, exchange):
    run(binary, "phase", "opening-auction", "--data", exchange.data)
    with pytest.raises(ApiError, match="insufficient balance"):
        order(exchange, "A", side="BUY", type="MARKET", quantity=501)
    order(exchange, "A", side="BUY", type="MARKET", quantity=490)


@pytest.mark.parametrize("ends_day", [False, True])
def test_generated_prices_begin_at_the_last_trade(binary, exchange, file, ends_day):
    def plan():
        return run(binary, "config", "plan", "--config", file, "--data", exchange.data)

    for price in [15, 25]:
        for account, side in [("A", "BUY"), ("B", "SELL")]:
            order(exchange, account, side=side, type="LIMIT", timeInForce="GTC", quantity=1, price=price)
    if ends_day:
        run(binary, "phase", "end-of-day", "--data", exchange.data)
    file.write_text(FILE.replace("# generated", "generated"))
    exchange.kill()
    assert plan() == "+ generated prices of ACME from 25\n+ generated prices of BOLT from 20\n"
    exchange.start()
    run(binary, "phase", "trading", "--data", exchange.data)
    rest = Rest(exchange.env["BASE_HTTP"])
    asks = until(lambda: rest.call("GET", "/api/v3/depth", symbol="ACME")["asks"], "a generated book")
    assert float(asks[0][0]) == pytest.approx(25, rel=0.05)
    assert plan() == "nothing to propose: the state is as configured\n"
    file.write_text(FILE.replace("# generated = true", "generated = false"))
    assert plan() == "- generated prices of ACME\n- generated prices of BOLT\n"
