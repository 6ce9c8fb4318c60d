"""Tests of the helpers for futures."""

from decimal import Decimal
from pathlib import Path

import ccxt
import pytest

from outcry.testing import Exchange, Refused, Server

PAIR, CONTRACT = "LTC/USDT:USDT", "LTCUSDT.P"


def test_a_spot_test_sees_nothing_of_futures(exchange: Exchange) -> None:
    assert "USDT.F" not in exchange.balances()
    assert exchange.balance("USDT.F") == 0
    with pytest.raises(ValueError, match="ETHUSDT is no futures contract: this exchange has BTCUSDT.P, LTCUSDT.P"):
        exchange.mark("ETHUSDT", 1)


def test_a_position_pays_funding_and_is_liquidated_at_the_new_price(exchange: Exchange) -> None:
    exchange.deposit("USDT.F", 1000)
    given = exchange.set_position("LTCUSDT", -10, 100, leverage=10, margin_type="ISOLATED")
    assert (given["quantity"], given["isolatedWallet"]) == (-10, 100)
    exchange.funding("LTCUSDT", "-0.001")
    assert exchange.balance("USDT.F") == 999
    assert exchange.mark("LTCUSDT", 105) == exchange.mark(CONTRACT) == 105
    assert (exchange.position("LTCUSDT") or {})["unrealized"] == -50
    exchange.mark("LTCUSDT", "109.5")
    assert exchange.position("LTCUSDT") is None
    assert [Decimal(it["price"]) for it in exchange.fills(CONTRACT)] == [Decimal("109.51")]
    assert exchange.balance("USDT.F") == 900


def test_ccxt_trades_and_raises_the_errors_of_futures(exchange: Exchange) -> None:
    exchange.deposit("USDT.F", 100)
    client = exchange.ccxt(futures=True, enableRateLimit=False)
    exchange.set_price(CONTRACT, 100)
    with pytest.raises(ccxt.InsufficientFunds):
        client.create_order(PAIR, "market", "buy", 100)
    assert exchange.fill(client.create_order(PAIR, "limit", "buy", 2, 99), 1)["executedQty"].startswith("1")
    client.cancel_all_orders(PAIR)
    stop = client.create_order(PAIR, "market", "sell", 1, None, {"stopLossPrice": 90})
    assert all("did not fall to 90" in it for it in [exchange.explain(stop), exchange.report()])
    exchange.set_price(CONTRACT, 80)
    assert [Decimal(it["price"]) for it in exchange.fills(CONTRACT)] == [99, Decimal("79.99")]
    assert exchange.price(CONTRACT) == Decimal("79.99")


def test_a_revert_restores_positions_and_the_next_test_gets_the_old_mark() -> None:
    with Server(shared=True) as server:
        with server.exchange({"USDT.F": 100}) as exchange:
            before = exchange.set_position("LTCUSDT", 10)
            exchange.order(CONTRACT, "SELL", 104, 1)
            exchange.checkpoint()
            exchange.mark("LTCUSDT", 50, liquidity=0)
            assert (exchange.position("LTCUSDT"), exchange.balance("USDT.F")) == (None, 0)
            exchange.revert()
            assert (exchange.position("LTCUSDT"), exchange.balance("USDT.F")) == (before, 100)
            assert len(exchange.open_orders(CONTRACT)) == len(exchange.open_orders()) == 1
            exchange.mark("LTCUSDT", 101)
            with pytest.raises(Refused, match="leverage: from 1 to 75"):
                exchange.set_position("LTCUSDT", 1, leverage=76)
        with server.exchange() as exchange:
            assert exchange.mark("LTCUSDT") == 100


def test_the_order_of_a_hit_is_filled(exchange: Exchange) -> None:
    exchange.deposit("USDT.F", 100)
    with exchange.fault("order.place", fail="timeout", executed=True) as fault, pytest.raises(Refused):
        exchange.order(CONTRACT, "BUY", 99, 1)
    assert exchange.fill(fault.hits()[0])["status"] == "FILLED"


def test_a_recording_plays_as_a_contract_with_its_mark_prices(tmp_path: Path) -> None:
    market, marks = tmp_path / "BTCUSDT-1m.csv", tmp_path / "BTCUSDT-marks.csv"
    for path, price in [(market, 60_000), (marks, 59_000)]:
        rows = [f"2024-08-05T00:0{it}:00Z,{price},{price},{price},{price},100" for it in range(5)]
        path.write_text("\n".join(["time,open,high,low,close,volume", *rows]))
    with Server(market=market, futures=True, mark=marks, funding_rate="0") as server, server.exchange() as exchange:
        exchange.clock.run("2m")
        assert (exchange.mark("BTCUSDT"), exchange.balance("USDT.F")) == (59_000, 10_000)
