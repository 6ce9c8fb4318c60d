"""ccxt's unified methods over streams and the WebSocket API."""

import pytest
from ccxt_client import PAIR, assert_values, connect
from ccxt_watches import ObservedClient, Watches


@pytest.fixture
def client(run, env, contract):
    client = connect(ObservedClient, env, contract.new_account(futures=100))
    run(client.load_markets())
    yield client
    run(client.close())


@pytest.fixture
def wait_for(run, client, contract, counterparty):
    """Starts all watches on a book with an ask of 12 at 100. Returns the first matching result of a watch."""
    counterparty.limit("SELL", "12", "100")
    # The streams must not carry the last changes of an earlier test.
    contract.wait_for_periodic_updates()
    watches = Watches(client)
    run(watches.start())
    yield lambda *arguments: run(watches.first(*arguments))
    watches.stop()


def test_a_fill_updates_orders_trades_positions_and_balance(run, client, wait_for):
    run(client.create_order(PAIR, "market", "buy", 10))
    assert_values(wait_for("orders", lambda order: order["status"] == "closed"), filled=10, average=100)
    assert_values(wait_for("fills")["fee"], cost=0.5, currency="USDT")
    position = wait_for("positions", lambda position: position["contracts"])
    assert_values(position, contracts=10, entryPrice=100, side="long")
    wait_for("balance", lambda balance: balance["total"] == 99.5)


def test_market_data_follows_trades_orders_and_the_mark_price(run, client, contract, counterparty, wait_for):
    run(client.create_order(PAIR, "market", "buy", 10))
    assert_values(wait_for("trades"), price=100, amount=10, side="buy")
    wait_for("best prices", lambda best: (best["ask"], best["askVolume"]) == (100, 2))
    wait_for("candles", lambda candle: candle[4] == 100)
    wait_for("ticker", lambda ticker: ticker["last"] == 100)

    counterparty.limit("SELL", "3", "101")
    wait_for("asks", lambda asks: [level[:2] for level in asks] == [[100, 2], [101, 3]])

    contract.set_mark("99")
    assert_values(wait_for("mark price", lambda ticker: ticker["markPrice"] == 99), indexPrice=99)


def test_a_liquidation_updates_trades_and_balance(run, client, contract, counterparty, wait_for):
    run(client.create_order(PAIR, "market", "buy", 10))
    wait_for("fills")
    counterparty.cancel_all()
    counterparty.limit("BUY", "10", "92")
    contract.set_mark("90")
    assert_values(wait_for("liquidations"), contracts=10, price=92)
    wait_for("fills", lambda fill: (fill["side"], fill["price"]) == ("sell", 92))
    wait_for("balance", lambda balance: balance["total"] == 8)


def test_the_websocket_api_places_and_cancels_an_order(run, client):
    order = run(client.create_order_ws(PAIR, "limit", "buy", 1, 89))
    assert_values(order, status="open", price=89)
    assert_values(run(client.cancel_order_ws(order["id"], PAIR)), status="canceled")
