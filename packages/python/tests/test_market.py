"""Tests of `set_price`, `fill`, and a test's own symbols, fees and rate limits."""

from decimal import Decimal

import pytest

from outcry.testing import Refused, Server


def place(exchange, side, kind, quantity=1, symbol="LTCUSDT", **more):
    return exchange.call("POST", "/api/v3/order", symbol=symbol, side=side, type=kind, quantity=quantity, **more)


def statuses(exchange, symbol="LTCUSDT"):
    return [it["status"] for it in exchange.orders(symbol)]


def prices(exchange, symbol="LTCUSDT"):
    return [Decimal(it["price"]) for it in exchange.fills(symbol)]


def book(exchange):
    depth = exchange.others._public("depth", symbol="LTCUSDT")
    return [[(Decimal(price), Decimal(quantity)) for price, quantity in depth[it]] for it in ("bids", "asks")]


@pytest.mark.parametrize("side, other, sign", [("BUY", "SELL", -1), ("SELL", "BUY", 1)])
def test_a_move_fills_resting_orders_and_triggers_stops_on_its_way(exchange, side, other, sign):
    for distance in (5, 10, 11):
        exchange.order("LTCUSDT", side, 100 + sign * distance, 1)
    place(exchange, other, "STOP_LOSS", stopPrice=100 + sign * 3)
    place(exchange, other, "STOP_LOSS", stopPrice=100 + sign * 20)
    place(exchange, side, "TAKE_PROFIT", stopPrice=100 + sign * 10)
    exchange.set_price("LTCUSDT", 100 + sign * 10)
    assert exchange.price("LTCUSDT") == 100 + sign * 10
    assert statuses(exchange) == ["FILLED", "FILLED", "NEW", "FILLED", "NEW", "FILLED"]


def test_moves_beyond_the_percent_price_filter_work(exchange):
    place(exchange, "SELL", "STOP_LOSS", 10, "BTCUSDT", stopPrice=50_000)
    for price in ("600", "900000", "0.05", "60000.01"):
        exchange.set_price("BTCUSDT", price)
        assert exchange.price("BTCUSDT") == Decimal(price)
    assert prices(exchange, "BTCUSDT") == [600]
    assert exchange.order("BTCUSDT", "BUY", 59_000, 1)["status"] == "NEW"


@pytest.mark.outcry(funds={"BTC": 1000, "USDT": 100_000_000})
def test_a_move_handles_more_than_one_order_can_hold(exchange):
    for _ in range(4):
        place(exchange, "BUY", "LIMIT", 100, "BTCUSDT", price=59_000, timeInForce="GTC", icebergQty=10)
        place(exchange, "SELL", "STOP_LOSS", 100, "BTCUSDT", stopPrice=58_500)
    exchange.set_price("BTCUSDT", 58_000)
    assert statuses(exchange, "BTCUSDT") == ["FILLED"] * 8


@pytest.mark.parametrize("steps, status", [(1, "NEW"), (20, "FILLED")])
def test_a_stop_limit_order_misses_a_jump_but_not_a_slide(exchange, steps, status):
    place(exchange, "SELL", "STOP_LOSS_LIMIT", stopPrice=95, price=94, timeInForce="GTC")
    exchange.set_price("LTCUSDT", 80, steps=steps)
    assert statuses(exchange) == [status]


def test_a_move_leaves_one_bid_and_one_ask(exchange):
    for price in ("100", "100", "100.01", "100", "90"):
        exchange.set_price("LTCUSDT", price, liquidity=3)
        assert book(exchange) == [[(Decimal(price) - Decimal("0.01"), 3)], [(Decimal(price) + Decimal("0.01"), 3)]]
    exchange.set_price("LTCUSDT", 95, liquidity=0)
    assert book(exchange) == [[], []]


def test_a_move_that_cannot_be_made_says_why(exchange):
    for price, message in [("90.001", "multiple of 0.01"), (0, "above zero"), ("x", "above zero"), (10**9, "below")]:
        with pytest.raises(ValueError, match=message):
            exchange.set_price("LTCUSDT", price)
    with pytest.raises(Refused, match="Invalid symbol"):
        exchange.set_price("XYZUSDT", 90)
    exchange.halt("LTCUSDT")
    with pytest.raises(RuntimeError, match="HALT"):
        exchange.set_price("LTCUSDT", 90)


def test_fill_reaches_an_order_behind_others(exchange):
    exchange.set_price("LTCUSDT", 100, liquidity=7)
    exchange.bid("LTCUSDT", 95, 2)
    exchange.bid("LTCUSDT", 90, 500)
    order, later = exchange.order("LTCUSDT", "BUY", 90, 3), exchange.order("LTCUSDT", "BUY", 90, 3)
    assert exchange.fill(order, 1)["executedQty"] == "1.00000000"
    assert exchange.fill(order)["status"] == "FILLED"
    assert book(exchange)[0] == [(90, 3), (Decimal("89.99"), 7)]
    with pytest.raises(ValueError, match="up to its remaining 3"):
        exchange.fill(later, 4)
    with pytest.raises(ValueError, match="waits for its trigger"):
        exchange.fill(place(exchange, "SELL", "STOP_LOSS", stopPrice=50))


