"""Dividends and splits change nobody's wealth, however the files name them and however they are joined."""

import json
import subprocess
import tarfile
from datetime import date, timedelta
from decimal import Decimal

import pytest
from stock_tables import DAYS, FUNDS, PLAY_ALL, candles, convert, hold, info, local, ms, refusal, write
from support.lockstep import backtest
from support.paths import ROOT

YAHOO = "Adj Close,Dividends,Stock Splits"
YFINANCE = "Dividends,Stock Splits"
NOTE = "adjusted for dividends and splits"


def around(before, on, after):
    """Something happens on the sixth day."""
    return [(day, *cells) for day, cells in zip(DAYS, [before] * 5 + [on] + [after] * 4, strict=True)]


DIVIDEND = around((50, 0), (48, 2), (48, 0))


@pytest.mark.parametrize(
    "columns, rows",
    [
        (YAHOO, around((50, 48, 0, 0), (48, 48, 2, 0), (48, 48, 0, 0))),
        (YAHOO, around((50, 48, 0, 0), (48, 48, 2, 0), (48, 48, 0, 0))[::-1]),
        (YAHOO, around((50, 50, 0, 0), (48, 48, 2, 0), (48, 48, 0, 0))),
        ("Adj Close", around((50, 48), (48, 48), (48, 48))),
        ("dividend", DIVIDEND),
        ("split", around((50, 1), (40, "5:4"), (40, 1))),
        ("split", around((52.5, 1), (50, 1.05), (50, 1))),
        ("split", around((5, 1), (50, 0.1), (50, 1))),
        ("dividend,split", around((100, 0, 1), (24, 1, 4), (24, 0, 1))),
    ],
)
def test_a_holder_neither_gains_nor_loses_unless_the_prices_are_played_as_traded(binary, tmp_path, columns, rows):
    path = write(tmp_path, rows, columns)
    profit, said = hold(binary, path, "--stocks", *FUNDS)
    assert profit == 0
    assert said.count(NOTE) == 1
    assert "jumps" not in said

    profit, said = hold(binary, path, "--stocks", "--no-adjust", *FUNDS)
    assert profit == 100 * (Decimal(str(max(rows)[1])) - Decimal(str(min(rows)[1])))
    assert NOTE not in said


def test_a_short_seller_owes_the_dividend(binary, tmp_path):
    with backtest(binary, write(tmp_path, DIVIDEND, "dividend"), "--stocks", "--short-sales", "--fee", "0") as test:
        test.run(ms(local(DAYS[1], 550)))
        test.order("ACMEUSD", -10)
        report = test.finish()
    assert (report["fills"], Decimal(report["profit"])) == (1, 0)


@pytest.mark.parametrize(
    "columns, rows",
    [
        (YFINANCE, around((48, 0, 0), (47, 2, 0), (48, 0, 0))),
        (YFINANCE, around((48, 0, 0), (48, 0, 4), (48, 0, 0))),
        ("split", around((48, 1), (48, 4), (48, 1))),
        (YAHOO, around((48, 47, 0, 0), (48, 47, 0, 7), (48, 47, 0, 0))),
        (YAHOO, around((50, 50, 0, 0), (49, 49, 0, 1.03), (50, 50, 0, 0))),
    ],
)
def test_adjusted_prices_stay_as_they_are(binary, tmp_path, columns, rows):
    for flags in [[], ["--adjust"]]:
        profit, said = hold(binary, write(tmp_path, rows, columns), "--stocks", *FUNDS, *flags)
        assert profit == 0
        assert "split" not in said


@pytest.mark.parametrize(
    "columns, rows",
    [
        (YFINANCE, around((100, 0, 0), (24, 1, 4), (24, 0, 0))),
        (YAHOO, around((100, 100, 0, 0), (25, 25, 0, 4), (25, 25, 0, 0))),
    ],
)
def test_adjusted_prices_that_jump_by_their_split_need_a_flag(binary, tmp_path, columns, rows):
    path = write(tmp_path, rows, columns)
    assert f"split of {DAYS[5]}: give --adjust" in refusal(binary, path, "--stocks")
    assert hold(binary, path, "--stocks", "--adjust", *FUNDS)[0] == 0
    assert hold(binary, convert(binary, path, "--adjust"), "--stocks", *FUNDS)[0] == 0


