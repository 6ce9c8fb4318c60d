"""A live NautilusTrader node with its unmodified Binance adapter trades on account A. Account B uses plain REST."""

import asyncio
import signal
from decimal import Decimal

import pytest
from nautilus_trader.adapters.binance import (
    BINANCE,
    BinanceAccountType,
    BinanceDataClientConfig,
    BinanceExecClientConfig,
    BinanceLiveDataClientFactory,
    BinanceLiveExecClientFactory,
)
from nautilus_trader.config import InstrumentProviderConfig, LiveExecEngineConfig, LoggingConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode
from nautilus_trader.model.data import BarType, OrderBookDelta, QuoteTick, TradeTick
from nautilus_trader.model.enums import BookType, LiquiditySide, OrderSide, TimeInForce
from nautilus_trader.model.events import OrderAccepted, OrderCanceled, OrderExpired, OrderFilled, OrderRejected
from nautilus_trader.model.identifiers import InstrumentId
from nautilus_trader.trading.strategy import Strategy
from support.exchange import demo
from support.loopback import only_loopback, require_loopback
from support.spot import BASE, QUANTITY, QUOTE, STEP_SIZE, SYMBOL, TICK_SIZE, Market, limit_order
from support.wait import TIMEOUT_SECONDS, until_async

INSTRUMENT = InstrumentId.from_str(f"{SYMBOL}.BINANCE")
# The demo's bots trade this one.
ACTIVE_INSTRUMENT = InstrumentId.from_str("BTCUSDT.BINANCE")


class Bot(Strategy):
    """Records what it receives. The node's event loop runs while a test waits."""

    def __init__(self, loop):
        super().__init__()
        self.loop = loop
        self.received = []

    def on_start(self):
        self.instrument = self.cache.instrument(INSTRUMENT)
        self.subscribe_trade_ticks(INSTRUMENT)
        self.subscribe_quote_ticks(INSTRUMENT)
        self.subscribe_order_book_deltas(INSTRUMENT, BookType.L2_MBP)
        self.subscribe_bars(BarType.from_str(f"{INSTRUMENT}-1-MINUTE-LAST-EXTERNAL"))

    def on_event(self, event):
        self.received.append(event)

    def on_trade_tick(self, tick):
        self.received.append(tick)

    def on_quote_tick(self, tick):
        self.received.append(tick)

    def on_order_book_deltas(self, deltas):
        self.received.extend(deltas.deltas)

    def until(self, condition, what):
        return self.loop.run_until_complete(until_async(condition, what))

    def first(self, kind, matches):
        return self.until(lambda: [it for it in self.received if isinstance(it, kind) and matches(it)], str(kind))[0]

    def event_of(self, order, kind):
        return self.first(kind, lambda event: event.client_order_id == order.client_order_id)

    def place(self, order_type, side, quantity, *prices, **options):
        create = getattr(self.order_factory, order_type)
        prices = [self.instrument.make_price(price) for price in prices]
        order = create(INSTRUMENT, side, self.instrument.make_qty(quantity), *prices, **options)
        self.submit_order(order)
        return order

    def balances(self):
        by_asset = {currency.code: it for currency, it in self.cache.accounts()[0].balances().items()}
        return [(by_asset[asset].free.as_decimal(), by_asset[asset].locked.as_decimal()) for asset in (BASE, QUOTE)]


@pytest.fixture(scope="module")
def env(binary, tmp_path_factory):
    with demo(binary, tmp_path_factory.mktemp("demo")) as exchange, only_loopback():
        yield exchange.env


@pytest.fixture(scope="module")
def market(env):
    market = Market(env)
    # The node reconciles these orders and trades when it starts.
    market.add_history()
    return market