@pytest.mark.outcry(
    symbols={
        "SOL/USDT": {"price": 150, "tick_size": "0.1"},
        "PEPE/USDT": {"price": "0.00001"},
        "ETH/BTC": {"price": "0.05"},
        "LTC/USDT": {"price": 70},
    },
    fees={"taker": "0.01"},
    funds={"USDT": 1000},
)
def test_own_symbols_and_fees(exchange):
    assert exchange.price("LTCUSDT") == 70
    candles = exchange._public("klines", symbol="SOLUSDT", interval="1h", limit=1000)
    assert (len(candles), Decimal(candles[-1][4])) == (1000, 150)
    for symbol, price in [("SOLUSDT", "140"), ("PEPEUSDT", "0.000009"), ("ETHBTC", "0.051")]:
        exchange.set_price(symbol, price)
        assert exchange.price(symbol) == Decimal(price)
    with pytest.raises(Refused, match="PRICE_FILTER"):
        exchange.order("SOLUSDT", "BUY", "140.15", 1)
    exchange.order("SOLUSDT", "BUY", 141, 1)
    assert {asset: it for asset, it in exchange.balances().items() if it} == {
        "SOL": Decimal("0.99"),
        "USDT": Decimal("859.9"),
    }


@pytest.mark.outcry(rate_limits={"orders_per_day": 2, "weight_per_minute": 50})
def test_own_rate_limits_apply_to_the_bot_and_not_to_the_test(exchange):
    for price in range(90, 95):
        exchange.set_price("LTCUSDT", price)
        assert exchange.orders("LTCUSDT") == []
    exchange.order("LTCUSDT", "BUY", 80, 1)
    exchange.order("LTCUSDT", "BUY", 80, 1)
    with pytest.raises(Refused) as refused:
        exchange.order("LTCUSDT", "BUY", 80, 1)
    assert (refused.value.status, refused.value.code) == (429, -1015)


def test_filters_fees_and_listings_change_during_a_test(exchange):
    exchange.set_filters("LTCUSDT", tick_size=1)
    with pytest.raises(Refused, match="PRICE_FILTER"):
        exchange.order("LTCUSDT", "BUY", "90.5", 1)
    exchange.set_fees(maker="0.02", taker=0)
    exchange.fill(exchange.order("LTCUSDT", "BUY", 90, 1))
    assert exchange.balance("LTC") == Decimal("1000.98")
    exchange.order("LTCUSDT", "BUY", 90, 1)
    exchange.delist("LTCUSDT")
    assert exchange.open_orders() == []


def test_orders_and_fills_are_complete_beyond_one_page(exchange):
    exchange.set_price("LTCUSDT", 99)
    for _ in range(1003):
        exchange.order("LTCUSDT", "BUY", 100, "0.1")
    ids = [it["orderId"] for it in exchange.orders("LTCUSDT")]
    assert (len(ids), len(exchange.fills("LTCUSDT"))) == (1003, 1003)
    assert ids == sorted(set(ids))


@pytest.mark.parametrize(
    "options, message",
    [
        ({"symbols": {"SOLUSDT": {"price": 1}}}, "needs both assets"),
        ({"symbols": {"SOL/USDT": {"price": 1, "tick": 1}}}, "no option 'tick'"),
        ({"fees": {"maker": 0.001}}, "not exact"),
        ({"rate_limits": {"weight": 1}}, "weight_per_minute"),
        ({"rate_limits": {"orders_per_day": "many"}}, "orders_per_day is many"),
        ({"fees": {"maker": 0}, "config": "a.toml"}, "move them into that file"),
    ],
)
def test_bad_options_are_explained(options, message):
    with pytest.raises((TypeError, ValueError), match=message):
        Server(**options)


@pytest.mark.outcry(
    symbols={"SOL/USDT": {"price": 150}, "SOL/USDT:USDT": {"price": 150}}, funds={"USDT": 1000, "USDT.F": 1000}
)
@pytest.mark.parametrize("pair, stored", [("SOL/USDT", "SOLUSDT"), ("SOL/USDT:USDT", "SOLUSDT.P")])
def test_symbols_may_have_the_spelling_of_ccxt(exchange, pair, stored):
    exchange.set_filters(pair, tick_size="0.1")
    exchange.set_price(pair, 149)
    assert exchange.price(pair) == exchange.price(stored) == 149
    exchange.bid(pair, 148, 5)
    assert Decimal(exchange.fill(exchange.order(pair, "BUY", 147, 3), 1)["executedQty"]) == 1
    assert prices(exchange, pair) == [147]
    with exchange.fault("order.place", fail="busy", executed=False, symbol=pair), pytest.raises(Refused):
        exchange.order(stored, "BUY", 147, 1)
    exchange.delist(pair)
    assert exchange.open_orders(pair) == []


def test_a_stock_exchange_fills_an_order_with_the_default_funds():
    with Server(stocks=True) as server, server.exchange() as exchange:
        exchange.set_price("STK001", 20)
        exchange.order("STK001", "BUY", 19, 10)
        exchange.set_price("STK001", 18)
        assert exchange.balance("STK001") == 1010
