"""The Rust adapter of nautilus_trader, which uses only SBE: REST, the WebSocket API, user data and streams.

It has its own decoders, so no schema file is needed. The node sells for account A, and account B buys by REST.
"""

import multiprocessing
import os
from decimal import Decimal
from pathlib import Path

import pytest
from nautilus_trader.core import nautilus_pyo3 as nautilus
from support.exchange import demo
from support.loopback import only_loopback, require_loopback
from support.quiet_market import QuietMarket
from support.rest import RECV_WINDOW_MS
from support.spot import BASE, PRICE, QUANTITY, SYMBOL, TICK_SIZE, limit_order
from support.wait import TIMEOUT_SECONDS, until

INSTRUMENT = nautilus.InstrumentId.from_str(f"{SYMBOL}.BINANCE")
TRADER = nautilus.TraderId("TEST-1")
BID = PRICE - 10 * TICK_SIZE
# An order rests here before the node starts, so only a snapshot can show it.
EARLY_BID = PRICE - 20 * TICK_SIZE


class Strategy(nautilus.Strategy):
    """Runs in the node's process. It executes the queued `commands`, and puts what it sees into `events`."""

    def on_start(self):
        self.subscribe_trades(INSTRUMENT)
        self.subscribe_quotes(INSTRUMENT)
        self.subscribe_book_deltas(INSTRUMENT, nautilus.BookType.L2_MBP)
        self.clock.set_timer_ns("commands", 150_000_000)
        instrument = self.cache.instrument(INSTRUMENT)
        free = self.cache.account_for_venue(INSTRUMENT.venue).balances_free()[instrument.base_currency]
        self.report("Started", tick_size=instrument.price_increment, step_size=instrument.size_increment, free=free)

    def on_time_event(self, _):
        while not self.commands.empty():
            name, arguments = self.commands.get()
            getattr(self, name)(*arguments)

    def on_trade(self, trade):
        self.report("Trade", trade_id=trade.trade_id, price=trade.price)

    def on_quote(self, quote):
        self.report("Quote", ask_price=quote.ask_price, ask_size=quote.ask_size)

    def on_book_deltas(self, event):
        for delta in event.deltas:
            self.report("BookDelta", price=delta.order.price, size=delta.order.size)

    def on_order_event(self, event):
        names = ["client_order_id", "venue_order_id", "trade_id", "last_px", "last_qty", "commission"]
        self.report(type(event).__name__, **{name: getattr(event, name) for name in names if hasattr(event, name)})

    def report(self, event_type, **fields):
        plain = {
            name: value.as_decimal() if hasattr(value, "as_decimal") else str(value) for name, value in fields.items()
        }
        self.events.put({"type": event_type} | plain)

    def sell(self, quantity, price, post_only):
        instrument = self.cache.instrument(INSTRUMENT)
        quantity, price = instrument.make_qty(float(quantity)), instrument.make_price(float(price))
        order = self.order_factory.limit(INSTRUMENT, nautilus.OrderSide.SELL, quantity, price, post_only=post_only)
        self.submit_order(order)
        self.report("Sent", client_order_id=order.client_order_id)

    def cancel(self, client_order_id):
        self.cancel_order(nautilus.ClientOrderId(client_order_id))

    def cancel_all(self):
        self.cancel_all_orders(INSTRUMENT)


def build_node(env):
    # Every address must be given, because the defaults are Binance's.
    websockets = require_loopback(env["BASE_WS"])
    assert env["BASE_WS_SBE"].startswith(websockets)
    common = dict(
        product_type=nautilus.BinanceProductType.SPOT,
        base_url_http=require_loopback(env["BASE_HTTP"]),
        api_key=env["KEY_ED"],
        api_secret="".join(Path(env["PEM_ED"]).read_text().splitlines()[1:-1]),
        recv_window_ms=RECV_WINDOW_MS,
    )
    data = nautilus.BinanceDataClientConfig(
        **common, base_url_ws=env["BASE_WS_SBE"] + "/ws", spot_market_data_mode=nautilus.BinanceSpotMarketDataMode.Sbe
    )
    execution = nautilus.BinanceExecClientConfig(
        TRADER,
        nautilus.AccountId("BINANCE-001"),
        **common,
        base_url_ws=websockets + "/ws",
        base_url_ws_trading=websockets + "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=5",
    )
    return (
        nautilus.LiveNode.builder("test", TRADER, nautilus.Environment.LIVE)
        .with_logging(nautilus.LoggerConfig.from_spec(os.environ.get("NAUTILUS_LOG", "stdout=Warn")))
        .with_reconciliation(True)
        .with_reconciliation_lookback_mins(1)
        .with_timeout_connection(TIMEOUT_SECONDS)
        .add_data_client(None, nautilus.BinanceDataClientFactory(), data)
        .add_exec_client(None, nautilus.BinanceExecutionClientFactory(), execution)
        .build()
    )


def run_node(env, commands, events):
    strategy = Strategy(nautilus.StrategyConfig(use_uuid_client_order_ids=True))
    strategy.commands, strategy.events = commands, events
    node = build_node(env)
    node.add_strategy(strategy)
    node.run()