@pytest.fixture(scope="module")
def bot(env, market):
    with asyncio.Runner() as runner:
        loop = runner.get_loop()
        node = TradingNode(node_config(env), loop)
        # The node has taken over these signals, but they must still stop pytest.
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.remove_signal_handler(number)
            signal.signal(number, signal.default_int_handler)
        bot = Bot(loop)
        node.trader.add_strategy(bot)
        node.add_data_client_factory(BINANCE, BinanceLiveDataClientFactory)
        node.add_exec_client_factory(BINANCE, BinanceLiveExecClientFactory)
        node.build()
        running = loop.create_task(node.run_async())
        try:
            bot.until(lambda: bot.is_running, "the node to connect, reconcile and start the strategy")
            wait_for_subscriptions(bot)
            yield bot
        finally:
            loop.run_until_complete(node.stop_async())
            running.cancel()


@pytest.fixture
def price(bot, market):
    """The price at which this test trades. The book is empty when the test starts."""
    yield market.new_price()
    market.cancel_open_orders()
    bot.until(lambda: not bot.cache.orders_open() and not bot.cache.orders_inflight(), "all orders to be closed")


@pytest.fixture
def sell(bot, price):
    """A resting order of the bot."""
    order = bot.place("limit", OrderSide.SELL, 3 * QUANTITY, price)
    bot.event_of(order, OrderAccepted)
    return order


@pytest.fixture
def trade_id(market, sell, price):
    """Account B has bought a part of `sell`."""
    buy = market.account_b.call("POST", "/api/v3/order", **limit_order("BUY", QUANTITY, price))
    assert buy["status"] == "FILLED"
    return str(buy["fills"][0]["tradeId"])


def node_config(env):
    websocket_url = require_loopback(env["BASE_WS"])
    client = {
        "api_key": env["KEY_A"],
        "api_secret": env["SECRET_A"],
        "account_type": BinanceAccountType.SPOT,
        "base_url_http": require_loopback(env["BASE_HTTP"]),
        "instrument_provider": InstrumentProviderConfig(load_all=True),
    }
    return TradingNodeConfig(
        logging=LoggingConfig(log_level="WARNING", log_colors=False),
        exec_engine=LiveExecEngineConfig(reconciliation=True, reconciliation_lookback_mins=10),
        data_clients={BINANCE: BinanceDataClientConfig(**client, base_url_ws=websocket_url)},
        exec_clients={BINANCE: BinanceExecClientConfig(**client, base_url_ws=f"{websocket_url}/ws-api/v3")},
        timeout_connection=TIMEOUT_SECONDS,
        timeout_reconciliation=TIMEOUT_SECONDS,
        timeout_portfolio=TIMEOUT_SECONDS,
        timeout_post_stop=0,
    )


def wait_for_subscriptions(bot):
    """Nautilus does not report them. They are in effect once a later one on the same connection delivers data."""
    bot.first(OrderBookDelta, lambda delta: delta.is_clear)
    bot.subscribe_quote_ticks(ACTIVE_INSTRUMENT)
    bot.first(QuoteTick, lambda quote: quote.instrument_id == ACTIVE_INSTRUMENT)


def open_orders(market):
    return market.account_a.call("GET", "/api/v3/openOrders", symbol=SYMBOL)


def balances(market):
    rows = {row["asset"]: row for row in market.account_a.call("GET", "/api/v3/account")["balances"]}
    return [(Decimal(rows[asset]["free"]), Decimal(rows[asset]["locked"])) for asset in (BASE, QUOTE)]


def test_the_node_loads_the_instrument_and_the_balances(bot, market):
    assert bot.instrument.price_increment.as_decimal() == TICK_SIZE
    assert bot.instrument.size_increment.as_decimal() == STEP_SIZE
    assert bot.balances() == balances(market)


def test_a_limit_order_is_accepted(bot, market, sell):
    [order] = open_orders(market)
    assert str(order["orderId"]) == str(bot.event_of(sell, OrderAccepted).venue_order_id)
    assert order["clientOrderId"] == str(sell.client_order_id)


