"""Tests of `Server(market=…)`, `exchange.clock`, `exchange.performance()` and `connect()`."""

import asyncio
import random
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from decimal import Decimal

import pytest

from outcry.testing import Server, connect, connection

START = 1_722_816_000_000  # Monday, 2024-08-05
MINUTE, HOUR, DAY = 60_000, 3_600_000, 86_400_000
PAIR = "BTC/USDT"


def write_candles(folder, minutes):
    """A random walk, as Binance's one-minute klines."""
    generator, price, rows = random.Random(1), 60_000, []
    for minute in minutes:
        time, close = START + minute * MINUTE, price + generator.randint(-60, 60)
        prices = f"{price}.01,{max(price, close) + 20}.05,{min(price, close) - 20}.07,{close}.01"
        rows.append(f"{time},{prices},120.12345,{time + MINUTE - 1},7200000,400,60,3600000,0\n")
        price = close
    path = folder / "BTCUSDT-1m-2024-08-05.csv"
    path.write_text("".join(rows))
    return path


@pytest.fixture(scope="module")
def day(tmp_path_factory):
    return write_candles(tmp_path_factory.mktemp("day"), range(24 * 60))


@pytest.fixture
def recorded(day):
    with Server(market=day) as server, server.exchange() as exchange:
        yield exchange


def trade_a_bracket(client):
    """Bids below the market while it has no position, and then sells with a target and a stop."""
    if client.fetch_open_orders(PAIR):
        return
    last, held = client.fetch_ticker(PAIR)["last"], client.fetch_balance()["total"].get("BTC", 0)
    if held < 0.001:
        client.create_limit_buy_order(PAIR, 0.01, last - 10)
        return
    above = {"aboveType": "LIMIT_MAKER", "abovePrice": round(last + 100)}
    below = {"belowType": "STOP_LOSS", "belowStopPrice": round(last - 100)}
    order = {"symbol": "BTCUSDT", "side": "SELL", "quantity": client.amount_to_precision(PAIR, held)}
    client.private_post_orderlist_oco({**order, **above, **below})


def test_a_recorded_day_has_the_profit_that_the_balances_show(recorded):
    client = recorded.ccxt()
    for _ in recorded.clock.closes("5m"):
        trade_a_bracket(client)
    result, fills = recorded.performance(), recorded.fills("BTCUSDT")
    assert {it["type"] for it in recorded.orders("BTCUSDT") if it["status"] == "FILLED"} == {
        "LIMIT", "LIMIT_MAKER", "STOP_LOSS",
    }
    value = recorded.balance("USDT") + recorded.balance("BTC") * recorded.price("BTCUSDT")
    assert abs(result["profit"] - (value - 10_000)) < Decimal("0.00000001")
    assert result["realized"] + result["unrealized"] - result["fees"] == result["profit"] == result["tradingProfit"]
    assert (result["account"], result["fills"], result["rejectedOrders"]) == (recorded.name, len(fills), 0)
    assert result["symbols"][0]["lastPrice"] == recorded.price("BTCUSDT")


def test_the_clock_waits_and_moves_as_told(recorded):
    clock = recorded.clock
    assert (clock.now(), clock.state()["running"]) == (START, False)
    assert clock.run("90s") == START + 90_000
    assert clock.run(timedelta(seconds=30)) == START + 2 * MINUTE
    assert clock.run(until="2024-08-05T01:00") == START + HOUR
    assert clock.run(until="2024-08-05T04:00+02:00") == START + 2 * HOUR
    assert clock.run(until=datetime(2024, 8, 5, 3)) == START + 3 * HOUR
    upcoming = clock.state()["next"]
    assert clock.step() == upcoming > START + 3 * HOUR
    clock.resume(10)
    recorded.wait_for(lambda: clock.now() > upcoming)
    assert clock.pause() == clock.now()
    assert clock.run(until="end") == START + DAY - 1
    assert recorded.order("BTCUSDT", "BUY", int(recorded.price("BTCUSDT")) - 100, "0.01")["status"] == "NEW"


def test_closes_stop_at_each_new_candle_and_skip_gaps(tmp_path):
    with Server(market=write_candles(tmp_path, [0, 1, 2, 7, 8])) as server, server.exchange() as exchange:
        seen = [(time, exchange.clock.now()) for time in exchange.clock.closes("1m")]
        assert seen == [(START + it * MINUTE,) * 2 for it in [1, 2, 7, 8]]
        assert exchange.clock.now() == START + 9 * MINUTE - 1
        assert list(exchange.clock.closes("1m")) == []


def test_a_damaged_recording_fails_the_test(tmp_path):
    path = write_candles(tmp_path, range(10))
    path.write_text(path.read_text().replace(f"{START + 5 * MINUTE},", f"{START + 5 * MINUTE},x"))
    with Server(market=path) as server, server.exchange() as exchange, pytest.raises(RuntimeError, match="line 6"):
        list(exchange.clock.closes("1m"))


def test_weeks_close_on_mondays(tmp_path):
    with Server(market=write_candles(tmp_path, range(0, 10 * 1440, 1440))) as server, server.exchange() as exchange:
        assert list(exchange.clock.closes("1w")) == [START + 7 * DAY]


def test_each_test_starts_the_recording_again(day):
    results = []
    with Server(market=[day], from_="2024-08-05T12:00", to=datetime(2024, 8, 5, 13), funds={"USDT": 700}) as server:
        for _ in range(2):
            with server.exchange() as exchange:
                assert (exchange.clock.now(), exchange.balances()["USDT"]) == (START + 12 * HOUR, 700)
                exchange.clock.run("90s")
                exchange.call("POST", "/api/v3/order", symbol="BTCUSDT", side="BUY", type="MARKET", quantity="0.01")
                assert exchange.clock.run(until="end") == START + 13 * HOUR - 1
                results.append(exchange.performance())
    assert results[0] == results[1] and results[0]["fills"] == 1