def test_a_dividend_counts_once_if_the_adjusted_close_steps_a_row_late(binary, tmp_path):
    cells = [(50, 48, 0, 0)] * 5 + [(48, 46.08, 2, 0)] + [(48, 48, 0, 0)] * 4
    path = write(tmp_path, [(DAYS[0] + timedelta(weeks=number), *row) for number, row in enumerate(cells)], YAHOO)
    assert hold(binary, path, "--stocks", *FUNDS)[0] == 0


def test_a_split_within_a_month_makes_no_crash(binary, tmp_path):
    path = tmp_path / "ACME.csv"
    rows = ["2020-06-30,400,400,400,400,100", "2020-07-31,400,420,104,110,110", "2020-08-31,110,110,110,110,110"]
    path.write_text("\n".join(["date,open,high,low,close,adjusted close", *rows]))
    with backtest(binary, path, "--stocks") as test:
        assert candles(test, "1M")[date(2020, 7, 1)] == [100, 110, 100, 110]


TWO_DOWNLOADS = {
    "each has its own adjusted close": ("Adj Close", [(50, 50)] * 5, [(50, 45)] * 5),
    "the dividend is on the first day of the newer": ("dividend", [(50, 0)] * 5, [(48, 2)] + [(48, 0)] * 4),
    "both have the dividend": ("dividend", [(50, 0)] * 5 + [(48, 2), (48, 0)], [(50, 0), (48, 2)] + [(48, 0)] * 4),
    "only the older has the day before": ("dividend", [(50, 0)] * 5 + [(48, 2)], [(48, 2)] + [(48, 0)] * 4),
    "adjusted on other dates": (YFINANCE, [(50, 0, 0)] * 8, [(48, 0, 0)] * 4 + [(48, 2, 0)]),
    "one download is cut at a split": ("Adj Close", [(100, 25)] * 5, [(25, 25)] * 5),
    "a split came between them": ("Adj Close", [(100, 100)] * 8, [(25, 25)] * 5),
}


@pytest.mark.parametrize("columns, older, newer", TWO_DOWNLOADS.values(), ids=TWO_DOWNLOADS)
def test_two_downloads_join_without_a_step(binary, tmp_path, columns, older, newer):
    paths = [
        write(tmp_path, [(day, *cells) for day, cells in zip(days, rows, strict=False)], columns, name)
        for name, days, rows in [("ACME_1", DAYS, older), ("ACME_2", DAYS[-len(newer) :], newer)]
    ]
    converted = [convert(binary, path) for path in paths]
    if len(older) + len(newer) > len(DAYS):
        assert "with one command" in refusal(binary, *converted, "--stocks")
        converted = [tmp_path / "both.market"]
        subprocess.run([binary, "market", "convert", *paths, "--out", *converted], check=True)
    for files in [paths, converted]:
        with backtest(binary, *files, "--stocks") as test:
            assert candles(test) == dict.fromkeys(DAYS, [newer[-1][0]] * 4)


APART = {
    "only the newer includes a dividend": (YFINANCE, [(50, 0, 0)] * 5, [(48, 0, 0)] * 4 + [(48, 2, 0)]),
    "only the newer includes a split": (YFINANCE, [(100, 0, 0)] * 5, [(25, 0, 0)] * 4 + [(25, 0, 4)]),
    "neither names the dividend": (YFINANCE, [(50, 0, 0)] * 5, [(48, 0, 0)] * 5),
    "the closes include a later split": ("Adj Close", [(100, 100)] * 5, [(25, 25)] * 5),
    "a rise looks like a reverse split": ("Adj Close", [(50, 50)] * 5, [(65, 45.5)] * 5),
}


