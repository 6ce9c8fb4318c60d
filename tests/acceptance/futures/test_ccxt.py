"""ccxt's unified methods over REST."""

from decimal import Decimal

import ccxt
import pytest
from ccxt_client import PAIR, assert_values, connect
from contract import SYMBOL
from support.rest import now_ms


def open_positions(client):
    return [position for position in client.fetch_positions([PAIR]) if position["contracts"]]


def position(client):
    [only] = open_positions(client)
    return only


def balance(client):
    return client.fetch_balance()["USDT"]


def by_id(trades):
    """ccxt sorts ids as text."""
    return sorted(trades, key=lambda trade: int(trade["id"]))


class TestBinance:
    """`ccxt.binance` trades spot and futures. Each fixture continues from the one before it."""

    @pytest.fixture
    def client(self, env, contract):
        client = connect(ccxt.binance, env, contract.new_account(futures=0, spot=1500), defaultType="swap")
        client.load_markets()
        return client

    def test_one_id_names_a_spot_market_and_a_swap(self, client):
        market = client.market(PAIR)
        assert_values(market, swap=True, linear=True, active=True, settle="USDT", contractSize=1, id=SYMBOL)
        assert_values(market["precision"], price=0.01, amount=0.001)
        assert_values(market["limits"]["cost"], min=5)
        assert sorted(market["type"] for market in client.markets_by_id[SYMBOL]) == ["spot", "swap"]

    def test_leverage_tiers_fees_and_modes_are_reported(self, client):
        tier = client.fetch_market_leverage_tiers(PAIR)[1]
        assert_values(tier, minNotional=10000, maxNotional=50000, maintenanceMarginRate=0.01, maxLeverage=50)
        assert_values(client.fetch_trading_fee(PAIR), maker=0.0002, taker=0.0005)
        assert_values(client.fetch_position_mode(PAIR), hedged=False)
        assert client.fapiPrivateGetMultiAssetsMargin()["multiAssetsMargin"] is False

    @pytest.fixture
    def funded_at_10x(self, client):
        client.transfer("USDT", 1000, "spot", "linear")
        client.set_leverage(10, PAIR)

    def test_a_transfer_moves_money_from_spot_to_futures(self, client, funded_at_10x):
        assert_values(balance(client), total=1000, free=1000, used=0)
        assert_values(client.fetch_balance({"type": "spot"})["USDT"], free=500)

    def test_leverage_changes_and_an_unchanged_margin_mode_is_recognized(self, client, funded_at_10x):
        with pytest.raises(ccxt.MarginModeAlreadySet):
            client.set_margin_mode("cross", PAIR)
        assert_values(client.fetch_leverage(PAIR), longLeverage=10, marginMode="cross")

    @pytest.fixture
    def two_asks(self, counterparty, funded_at_10x):
        counterparty.limit("SELL", "10", "100")
        counterparty.limit("SELL", "5", "103")

    def test_a_market_order_fills_at_two_prices_and_adds_open_interest(self, client, two_asks):
        open_interest = client.fetch_open_interest(PAIR)["openInterestAmount"]
        assert client.fetch_order_book(PAIR)["asks"] == [[100, 10], [103, 5]]
        order = client.create_order(PAIR, "market", "buy", 15)
        assert_values(order, status="closed", filled=15)
        assert_values(client.fetch_order(order["id"], PAIR), average=101, cost=1515)
        trades = by_id(client.fetch_my_trades(PAIR))
        fees = [(trade["price"], trade["fee"]["cost"], trade["fee"]["currency"]) for trade in trades]
        assert fees == [(100, 0.5, "USDT"), (103, 0.2575, "USDT")]
        assert_values(client.fetch_open_interest(PAIR), openInterestAmount=open_interest + 15)

    @pytest.fixture
    def long_15(self, client, contract, two_asks):
        client.create_order(PAIR, "market", "buy", 15)
        contract.set_mark("102")

    def test_position_and_balance_follow_the_mark_price(self, client, long_15):
        long = position(client)
        assert_values(long, side="long", contracts=15, entryPrice=101, markPrice=102, unrealizedPnl=15, notional=1530)
        assert_values(long, initialMargin=153, maintenanceMargin=7.65, liquidationPrice=34.55661642, marginMode="cross")
        assert_values(balance(client), total=1014.2425, used=153, free=861.2425)

    def test_market_data_shows_the_last_trade_best_bid_and_mark_price(self, client, counterparty, long_15):
        assert_values(client.fetch_ticker(PAIR), last=103)
        assert_values(by_id(client.fetch_trades(PAIR))[-1], price=103, amount=5, side="buy")
        assert client.fetch_ohlcv(PAIR, "1m")[-1][4] == 103
        counterparty.limit("BUY", "2", "99")
        assert_values(client.fetch_bids_asks([PAIR])[PAIR], bid=99, bidVolume=2)
        assert client.fetch_mark_ohlcv(PAIR, "1m")[-1][4] == 102

    @pytest.fixture
    def reducing_order(self, client, long_15):
        return client.create_order(PAIR, "limit", "sell", 6, 104, {"postOnly": True, "reduceOnly": True})

    def test_a_post_only_reduce_only_order_realizes_profit_as_maker(self, client, counterparty, reducing_order):
        assert_values(reducing_order, status="open", postOnly=True, reduceOnly=True)
        assert [order["id"] for order in client.fetch_open_orders(PAIR)] == [reducing_order["id"]]
        counterparty.limit("BUY", "6", "104")
        assert_values(client.fetch_order(reducing_order["id"], PAIR), status="closed", average=104)
        assert_values(position(client), contracts=9, entryPrice=101)
        trade = by_id(client.fetch_my_trades(PAIR))[-1]
        assert_values(trade, takerOrMaker="maker")
        assert_values(trade["fee"], cost=0.1248)
        assert Decimal(trade["info"]["realizedPnl"]) == 18

    @pytest.fixture
    def long_9(self, counterparty, reducing_order):
        counterparty.limit("BUY", "6", "104")

    def test_funding_rates_and_payments_are_reported(self, client, contract, long_9):
        requested_ms = now_ms()
        current = client.fetch_funding_rate(PAIR)
        assert_values(current, markPrice=102, indexPrice=102, fundingRate=0)
        assert current["fundingTimestamp"] > requested_ms - 5000
        contract.pay_funding("0.0001")
        assert_values(client.fetch_funding_rate_history(PAIR)[-1], fundingRate=0.0001)
        assert [(row["amount"], row["code"]) for row in client.fetch_funding_history(PAIR)] == [(-0.0918, "USDT")]

    def test_rejections_raise_the_matching_exceptions(self, client, counterparty, long_9):
        counterparty.limit("SELL", "1", "103")
        before = balance(client)
        with pytest.raises(ccxt.InsufficientFunds):
            client.create_order(PAIR, "limit", "buy", 200, 100)
        with pytest.raises(ccxt.OrderNotFillable):
            client.create_order(PAIR, "limit", "buy", 1, 103, {"postOnly": True})
        with pytest.raises(ccxt.InvalidOrder):
            client.create_order(PAIR, "limit", "buy", 1, 99, {"reduceOnly": True})
        with pytest.raises(ccxt.OrderNotFound):
            client.cancel_order("999999999999", PAIR)
        assert balance(client) == before

    def test_after_closing_the_ledger_adds_up_to_the_balance(self, client, contract, counterparty, long_9):
        contract.pay_funding("0.0001")
        counterparty.limit("BUY", "9", "100")
        client.create_order(PAIR, "market", "sell", 9, None, {"reduceOnly": True})
        assert open_positions(client) == []
        assert_values(balance(client), total=1007.5759, used=0)
        ledger = client.fetch_ledger(params={"type": "swap"})
        assert sum(Decimal(row["info"]["income"]) for row in ledger) == Decimal("1007.5759")


