"""Generated stocks keep their calendar, their price limits and their halts."""

import math
import re
import statistics
from datetime import datetime, time
from decimal import Decimal
from itertools import pairwise
from zoneinfo import ZoneInfo

import pytest
from support.commands import run
from support.exchange import demo, serve
from support.rest import Admin, ApiError, Rest
from support.wait import away_from_midnight, until

NEW_YORK = ZoneInfo("America/New_York")
SYMBOL = "STK050"
SIMULATED = ["--stocks", "--market=generated", "--lockstep", f"--symbols={SYMBOL}", "--set=server.rate_limits=false"]


class Market:
    def __init__(self, exchange):
        self.admin = Admin.of_demo(exchange.env).call
        self.public = Rest(exchange.env["BASE_HTTP"])
        self.account = Rest.of_demo(exchange.env, "A")

    def get(self, route, **parameters):
        return self.public.call("GET", f"/api/v3/{route}", symbol=SYMBOL, **parameters)

    def signed(self, method, route, **parameters):
        now = self.public.call("GET", "/api/v3/time")["serverTime"]
        return self.account.call(method, f"/api/v3/{route}", symbol=SYMBOL, timestamp=now, **parameters)

    def order(self, side, **parameters):
        return self.signed("POST", "order", **dict(side=side, type="MARKET", quantity=10) | parameters)["orderId"]

    def price_of(self, order):
        return Decimal(self.signed("GET", "myTrades", orderId=order)[0]["price"])

    def run_until(self, local_time):
        moment = datetime.fromisoformat(local_time).replace(tzinfo=NEW_YORK)
        self.admin("POST", "clock", {"action": "run", "until": int(moment.timestamp() * 1000)})
        return self.get("auction")


def trade_over_a_weekend(market):
    at_close = market.order("BUY", timeInForce="CLS")
    for_the_day = market.order("BUY", type="LIMIT", timeInForce="DAY", price=80)
    assert market.run_until("2025-01-03 16:09:59")["status"] == "CLOSING_AUCTION"
    closed = market.run_until("2025-01-03 16:10")
    assert (closed["status"], closed["tradingDay"]["date"]) == ("CLOSED", "2025-01-06")
    assert market.price_of(at_close) == Decimal(closed["tradingDay"]["previous"]["closePrice"])
    assert market.signed("GET", "order", orderId=for_the_day)["status"] == "EXPIRED"
    last_trade = market.get("trades", limit=1)
    assert Decimal(market.run_until("2025-01-06 09:10")["auction"]["quantity"]) > 0
    at_opening = market.order("BUY", timeInForce="OPG")
    market.run_until("2025-01-06 09:29:59")
    assert market.get("trades", limit=1) == last_trade
    opening = Decimal(market.run_until("2025-01-06 09:30:03")["tradingDay"]["openPrice"])
    assert market.price_of(at_opening) == opening
    assert abs(market.price_of(market.order("SELL")) / opening - 1) < 0.002
    market.run_until("2025-01-06 10:00")


def test_a_weekend_passes_and_the_same_seed_gives_the_same_log(binary, tmp_path):
    hashes = []
    for run_number, seed in enumerate([1, 1, 2]):
        data = tmp_path / str(run_number)
        with demo(binary, data, *SIMULATED, "--from=2025-01-03T20:30", f"--seed={seed}") as exchange:
            trade_over_a_weekend(Market(exchange))
        hashes.append(re.search(r"events (\w+)", run(binary, "replay", data, "--quiet"))[1])
    assert hashes[0] == hashes[1] != hashes[2]


def test_an_exchange_that_is_no_demo_runs_on_simulated_time(binary, tmp_path):
    options = [*SIMULATED, "--from=2025-01-03T20:30", "--set=fix.order_entry=0", "--set=threads.cores="]
    with serve(binary, tmp_path / "data", *options, cwd=tmp_path) as exchange:
        trade_over_a_weekend(Market(exchange))


def test_christmas_is_closed_and_its_eve_ends_early(binary, tmp_path):
    with demo(binary, tmp_path / "data", *SIMULATED, "--from=2025-12-24T17:30") as exchange:
        market = Market(exchange)
        assert market.run_until("2025-12-24 12:59")["status"] == "TRADING"
        closed = market.run_until("2025-12-24 13:15")
        assert (closed["status"], closed["tradingDay"]["date"]) == ("CLOSED", "2025-12-26")
        next_update = datetime.fromtimestamp(market.admin("GET", "clock")["next"] / 1000, NEW_YORK)
        assert f"{next_update:%m-%d %H:%M}" == "12-26 09:00"
        assert market.run_until("2025-12-25 12:00")["status"] == "CLOSED"
        assert market.run_until("2025-12-26 09:31")["status"] == "TRADING"


def test_the_past_has_candles_only_in_trading_hours_and_the_volatility_of_a_stock(binary, tmp_path):
    with demo(binary, tmp_path / "data", *SIMULATED) as exchange:
        market = Market(exchange)
        candles = market.get("klines", interval="30m", limit=1000)
        days = market.get("klines", interval="1d", limit=757)
    opens = [datetime.fromtimestamp(candle[0] / 1000, NEW_YORK) for candle in candles]
    assert len(opens) == 1000
    assert all(moment.weekday() < 5 and time(9, 30) <= moment.time() < time(16) for moment in opens)
    assert Decimal(days[-2][5]) == sum(Decimal(candle[5]) for candle in candles[-14:-1]) > 0
    returns = [math.log(float(day[4]) / float(before[4])) for before, day in pairwise(days)]
    assert 0.15 < statistics.stdev(returns) * math.sqrt(252) < 0.55


def test_a_large_move_begins_an_auction_and_no_trade_passes_the_limit_or_a_halt(binary, tmp_path):
    away_from_midnight(180)
    with demo(binary, tmp_path / "data", "--stocks", f"--symbols={SYMBOL}", "--set=server.rate_limits=false") as server:
        market, path = Market(server), f"instruments/{SYMBOL}"
        with pytest.raises(ApiError, match="daily limit"):
            market.admin("POST", f"{path}/move", {"price": "140"})
        market.admin("POST", f"{path}/move", {"price": "120"})
        assert market.get("auction")["status"] == "VOLATILITY_AUCTION"
        assert Decimal(market.get("ticker/price")["price"]) < 105

        market.admin("PUT", f"{path}/calendar", market.admin("GET", f"{path}/calendar") | {"dailyPriceLimit": "0.15"})
        market.admin("PUT", f"{path}/status", {"status": "TRADING"})
        until(lambda: [Decimal(trade["price"]) for trade in market.get("trades", limit=3)] == [115] * 3, "the limit")
        assert market.signed("GET", "order", orderId=market.order("BUY"))["status"] == "EXPIRED"

        market.admin("PUT", f"{path}/status", {"status": "HALT"})
        [last] = market.get("trades", limit=1)
        until(lambda: market.admin("GET", "state")["stamp"] > last["time"] + 2500, "two seconds")
        assert market.get("trades", limit=1) == [last]
