"""Each option of docs/reference/backtest.md about fees, filters and fills changes the result, in spot and futures."""

import contextlib
import json
import subprocess

import pytest
from candles import HOUR, START, walk, write
from support.lockstep import FUTURES, Rejected, backtest

FEES = 'maker = "0.004"\ntaker = "0.004"\n'
FILES = {
    "instrument.toml": f'[fees.instrument."SYMBOL"]\n{FEES}',
    "account.toml": f"[fees.account.demo-a]\n{FEES}",
    "plain.toml": f"[fees]\n{FEES}",
    "impact.toml": '[[mirror]]\nimpact = "delay"\nimpact_ms = 86400000\n',
    "crossing.toml": '[[mirror]]\ncrossing = "whole"\n',
    "risk.toml": '[[risk]]\nsymbol = "SYMBOL"\norder_notional_max = "200"\n',
}
FILTERS = {
    "tick.json": {"tick": "1"},
    "lot.json": {"step": "1"},
    "value.json": {"value": "200"},
}
OPTIONS = [
    "--fee=0.3%",
    "--funds=USDT=30",
    "--spread=1%",
    "--slippage=1%",
    "--depth=0.01",
    "--set=synthetic.spread=1%",
    "--seed=8",
    "--latency=600s",
    *(f"--config={name}" for name in FILES if name != "plain.toml"),
    "lot.json",
    "value.json",
]


def exchange_info(is_futures, tick="0.01", step="0.00001", value="5"):
    of_spot = {"filterType": "MIN_NOTIONAL", "minNotional": value, "applyToMarket": True, "avgPriceMins": 0}
    filters = [
        {"filterType": "PRICE_FILTER", "minPrice": tick, "maxPrice": "100000", "tickSize": tick},
        {"filterType": "LOT_SIZE", "minQty": step, "maxQty": "100000", "stepSize": step},
        {"filterType": "MIN_NOTIONAL", "notional": value} if is_futures else of_spot,
    ]
    symbol = {"symbol": "ABCUSDT", "status": "TRADING", "baseAsset": "ABC", "quoteAsset": "USDT", "filters": filters}
    symbol |= {"baseAssetPrecision": 8, "quotePrecision": 8, "quoteAssetPrecision": 8}
    symbol |= {"orderTypes": ["LIMIT", "LIMIT_MAKER", "MARKET"], "isSpotTradingAllowed": True}
    if is_futures:
        symbol["contractType"] = "PERPETUAL"
    return json.dumps({"timezone": "UTC", "rateLimits": [], "exchangeFilters": [], "symbols": [symbol]})


def trade(binary, folder, is_futures, *options):
    """Takes liquidity at an open and inside a candle, and rests an order that is larger than a candle's volume."""
    for name, text in FILES.items():
        (folder / name).write_text(text.replace("SYMBOL", "ABCUSDT.P" if is_futures else "ABCUSDT"))
    for name, changed in FILTERS.items():
        (folder / name).write_text(exchange_info(is_futures, **changed))
    file = write(folder / "ABCUSDT_1h.csv", walk(12, 100, 0.02), volumes=[4] * 12)
    options = [
        folder / name if name in FILTERS else name.replace("--config=", f"--config={folder}/") for name in options
    ]
    with backtest(binary, file, *options, *(FUTURES if is_futures else [])) as test:
        for minutes, quantity in [(0, 1.5), (90, 3), (150, 3)]:
            test.run(START + minutes * 60_000)
            with contextlib.suppress(Rejected):
                test.order("ABCUSDT", quantity)
        test.run(START + 3 * HOUR)
        with contextlib.suppress(Rejected):
            test.order("ABCUSDT", 60, type="LIMIT", timeInForce="GTC", price=int(test.price("ABCUSDT")) - 1)
        return test.finish()


@pytest.fixture(scope="module", params=[False, True], ids=["spot", "futures"])
def is_futures(request):
    return request.param


@pytest.fixture(scope="module")
def usual(binary, tmp_path_factory, is_futures):
    return trade(binary, tmp_path_factory.mktemp("usual"), is_futures)


@pytest.mark.parametrize("option", OPTIONS)
def test_an_option_changes_the_profit(binary, tmp_path, is_futures, usual, option):
    assert usual["rejectedOrders"] == 0
    assert trade(binary, tmp_path, is_futures, option)["profit"] != usual["profit"]


def test_a_tick_that_the_prices_contradict_gives_only_a_warning(binary, tmp_path, is_futures, usual):
    report = trade(binary, tmp_path, is_futures, "tick.json")
    assert report["profit"] == usual["profit"]
    assert any("is of another time" in warning for warning in report["warnings"])


def test_plain_fees_are_for_spot_and_a_futures_run_says_so(binary, tmp_path, is_futures, usual):
    report = trade(binary, tmp_path, is_futures, "--config=plain.toml")
    assert (report["fees"] == usual["fees"]) == is_futures
    assert any("[fees] applies to spot alone" in warning for warning in report["warnings"]) == is_futures


def test_a_funding_rate_fees_in_bnb_and_configured_balances_count(binary, tmp_path):
    file = write(tmp_path / "ABCUSDT_1h.csv", walk(12, 100))
    with backtest(binary, file, "--futures", "--funding-rate=1%") as test:
        test.order("ABCUSDT", 1)
        assert float(test.finish()["funding"]) < -0.9
    config = tmp_path / "account.toml"
    config.write_text('[[account]]\nname = "demo-a"\nbalances = { USDT = "700", BNB = "1" }\n')
    with backtest(
        binary, file, write(tmp_path / "BNBUSDT_1h.csv", [[300, 300]] * 12), "--config", config, "--fee-in-bnb"
    ) as test:
        test.order("ABCUSDT", 1)
        report = test.finish()
    assert (float(report["startValue"]), report["fillList"][0]["commissionAsset"]) == (1000, "BNB")


@pytest.mark.parametrize(
    ("option", "expected"),
    [("--set=fees.taker=0.004", "use --fee"), ("--config=wrong.toml", "no instrument ABCUSDT.P")],
)
def test_a_fee_that_cannot_apply_is_rejected(binary, tmp_path, option, expected):
    (tmp_path / "wrong.toml").write_text(f'[fees.instrument."ABCUSDT.P"]\n{FEES}')
    command = [binary, "backtest", write(tmp_path / "ABCUSDT_1h.csv", walk(3)), option, "--", "true"]
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (ended.returncode, expected in ended.stderr) == (2, True), ended.stderr