@pytest.mark.parametrize("columns, older, newer", APART.values(), ids=APART)
def test_adjusted_downloads_without_a_shared_day_need_a_flag(binary, tmp_path, columns, older, newer):
    rows = [(day, *cells) for day, cells in zip(DAYS, older + newer, strict=True)]
    paths = [write(tmp_path, rows[:5], columns, "ACME_1"), write(tmp_path, rows[5:], columns, "ACME_2")]
    converted = [convert(binary, path) for path in paths]
    for files in [paths, converted]:
        assert "give --no-adjust" in refusal(binary, *files, "--stocks")
        assert hold(binary, *files, "--stocks", "--no-adjust", *FUNDS)[0] == 100 * (newer[0][0] - older[0][0])


@pytest.mark.parametrize("price, is_refused", [(51, False), (25, True)])
def test_hours_without_a_shared_day_join_unless_they_jump_like_a_split(binary, tmp_path, price, is_refused):
    def saved(day, price):
        rows = [(local(day, minute), price, 0, 0) for minute in range(570, 960, 60)]
        return write(tmp_path, rows, YFINANCE, f"ACME_{day}")

    paths = [saved(DAYS[0], 50), saved(DAYS[1], price)]
    for files in [paths, [convert(binary, path) for path in paths]]:
        if is_refused:
            assert "give --no-adjust" in refusal(binary, *files, "--stocks")
        else:
            assert hold(binary, *files, "--stocks", *FUNDS)[0] == 100


@pytest.mark.parametrize("name, step", [("BTCUSDT", 1), ("BTC-USD", 7), ("EURUSD=X", 7), ("GOLD=F", 7)])
def test_downloads_of_anything_but_a_stock_need_no_shared_day(binary, tmp_path, name, step):
    rows = [(DAYS[0] + timedelta(days=step * number), 50, 0, 0) for number in range(16)]
    paths = [write(tmp_path, rows[:8], YFINANCE, f"{name}_1"), write(tmp_path, rows[8:], YFINANCE, f"{name}_2")]
    for files in [paths, [convert(binary, path) for path in paths]]:
        assert hold(binary, *files)[0] == 0


@pytest.mark.parametrize("close, dividend, is_refused", [(51, 0, False), (50, 0, True), (51, 1, True)])
def test_prices_that_move_without_volume_are_those_of_a_currency(binary, tmp_path, close, dividend, is_refused):
    paths = [tmp_path / "EURUSD_1.csv", tmp_path / "EURUSD_2.csv"]
    for path, days in zip(paths, [DAYS[:5], DAYS[5:]], strict=True):
        lines = [f"{day},50,{close},50,{close},0,{dividend if day == DAYS[7] else 0},0" for day in days]
        path.write_text("\n".join([f"Date,Open,High,Low,Close,Volume,{YFINANCE}", *lines]))
    if is_refused:
        assert "give --no-adjust" in refusal(binary, *paths)
    else:
        assert hold(binary, *paths)[0] == 0


def test_an_adjusted_file_is_not_played_with_a_raw_one(binary, tmp_path):
    adjusted = write(tmp_path, [(day, 48, 0, 0) for day in DAYS[:3]], YFINANCE, "ACME_1")
    raw = write(tmp_path, DIVIDEND[3:], "dividend", "ACME_2")
    assert "name only one of them" in refusal(binary, adjusted, raw, "--stocks")


def test_a_converted_file_plays_like_its_original(binary, tmp_path):
    original = write(tmp_path, DIVIDEND[3:], "dividend", "ACME_2")
    older = convert(binary, write(tmp_path, DIVIDEND[:3], "dividend", "ACME_1"))
    converted = convert(binary, original)
    assert hold(binary, converted, "--stocks", *FUNDS) == hold(binary, original, "--stocks", *FUNDS)
    assert hold(binary, converted, "--stocks", "--no-adjust", *FUNDS)[0] == -200
    for newer in [converted, original]:
        assert hold(binary, older, newer, "--stocks", *FUNDS)[0] == 0
    assert hold(binary, older, convert(binary, original, "--no-adjust"), "--stocks", *FUNDS)[0] == -200


