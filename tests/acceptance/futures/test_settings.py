"""The description of the contract, and the settings and wallets of an account."""

import json

from checks import assert_fields, levels, usdt
from contract import SYMBOL
from support.rest import Rest


def test_exchange_info_describes_the_contract(trader):
    [description] = [row for row in trader.call("exchange_info")["symbols"] if row["symbol"] == SYMBOL]
    assert_fields(description, contractType="PERPETUAL", status="TRADING", quoteAsset="USDT", marginAsset="USDT")
    assert_fields(description, pricePrecision=2, quantityPrecision=3, liquidationFee="0.0125", marketTakeBound="0.05")
    filters = {row["filterType"]: row for row in description["filters"]}
    assert_fields(filters["PRICE_FILTER"], tickSize="0.01")
    assert_fields(filters["LOT_SIZE"], stepSize="0.001")
    assert_fields(filters["MIN_NOTIONAL"], notional="5")
    assert_fields(filters["PERCENT_PRICE"], multiplierUp="1.05", multiplierDown="0.95")


def test_brackets_are_numbers_and_commission_rates_are_strings(trader):
    first, second, *_ = trader.call("brackets")[0]["brackets"]
    assert_fields(first, bracket=1, notionalFloor=0, notionalCap=10000)
    assert_fields(first, initialLeverage=75, maintMarginRatio=0.005, cum=0)
    assert_fields(second, bracket=2, notionalFloor=10000, notionalCap=50000)
    assert_fields(second, initialLeverage=50, maintMarginRatio=0.01, cum=50)
    assert_fields(trader.call("commission_rate"), makerCommissionRate="0.0002", takerCommissionRate="0.0005")


def test_a_new_account_has_cross_margin_one_way_mode_and_20x_leverage(new_trader):
    trader = new_trader(futures=0, spot=1500)
    assert_fields(trader.call("symbol_config")[0], marginType="CROSSED", leverage=20)
    assert_fields(trader.call("position_mode"), dualSidePosition=False)


def test_a_change_of_leverage_returns_the_largest_position(trader):
    assert_fields(trader.call("set_leverage", leverage=10), leverage=10, symbol=SYMBOL, maxNotionalValue="8000000")


def test_a_transfer_moves_money_from_spot_to_futures(new_trader):
    trader = new_trader(futures=0, spot=1500)
    assert trader.transfer("MAIN_UMFUTURE", "1000")["tranId"] > 0
    assert_fields(trader.wallet(), balance="1000", availableBalance="1000", maxWithdrawAmount="1000")
    assert_fields(usdt(trader.account.rest.call("GET", "/api/v3/account")["balances"]), free="500")


def test_spot_shows_no_internal_name_of_a_contract_or_futures_wallet(env, new_trader):
    trader = new_trader(futures=0, spot=1500)
    trader.transfer("MAIN_UMFUTURE", "1000")
    public = Rest(env["BASE_HTTP"])
    for response in [
        public.call("GET", "/api/v3/exchangeInfo"),
        public.call("GET", "/api/v3/ticker/price"),
        trader.account.rest.call("GET", "/api/v3/account"),
    ]:
        assert '.P"' not in json.dumps(response)
        assert '.F"' not in json.dumps(response)


def test_the_contract_and_the_spot_symbol_have_separate_books(env, trader, counterparty):
    counterparty.limit("SELL", "10", "100")
    counterparty.limit("SELL", "5", "103")
    assert levels(trader.call("depth", limit=5)["asks"]) == [(100, 10), (103, 5)]
    assert Rest(env["BASE_HTTP"]).call("GET", "/api/v3/depth", symbol=SYMBOL)["asks"] == []
