"""Tests of stocks: a test's own ones, ccxt's names, the volatility band and the daily limit."""

import pytest

from outcry.testing import Refused, Server


def day_order(exchange, symbol, price, quantity):
    order = {"side": "BUY", "type": "LIMIT", "timeInForce": "DAY", "price": price, "quantity": quantity}
    return exchange.call("POST", "/api/v3/order", symbol=symbol, **order)


def terms(exchange, symbol):
    described = exchange._public("exchangeInfo", symbol=symbol)["symbols"][0]
    admin = [exchange.server.admin("GET", f"instruments/{symbol}/{part}") for part in ["rules", "calendar"]]
    return [{**described, "symbol": None, "baseAsset": None}, *admin]


@pytest.mark.parametrize("name", ["AAPL", "AAPL/USD"])
def test_an_own_stock_has_whole_shares_and_day_orders(name):
    with Server(stocks=True, symbols={name: {"price": 230}}) as server, server.exchange() as exchange:
        assert terms(exchange, "AAPL") == terms(exchange, "STK001")
        assert exchange.price(name) == 230
        with pytest.raises(Refused, match="LOT_SIZE"):
            day_order(exchange, "AAPL", 229, "0.5")
        exchange.fill(day_order(exchange, "AAPL", 229, 10))
        assert exchange.balance("AAPL") == 10
        day_order(exchange, "AAPL", 228, 1)
        exchange.end_day()
        assert [order["status"] for order in exchange.orders(name)] == ["FILLED", "EXPIRED"]
        assert day_order(exchange, "AAPL", 228, 1)["status"] == "NEW"


@pytest.mark.outcry(stocks=True, market="generated", symbol="STK001/USD", symbols={"AAPL": {"price": 230}})
def test_generated_prices_play_an_own_stock(exchange):
    assert terms(exchange, "AAPL") == terms(exchange, "STK001")
    exchange.clock.run("1h")
    assert 200 < exchange.price("AAPL") < 260 and exchange.price("AAPL") != 230
    with pytest.raises(RuntimeError, match="exchange.clock"):
        exchange.end_day()


@pytest.mark.outcry(stocks=True, bots=True, symbols={"AAPL": {"price": 230}})
def test_bots_quote_an_own_stock(exchange):
    exchange.wait_for(lambda: exchange._public("depth", symbol="AAPL")["asks"], timeout=30)


@pytest.mark.parametrize(("options", "advice"), [
    ({"symbols": {"AAPL": {"price": 1}}}, "stocks=True"),
    ({"stocks": True, "symbols": {"aapl": {"price": 1}}}, "capital letters"),
    ({"stocks": True, "symbols": {"AAPL": {}}}, "and a price"),
    ({"stocks": True, "market": "AAPL.csv", "symbols": {"AAPL": {"price": 1}}}, "a recording lists its own stocks"),
])
def test_a_stock_that_cannot_be_listed_gets_advice(options, advice):
    with pytest.raises(ValueError, match=advice):
        Server(**options)


@pytest.mark.outcry(stocks=True)
def test_a_revert_lifts_a_later_halt_without_an_auction(exchange):
    exchange.checkpoint()
    exchange.halt("STK001")
    exchange.revert()
    assert exchange.server.admin("GET", "instruments/STK001")["status"] == "TRADING"


@pytest.mark.outcry(stocks=True)
def test_calls_take_the_name_that_ccxt_gives_a_stock(exchange):
    name = "STK001/USD"
    exchange.set_price(name, 21)
    exchange.set_filters(name, tick_size="0.05")
    with exchange.fault("order.place", symbol=name, delay="1ms"):
        order = exchange.ccxt().create_order(name, "limit", "buy", 2, 21)
    exchange.ask(name, 21, 1)
    exchange.fill(order)
    assert (len(exchange.fills(name)), exchange.open_orders(name), exchange.price(name)) == (2, [], 21)
    exchange.halt(name)
    with pytest.raises(Refused, match="closed"):
        exchange.order(name, "BUY", 20, 1)
    with pytest.raises(Refused, match="Invalid symbol"):
        exchange.price("STK001/EUR")


@pytest.mark.outcry(stocks=True)
def test_the_advice_for_a_large_move_of_a_stock_works(exchange):
    with pytest.raises(RuntimeError, match=r'resume\("STK001"\).*set_volatility_band\("STK001", 0\)'):
        exchange.set_price("STK001", 17)
    exchange.resume("STK001")
    exchange.set_volatility_band("STK001", 0)
    exchange.set_price("STK001", 17)
    with pytest.raises(RuntimeError, match=r'allows 14 to 26.*symbols={"STK001": {"price": 12}}.*end_day\(\)'):
        exchange.set_price("STK001", 12)
    exchange.halt("STK002")
    exchange.end_day()
    exchange.set_price("STK001", 12)
    assert exchange.price("STK001") == 12
    with pytest.raises(RuntimeError, match="HALT"):
        exchange.set_price("STK002", 20)


def test_a_kept_market_gets_its_band_back_and_ends_an_auction():
    with Server(stocks=True, shared=True) as server:
        before = server.admin("GET", "instruments/STK001/rules")
        with server.exchange() as exchange:
            exchange.set_volatility_band("STK001", 0)
            exchange.set_price("STK001", 17)
            with pytest.raises(RuntimeError, match="volatility band"):
                exchange.set_price("STK002", 17)
        assert server.admin("GET", "instruments/STK001/rules") == before
        assert server.admin("GET", "instruments")[1]["status"] == "TRADING"


@pytest.mark.outcry(stocks=True, symbols={"STK001": {"price": 12}})
def test_a_shipped_stock_can_start_beyond_its_daily_limit(exchange):
    exchange.set_price("STK001", 12)
    assert exchange.price("STK001") == 12


def test_pairs_have_no_trading_days_but_can_have_a_band(exchange):
    with pytest.raises(RuntimeError, match="stocks=True"):
        exchange.end_day()
    exchange.set_price("LTCUSDT", 100)
    exchange.set_volatility_band("LTCUSDT", "0.05")
    with pytest.raises(RuntimeError, match="volatility band"):
        exchange.set_price("LTCUSDT", 90)
