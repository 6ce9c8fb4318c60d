"""Writes the made-up binary files in this folder. Needs pandas, pyarrow and databento-dbn."""

import datetime
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import databento_dbn as dbn
import pandas as pd
import pyarrow as pa
from pyarrow import feather, parquet

HERE = Path(__file__).parent
START_NS = 1_704_067_200 * 10**9
NAMES = ["open", "high", "low", "close", "volume"]
ROWS = [[1000.5, 1003, 999.25, 1002, 7.5], [1002, 1002, 990, 991, 1200], [991, 995.75, 991, 995, 0.125]]
TIMES = [START_NS + minute * 60 * 10**9 for minute in range(3)]


def table(times: pa.Array, kind: pa.DataType, convert: Any = float) -> pa.Table:
    columns = [pa.array([convert(str(row[at])) for row in ROWS], kind) for at in range(5)]
    return pa.table([times, *columns], ["date", *NAMES])


def write_tables() -> None:
    utc = pa.array(TIMES, pa.timestamp("ns", "UTC"))
    frame = pd.DataFrame(ROWS, columns=NAMES, index=pd.to_datetime(TIMES))
    indexed = pa.Table.from_pandas(frame).replace_schema_metadata()
    for name, it, compression, group_rows in [
        ("index", indexed, "snappy", 2),
        ("decimal", table(utc, pa.decimal128(18, 8), Decimal), "zstd", 3),
        ("single", table(pa.array([it // 10**6 for it in TIMES]), pa.float32()), "gzip", 3),
        ("text", table(utc.cast(pa.timestamp("ms", "UTC")), pa.string(), str), "lz4", 3),
    ]:
        path = HERE / f"{name}.{compression}.parquet"
        options = {"store_schema": False, "write_statistics": False}
        parquet.write_table(it, path, group_rows, compression=compression, **options)
    plain = table(utc, pa.float64())
    feather.write_feather(plain, HERE / "freqtrade.lz4.feather", "lz4", chunksize=2)
    named = plain.append_column("symbol", pa.array(["BTC/USDT"] * 3).dictionary_encode())
    feather.write_feather(named, HERE / "symbols.zstd.feather", "zstd")


def write_books() -> None:
    sides: dict[str, list[list[list[float]]]] = {"bids": [[[9, 1], [8.5, 2]], []], "asks": [[[10, 3]], [[11, 4]]]}
    lists = pa.table({"time": TIMES[:2], **sides})
    objects = {
        side: [[{"price": price, "size": size} for price, size in book] for book in books]
        for side, books in sides.items()
    }
    options = {"store_schema": False, "write_statistics": False}
    parquet.write_table(lists, HERE / "lists.parquet", **options)
    parquet.write_table(pa.table({"time": TIMES[:2], **objects}), HERE / "objects.parquet", **options)
    feather.write_feather(lists, HERE / "lists.feather", "lz4")


def write_dbn(name: str, schema: dbn.Schema, records: list[Any]) -> None:
    days = {"start_date": datetime.date(2024, 1, 1), "end_date": datetime.date(2024, 1, 2)}
    mapping = SimpleNamespace(raw_symbol="ABH4", intervals=[SimpleNamespace(symbol="7", **days)])
    types = {"stype_in": dbn.SType.RAW_SYMBOL, "stype_out": dbn.SType.INSTRUMENT_ID}
    metadata = dbn.Metadata("TEST", START_NS, schema=schema, mappings=[mapping], **types)
    (HERE / name).write_bytes(metadata.encode() + b"".join(map(bytes, records)))


def write_databento() -> None:
    def common(ms: int) -> dict[str, int]:
        time = START_NS + ms * 10**6
        return {"publisher_id": 1, "instrument_id": 7, "ts_event": time, "ts_recv": time}

    def order(ms: int, action: str, side: str, size: int, number: int, flags: int) -> dbn.MBOMsg:
        what = {"action": dbn.Action(action), "side": dbn.Side(side), "size": size, "flags": flags}
        return dbn.MBOMsg(order_id=number, price=101 * 10**9, **what, **common(ms))

    def quote(ms: int, action: str, side: str) -> dbn.MBP1Msg:
        top = dbn.BidAskPair(bid_px=99_750_000_000, ask_px=100 * 10**9, bid_sz=5, ask_sz=6)
        what = {"action": dbn.Action(action), "side": dbn.Side(side), "size": 1, "depth": 0}
        return dbn.MBP1Msg(price=99_750_000_000, levels=top, **what, **common(ms))

    prices = [[int(it * 10**9) for it in row[:4]] for row in ROWS]
    candles = [dbn.OHLCVMsg(33, 1, 7, time, *it, 7) for time, it in zip(TIMES, prices, strict=True)]
    write_dbn("ohlcv.dbn", dbn.Schema.OHLCV_1M, candles)
    trade = [order(1, "T", "B", 10, 2, 0), order(1, "F", "A", 10, 1, 0), order(1, "C", "A", 2, 1, 128)]
    write_dbn("mbo.dbn", dbn.Schema.MBO, [order(0, "A", "A", 2, 1, 128), *trade])
    write_dbn("mbp-1.dbn", dbn.Schema.MBP_1, [quote(0, "A", "B"), quote(1, "T", "A")])


write_tables()
write_books()
write_databento()