def test_the_options_reach_the_market(day):
    def market(**options):
        with Server(market=day, **options) as server, server.exchange() as exchange:
            exchange.clock.run("30s")
            book = exchange.ccxt().fetch_order_book(PAIR)
            placed = exchange.order("BTCUSDT", "BUY", 59_000, "0.01")["transactTime"]
            return book["bids"], book["asks"], placed

    bids, asks, placed = market(spread=0, slippage="0.1%", depth="0.5", latency="30ms", symbol="BTCUSDT", seed=1)
    assert (round(asks[0][0] - bids[0][0], 2), round(asks[1][0] - asks[0][0]), asks[0][1]) == (0.01, 60, 0.5)
    assert placed == START + 30_030
    assert market(spread=0, seed=2)[0][0][0] != bids[0][0]


def test_a_speed_lets_the_clock_run(day):
    with Server(market=day, speed=60) as server, server.exchange() as exchange:
        client = exchange.ccxt()
        first = client.milliseconds()
        exchange.wait_for(lambda: exchange.clock.now() > first + 1000 and client.milliseconds() > first + 1000)
        assert client.fetch_balance()["USDT"]["free"] == 10_000


def test_ccxt_has_the_recorded_time(recorded):
    client = recorded.ccxt()
    recorded.clock.run("2h")
    assert (client.milliseconds(), client.seconds()) == (START + 2 * HOUR, (START + 2 * HOUR) // 1000)
    assert len(client.fetch_ohlcv(PAIR, "1m", since=client.milliseconds() - 10 * MINUTE)) == 11
    recorded.server.admin("POST", "clock", {"action": "run", "for": HOUR})
    assert client.create_market_buy_order(PAIR, 0.01)["timestamp"] == START + 3 * HOUR


def test_the_pro_client_sees_a_fill_of_the_recording(recorded):
    async def watch():
        client = recorded.ccxt(pro=True)
        try:
            trades = asyncio.ensure_future(client.watch_my_trades(PAIR))
            while not any(it["status"] for it in recorded.requests("userDataStream.subscribe.signature")):
                await asyncio.sleep(0.01)
            await client.create_order_ws(PAIR, "limit", "buy", 0.01, 59_990)
            recorded.clock.run("1m")
            assert (await trades)[0]["price"] == 59_990
        finally:
            await client.close()

    asyncio.run(asyncio.wait_for(watch(), 60))


def test_a_move_of_the_clock_has_no_timeout(recorded, monkeypatch):
    monkeypatch.setattr(connection, "RESPONSE_SECONDS_MAX", 0.01)
    # A new thread opens new connections.
    with ThreadPoolExecutor() as pool:
        assert pool.submit(recorded.clock.run, "500ms", speed=1).result() == START + 500


def test_a_separate_bot_moves_the_clock(recorded):
    source = """
from outcry.testing import connect
exchange = connect()
exchange.order("BTCUSDT", "BUY", 59_990, "0.01")
exchange.clock.run("1h")
assert exchange.performance()["fills"] == len(exchange.fills("BTCUSDT")) > 0
"""
    assert recorded.start_bot([sys.executable, "-c", source], isolate=False).wait(60) == 0
    assert (recorded.clock.now(), recorded.balance("BTC")) == (START + HOUR, Decimal("0.00999"))


def test_faults_and_the_report_work_in_a_recording(recorded):
    with recorded.fault("order.place", fail="timeout", executed=True), pytest.raises(Exception, match="-1007"):
        recorded.order("BTCUSDT", "BUY", 59_000, "0.01")
    assert "1 order.place" in recorded.report() and recorded.cancel() == 1


def test_a_duration_is_written_as_for_the_program(recorded):
    lengths_ms = {"0": 0, " 250 ms ": 250, "1.5s": 1500, "1 min 30 seconds": 90_000, "2000us": 2, "0.001d": 86_400}
    for text, length_ms in lengths_ms.items():
        before = recorded.clock.now()
        assert recorded.clock.run(text) == before + length_ms, text
    for text in ["", "30", "-1s", "1s ago", "1,000ms", "1M", "1mo", "1e3s"]:
        with pytest.raises(ValueError, match="is not a duration"):
            recorded.clock.run(text)


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda it: it.clock.run(60), "60 is not a duration"),
        (lambda it: it.clock.run(), "takes a duration or `until`"),
        (lambda it: it.clock.run(until="soon"), "'soon' is not a time"),
        (lambda it: it.clock.closes("0m"), "above zero"),
        (lambda it: it.set_price("BTCUSDT", 50_000), "move `exchange.clock` instead"),
        (lambda it: it.fill(it.order("BTCUSDT", "BUY", 59_000, "0.01")), "move `exchange.clock` instead"),
        (lambda it: it.restart(), "cannot be restarted"),
        (lambda it: Server(latency="1s"), "latency can only be used with a recording"),
        (lambda it: Server(market="missing.csv"), "missing.csv"),
        (lambda it: connect({}), "lacks BASE_HTTP"),
    ],
)
def test_a_mistake_is_named(recorded, call, message):
    with pytest.raises((ValueError, TypeError, RuntimeError), match=message):
        call(recorded)


def test_a_live_market_has_a_profit_but_no_clock(exchange):
    with pytest.raises(RuntimeError, match="only a recorded market has a clock"):
        exchange.clock.now()
    exchange.set_price("BTCUSDT", 60_000)
    exchange.fill(exchange.order("BTCUSDT", "SELL", 60_000 + 100, 1))
    assert exchange.performance("USDT")["fees"] == Decimal("60.1")
    assert "ADMIN_TOKEN" not in exchange.environment
