"""Every output has the signals that the model computes from real recordings."""

import csv
import json
from collections import defaultdict
from decimal import Decimal
from itertools import islice

import pyarrow.parquet
import pytest
from clients import get
from model import DEPTHS, expected_rows, messages
from outcry import feed
from support.commands import run
from support.external import recording
from support.wait import until

SPOT, USDM = "binance-hftbacktest/spot_btcusdt_20240808.gz", "binance-hftbacktest/usdm_btcusdt_20240808.gz"
BITGET = "bitget-cryptofeed/bitget_spot_v1_20220407.gz"
NAMED = ",".join(map(str, DEPTHS))
FIELDS = ["update_id", "bid", "bid_quantity", "ask", "ask_quantity", "microprice"]


def number(value):
    return None if value in ("", None) else Decimal(value)


def row_of(update):
    return (*(getattr(update, it) for it in FIELDS), *update.imbalances.values(), update.ofi)


@pytest.mark.parametrize("extension", ["csv", "parquet"])
@pytest.mark.parametrize(
    "name",
    [SPOT, pytest.param(USDM, marks=pytest.mark.soak), BITGET, "binance-cryptofeed/binance_spot_20210405.all.gz"],
)
def test_a_file_has_a_row_for_each_update(binary, tmp_path, name, extension):
    out, found = tmp_path / f"obi.{extension}", defaultdict(list)
    run(binary, "feed", "replay", recording(name), "--out", out, "--obi-depth", NAMED)
    is_csv = extension == "csv"
    rows = (
        csv.DictReader(out.read_text().splitlines())
        if is_csv
        else pyarrow.parquet.read_table(out).drop_columns(["receive_time", "event_time"]).to_pylist()
    )
    for row in rows:
        found[row["symbol"]].append(tuple(number(row[it]) for it in [*FIELDS, *(f"obi_{it}" for it in DEPTHS), "ofi"]))
    assert found == expected_rows(recording(name))


@pytest.mark.parametrize(
    ("name", "book", "options", "is_shared"),
    [
        (SPOT, "binance:BTCUSDT", [], True),
        pytest.param(USDM, "binance-usdm:BTCUSDT", ["--futures", "--funding-rate=0"], False, marks=pytest.mark.soak),
        (BITGET, "bitget:VVSUSDT", [], False),
    ],
)
def test_python_and_rest_in_a_recorded_market(start, name, book, options, is_shared):
    exchange = start("--market", recording(name), "--lockstep", "--set=server.rate_limits=false", *options)
    venue, symbol = book.split(":")
    found, total = [], 0
    for update in feed.updates(book, depth=DEPTHS, data=exchange.data if is_shared else None):
        if update.state == "synced":
            found.append(row_of(update))
            total += update.ofi or 0
        if len(found) % 20 == 1:
            (it,) = get(exchange, "/feed/v1/obi", symbol=symbol, venue=venue, depth=NAMED)
            values = it["lastUpdateId"], *it["bid"], *it["ask"], it["microprice"], *(it["obi"] for it in it["obi"])
            assert (*map(number, values), number(it["ofiTotal"])) == (*found[-1][:-1], total)
    expected = expected_rows(recording(name))[symbol]
    # The snapshot and the updates that waited for it are one update here.
    first = [it[:-1] for it in expected].index(found[0][:-1])
    assert first < 10
    assert found[1:] == expected[first + 1 :]


def test_python_on_a_live_feed(start, venue):
    recorded = [it for _, it in messages(recording(SPOT))]
    snapshot = next(it for it in recorded if "lastUpdateId" in it)
    # The model takes it as the whole book. With a round number of levels the feed would take it as cut.
    far = {"bids": ["1.00000000", "1.00000000"], "asks": ["1000000.00000000", "1.00000000"]}
    venue.snapshot = snapshot | {side: [*snapshot[side], level] for side, level in far.items()}
    # The mock plays faster than real time, and then stops.
    exchange = start("--set=feed.sources=binance:BTCUSDT", "--set=feed.levels_max=0", "--set=feed.delay_max_ms=60000")
    until(lambda: get(exchange, "/feed/v1/status")["sources"], "the feed")
    readers = [feed.updates("binance:BTCUSDT", depth=DEPTHS, data=it) for it in (exchange.data, None)]
    first = [next(it for it in reader if it.state == "synced") for reader in readers]
    for message in recorded:
        if "@depth" in message.get("stream", ""):
            venue.subscribers[0].send(json.dumps(message))
    expected = expected_rows(recording(SPOT))["BTCUSDT"]
    for snapshot, reader in zip(first, readers, strict=True):
        assert [row_of(it) for it in [snapshot, *islice(reader, len(expected) - 1)]] == expected
