"""The export and the reader on recordings that are not raw messages."""

import csv
import json
import sys
from decimal import Decimal

import pytest
from support.commands import client_environment, run
from support.paths import ROOT

START = 1_709_251_200_000
READER = """
import json
from outcry import feed
found = feed.updates("file:ABCUSDT", levels=5, trades=True)
rows = [[update.bids, [trade[:3] for trade in update.trades]] for update in found]
json.dump(rows, open("read.json", "w"), default=float)
"""


def export(binary, folder, *arguments):
    run(binary, "feed", "replay", *arguments, "--out=books.csv", "--trades=trades.csv", cwd=folder)
    return [list(csv.DictReader((folder / name).read_text().splitlines())) for name in ("books.csv", "trades.csv")]


@pytest.fixture(params=[1, 3])
def levels(request, tmp_path):
    """Writes a book each 400 ms, in which each bid has the row's number as its size, and trades between them."""
    numbers = range(1, request.param + 1)
    books = ["timestamp" + "".join(f",BidPrice{n},BidSize{n},AskPrice{n},AskSize{n}" for n in numbers)]
    books += [
        f"{START + 400 * row}" + "".join(f",{100 - n},{row},{100 + n},10" for n in numbers) for row in range(1, 11)
    ]
    trades = ["time,price,qty,side"] + [f"{START + 400 * row + 1},101,{row},buy" for row in range(1, 10)]
    (tmp_path / "in").mkdir()
    for name, lines in [("book", books), ("trades", trades)]:
        (tmp_path / f"in/ABCUSDT_{name}.csv").write_text("\n".join([*lines, ""]))
    return request.param


def test_a_table_is_exported_without_generated_levels_also_when_converted(binary, tmp_path, levels):
    books, trades = export(binary, tmp_path, "in", "--levels=4")
    assert [Decimal(row["bids_5"]) for row in books] == [levels * row for row in range(1, 11)]
    assert {(Decimal(row["bid"]), Decimal(row["ask"])) for row in books} == {(99, 101)}
    assert (Decimal(books[0][f"ask_price_{levels}"]), books[0][f"ask_price_{levels + 1}"]) == (100 + levels, "")
    assert [(row["side"], Decimal(row["quantity"])) for row in trades] == [("BUY", row) for row in range(1, 10)]
    run(binary, "market", "convert", "in", "--out=day.market", cwd=tmp_path)
    assert export(binary, tmp_path, "day.market", "--levels=4") == [books, trades]


@pytest.mark.usefixtures("levels")
def test_a_sample_has_nothing_from_after_its_time(binary, tmp_path):
    books, _ = export(binary, tmp_path, "in", "--every=1s")
    assert [Decimal(row["bid_quantity"]) for row in books] == [2, 5, 7, 10]
    assert [Decimal(row["ofi"]) for row in books[1:]] == [3, 2, 3]


def test_the_reader_moves_the_clock_and_gets_levels_and_trades(binary, tmp_path, levels):
    env = client_environment() | {"PYTHONPATH": str(ROOT / "packages/python/src")}
    run(binary, "backtest", "in", "--lockstep", "--share=.", "--", sys.executable, "-c", READER, cwd=tmp_path, env=env)
    assert json.loads((tmp_path / "read.json").read_text()) == [
        [[[99 - level, row] for level in range(levels)], [[101, row - 1, "BUY"]] if row > 1 else []]
        for row in range(1, 11)
    ]


def test_raw_messages_and_their_conversion_have_the_same_samples_and_trades(binary, tmp_path):
    run(binary, "feed", "record", "--symbol=generated-b:BTCUSDT", "--seconds=20", "--out=raw.gz", cwd=tmp_path)
    run(binary, "market", "convert", "raw.gz", "--out=day.market", cwd=tmp_path)
    raw, converted = (export(binary, tmp_path, name, "--every=1s", "--levels=3") for name in ("raw.gz", "day.market"))
    only_in_raw = {"event_time": "", "trade_id": ""}
    for one, other in zip(raw, converted, strict=True):
        assert len(one) > 10
        assert [row | only_in_raw for row in one] == [row | only_in_raw for row in other]