def test_a_file_of_an_earlier_release_is_refused_beside_a_split(binary, tmp_path):
    stored = tmp_path / "stored.market"
    with tarfile.open(ROOT / "tests/releases/0.11/files.tar.xz") as archive:
        stored.write_bytes(archive.extractfile("files/candles.market").read())
    rows = [(f"2024-08-09T00:0{minute}:00Z", 50, split) for minute, split in enumerate([7, 1, 1])]
    newer = write(tmp_path, rows, "split", "ETHUSDT")
    assert "convert its originals again" in refusal(binary, stored, newer)
    assert hold(binary, stored, newer, "--no-adjust")[0] == 0
    again = tmp_path / "again.market"
    subprocess.run([binary, "market", "convert", stored, "--out", again], check=True)
    assert "convert its originals again" in refusal(binary, again, newer)


# Version 4 of the compact format, as release 0.11 wrote it: ten days of ACME, which fall from 50 to 48 with a dividend.
VERSION_4 = bytes.fromhex(
    "4f55544352594d4b04000000010000003d0000000000000000000000b4c5c6476cdeb59428b52ffd04588101000466696c650473"
    "706f740441434d450441434d450355534401a08d06e80780e497d0120300008080bc8ac9d213000000689866bb02000000360000"
    "000000000000000000e9e1f00978e29f5f28b52ffd20c16d010024020096d8f88402020eb201000000b602b40becffada60a0096"
    "d801020e008805020e51020025864947864e270400000009000000c0bda38cad3bbf1738df9a86ae0f322728b52ffd2000010000"
)


@pytest.mark.parametrize("flags", [["--stocks"], ["--hours", "America/New_York,09:30-16:00"], []])
def test_a_stock_that_an_earlier_release_has_converted_plays_only_as_traded(binary, tmp_path, flags):
    stored = tmp_path / "stored.market"
    stored.write_bytes(VERSION_4)
    assert "convert its originals again, or add --no-adjust" in refusal(binary, stored, *flags)
    assert hold(binary, stored, *flags, "--no-adjust", *FUNDS)[0] == -200
    assert "convert its originals again" in info(binary, stored, *flags)
    command = [binary, "backtest", stored, *flags, "--no-adjust", "--lockstep", "--seeds", "2", "--", *PLAY_ALL]
    subprocess.run(command, check=True, cwd=tmp_path)


def test_a_converted_split_moves_with_the_zone_of_its_rows(binary, tmp_path):
    rows = [
        (local(day, minute, "Asia/Shanghai").replace(tzinfo=None), price, split if minute == 540 else 1)
        for day, price, split in around((100, 1), (25, 4), (25, 1))
        for minute in range(540, 900, 30)
    ]
    converted = convert(binary, write(tmp_path, rows, "split"))
    with backtest(binary, converted, "--hours", "Asia/Shanghai,09:00-15:00") as test:
        assert candles(test) == dict.fromkeys(DAYS, [25] * 4)


@pytest.mark.parametrize("flags, profit", [([], 0), (["--no-adjust"], -200)])
def test_a_comparison_adjusts_like_a_single_run(binary, tmp_path, flags, profit):
    path = write(tmp_path, DIVIDEND, "dividend")
    options = ["--stocks", *flags, *FUNDS, "--lockstep", "--seeds", "2", "--json", "comparison.json"]
    subprocess.run([binary, "backtest", path, *options, "--", *PLAY_ALL], cwd=tmp_path, check=True)
    run = json.loads((tmp_path / "comparison.json").read_text())["runs"][0]
    assert Decimal(run["total"]["profit"]) == profit
    assert (NOTE in str(run["notes"])) == (profit == 0)