class TestBinanceUsdm:
    """`ccxt.binanceusdm` trades only futures."""

    @pytest.fixture
    def client(self, env, contract):
        client = connect(ccxt.binanceusdm, env, contract.new_account(futures=1000))
        client.load_markets()
        return client

    def test_an_isolated_position_is_liquidated_at_the_reported_price(self, client, contract, counterparty):
        client.set_margin_mode("isolated", PAIR)
        counterparty.limit("SELL", "10", "100")
        client.create_order(PAIR, "market", "buy", 10)
        assert_values(position(client), marginMode="isolated", liquidationPrice=95.52763819)
        assert_values(client.add_margin(PAIR, 10.5), status="ok", amount=10.5)
        assert_values(position(client), liquidationPrice=94.47236181)

        contract.set_mark("94.48")
        assert_values(position(client), contracts=10)
        counterparty.limit("BUY", "10", "94.3")
        contract.set_mark("94.47")
        assert open_positions(client) == []
        assert_values(balance(client), total=939.5, free=939.5)
        [liquidation] = client.fetch_my_liquidations(PAIR)
        assert_values(liquidation, contracts=10, price=94.3)

    @pytest.fixture
    def stop(self, client, counterparty):
        counterparty.limit("SELL", "10", "100")
        client.create_order(PAIR, "market", "buy", 10)
        return client.create_order(PAIR, "market", "sell", 10, None, {"stopLossPrice": 97, "reduceOnly": True})

    def test_stop_loss_and_take_profit_become_conditional_orders(self, client, stop):
        assert_values(stop, status="open", triggerPrice=97)
        take_profit = client.create_order(PAIR, "limit", "sell", 10, 104, {"takeProfitPrice": 103, "reduceOnly": True})
        assert len(client.fetch_open_orders(PAIR, params={"trigger": True})) == 2
        assert client.fetch_open_orders(PAIR) == []
        client.cancel_order(take_profit["id"], PAIR, {"trigger": True})
        assert_values(client.fetch_order(take_profit["id"], PAIR, {"trigger": True}), status="canceled")
        with pytest.raises(ccxt.OrderImmediatelyFillable):
            client.create_order(PAIR, "market", "sell", 10, None, {"stopLossPrice": 101})

    def test_a_stop_follows_the_last_price_and_not_the_mark_price(self, client, contract, counterparty, stop):
        contract.set_mark("96")
        assert_values(position(client), contracts=10)

        counterparty.limit("BUY", "1", "97")
        counterparty.limit("BUY", "10", "96.5")
        contract.new_account().limit("SELL", "1", "97")
        triggered = client.fetch_order(stop["id"], PAIR, {"trigger": True})
        assert_values(triggered, status="closed")
        order = client.fetch_order(triggered["info"]["actualOrderId"], PAIR)
        assert_values(order, status="closed", filled=10, average=96.5)
        assert open_positions(client) == []
        assert_values(balance(client), total=964.0175)

    def test_orders_are_edited_and_handled_in_batches(self, client):
        first = client.create_order(PAIR, "limit", "buy", 2, 98)
        assert_values(client.edit_order(first["id"], PAIR, "limit", "buy", 4, 99), id=first["id"], price=99, amount=4)
        bid = {"symbol": PAIR, "type": "limit", "side": "buy", "amount": 1}
        batch = client.create_orders([bid | {"price": 96}, bid | {"price": 97}])
        assert_values(balance(client), used=29.45)
        canceled = client.cancel_orders([order["id"] for order in [*batch, first]], PAIR)
        assert [order["status"] for order in canceled] == ["canceled"] * 3
        assert_values(balance(client), used=0)

    def test_hedge_mode_has_a_position_on_each_side(self, client, counterparty):
        client.set_position_mode(True, PAIR)
        counterparty.limit("SELL", "2", "100")
        client.create_order(PAIR, "market", "buy", 2, None, {"hedged": True})
        counterparty.limit("BUY", "1", "100")
        client.create_order(PAIR, "market", "sell", 1, None, {"hedged": True})
        positions = [(row["side"], row["contracts"], row["hedged"]) for row in client.fetch_positions([PAIR])]
        assert sorted(positions) == [("long", 2, True), ("short", 1, True)]