def test_a_quote_shows_a_resting_order(bot, sell, price):
    quote = bot.first(QuoteTick, lambda it: it.ask_price.as_decimal() == price)
    assert quote.ask_size.as_decimal() == 3 * QUANTITY


def test_a_book_delta_shows_a_resting_order(bot, sell, price):
    delta = bot.first(OrderBookDelta, lambda it: it.order and it.order.price.as_decimal() == price)
    assert delta.order.size.as_decimal() == 3 * QUANTITY


def test_a_resting_order_fills_as_maker(bot, market, sell, trade_id, price):
    fill = bot.event_of(sell, OrderFilled)
    assert (fill.last_qty.as_decimal(), fill.last_px.as_decimal()) == (QUANTITY, price)
    assert (str(fill.trade_id), fill.liquidity_side) == (trade_id, LiquiditySide.MAKER)
    trade = market.account_a.call("GET", "/api/v3/myTrades", symbol=SYMBOL)[-1]
    assert (fill.commission.as_decimal(), fill.commission.currency.code) == (Decimal(trade["commission"]), QUOTE)


def test_a_trade_tick_shows_a_trade(bot, trade_id, price):
    assert bot.first(TradeTick, lambda it: str(it.trade_id) == trade_id).price.as_decimal() == price


def test_the_cached_balances_follow_a_fill(bot, market, trade_id):
    expected = balances(market)
    bot.until(lambda: bot.balances() == expected, f"the balances {expected}")


def test_a_partially_filled_order_can_be_canceled(bot, market, sell, trade_id):
    bot.event_of(sell, OrderFilled)
    bot.cancel_order(sell)
    bot.event_of(sell, OrderCanceled)
    assert open_orders(market) == []


def test_a_market_order_fills_as_taker(bot, market, price):
    market.account_b.call("POST", "/api/v3/order", **limit_order("SELL", QUANTITY, price))
    # Nautilus checks the notional of a market order with the last quote.
    bot.first(QuoteTick, lambda it: it.ask_price.as_decimal() == price)
    fill = bot.event_of(bot.place("market", OrderSide.BUY, QUANTITY), OrderFilled)
    assert (fill.last_px.as_decimal(), fill.liquidity_side) == (price, LiquiditySide.TAKER)


def test_a_post_only_order_that_would_take_is_rejected(bot, market, price):
    market.account_b.call("POST", "/api/v3/order", **limit_order("SELL", QUANTITY, price))
    order = bot.place("limit", OrderSide.BUY, QUANTITY, price, post_only=True)
    assert "would immediately match" in bot.event_of(order, OrderRejected).reason


def test_an_ioc_order_that_cannot_fill_expires(bot, price):
    order = bot.place("limit", OrderSide.BUY, QUANTITY, price, time_in_force=TimeInForce.IOC)
    assert bot.event_of(order, (OrderExpired, OrderCanceled))


def test_a_stop_limit_order_is_accepted_and_canceled(bot, market, price):
    limit_price, stop_price = price - 6, price - 5
    order = bot.place("stop_limit", OrderSide.SELL, QUANTITY, limit_price, stop_price)
    bot.event_of(order, OrderAccepted)
    assert [(it["type"], Decimal(it["stopPrice"])) for it in open_orders(market)] == [("STOP_LOSS_LIMIT", stop_price)]
    bot.cancel_order(order)
    bot.event_of(order, OrderCanceled)


def test_cancel_all_orders_leaves_none_on_the_exchange_or_in_the_cache(bot, market, price):
    orders = [bot.place("limit", OrderSide.SELL, QUANTITY, price + ticks * TICK_SIZE) for ticks in range(2)]
    for order in orders:
        bot.event_of(order, OrderAccepted)
    bot.cancel_all_orders(INSTRUMENT)
    for order in orders:
        bot.event_of(order, OrderCanceled)
    assert open_orders(market) == []
    assert bot.cache.orders_open() + bot.cache.orders_inflight() == []