class Node:
    """Controls a node in a child process, because a running node blocks its thread and has a global logger."""

    def __init__(self, env):
        context = multiprocessing.get_context("spawn")
        self.commands, self.events = context.Queue(), context.Queue()
        self.process = context.Process(target=run_node, args=(env, self.commands, self.events))
        self.unread = []

    def command(self, name, *arguments):
        self.commands.put((name, arguments))

    def sell(self, quantity, price, post_only=False):
        self.command("sell", quantity, price, post_only)
        return self.take("Sent")["client_order_id"]

    def find(self, event_type, **fields):
        assert self.process.is_alive(), "the node has ended; NAUTILUS_LOG=stdout=Debug shows why"
        while not self.events.empty():
            self.unread.append(self.events.get())
        expected = {"type": event_type} | fields
        return next((event for event in self.unread if expected.items() <= event.items()), None)

    def take(self, event_type, **fields):
        event = until(lambda: self.find(event_type, **fields), f"{event_type} with {fields}")
        self.unread.remove(event)
        return event


@pytest.fixture(scope="module")
def env(binary, tmp_path_factory):
    with demo(binary, tmp_path_factory.mktemp("demo") / "data") as exchange, only_loopback():
        yield exchange.env


@pytest.fixture(scope="module")
def initial_account(env):
    """Account A before the node starts. It has orders and trades for the node to reconcile."""
    market = QuietMarket(env)
    market.add_history()
    return market.seller.call("GET", "/api/v3/account")


@pytest.fixture(scope="module")
def node(env, initial_account):
    market, node = QuietMarket(env), Node(env)

    def has_market_data():
        # The adapter does not report its subscriptions, and passes its snapshot on only with the next update.
        # The round trip through the node's timer keeps these orders below the rate limit.
        order_id = market.buy(price=BID)["orderId"]
        node.command("report", "Ping")
        node.take("Ping")
        market.buyer.call("DELETE", "/api/v3/order", symbol=SYMBOL, orderId=order_id)
        return node.find("Quote") and node.find("BookDelta")

    market.buy(price=EARLY_BID)
    # A quote needs both sides of the book.
    market.buyer.call("POST", "/api/v3/order", **limit_order("SELL", QUANTITY, PRICE + 20 * TICK_SIZE))
    node.process.start()
    try:
        until(lambda: node.find("Started"), "the node to connect, reconcile and start")
        until(has_market_data, "the first market data")
        yield node
    finally:
        node.process.kill()
        node.process.join()


@pytest.fixture
def market(env, node):
    """The quiet symbol, with only a bid in its book."""
    market = QuietMarket(env)
    market.cancel_open_orders()
    market.buy(price=BID)
    return market


@pytest.fixture
def order(node, market):
    """The acceptance of a resting order."""
    return node.take("OrderAccepted", client_order_id=node.sell(3 * QUANTITY, PRICE))


def test_the_node_starts_with_the_instrument_and_the_balance_of_rest(node, market, initial_account):
    started = node.take("Started")
    assert started["tick_size"] == market.filter_value("PRICE_FILTER", "tickSize")
    assert started["step_size"] == market.filter_value("LOT_SIZE", "stepSize")
    free = {balance["asset"]: Decimal(balance["free"]) for balance in initial_account["balances"]}
    assert started["free"] == free[BASE]


def test_a_limit_order_is_accepted(market, order):
    assert [str(resting["orderId"]) for resting in market.open_orders()] == [order["venue_order_id"]]


def test_a_quote_has_the_order(node, order):
    assert node.take("Quote", ask_price=PRICE, ask_size=3 * QUANTITY)


def test_book_deltas_have_the_snapshot_and_updates(node, market, order):
    market.buy(price=BID - TICK_SIZE)
    assert node.take("BookDelta", price=EARLY_BID, size=QUANTITY)
    assert node.take("BookDelta", price=PRICE, size=3 * QUANTITY)
    assert node.take("BookDelta", price=BID - TICK_SIZE, size=QUANTITY)


def test_a_fill_has_the_trade_id_and_commission_of_rest(node, market, order):
    trade_id = str(market.buy()["fills"][0]["tradeId"])
    fill = node.take("OrderFilled", client_order_id=order["client_order_id"])
    assert (fill["last_px"], fill["last_qty"], fill["trade_id"]) == (PRICE, QUANTITY, trade_id)
    assert fill["commission"] == Decimal(market.last_fill()["commission"])


def test_the_trade_stream_has_the_trade(node, market, order):
    trade_id = str(market.buy()["fills"][0]["tradeId"])
    assert node.take("Trade", trade_id=trade_id)["price"] == PRICE


def test_a_partially_filled_order_can_be_canceled(node, market, order):
    market.buy()
    node.take("OrderFilled", client_order_id=order["client_order_id"])
    node.command("cancel", order["client_order_id"])
    assert node.take("OrderCanceled", client_order_id=order["client_order_id"])
    assert market.open_orders() == []


def test_a_post_only_order_that_would_trade_is_rejected(node, market):
    assert node.take("OrderRejected", client_order_id=node.sell(QUANTITY, BID, post_only=True))


def test_all_orders_can_be_canceled_at_once(node, order):
    node.command("cancel_all")
    assert node.take("OrderCanceled", client_order_id=order["client_order_id"])
