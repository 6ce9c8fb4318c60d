"""Turns a public file into the part of it that the tests read."""

import lzma
import struct
import subprocess
from collections.abc import Callable

from support.packages import python_packages

BITSTAMP_LINES = 30_002
CME_RECORDS = 37_468
# A record of Databento's schema `mbo`, without the fields that are not needed.
MBO_RECORD = struct.Struct("<8xQQqIBxccQ4xI")
DECOMPRESS = "import sys, zstandard; zstandard.ZstdDecompressor().copy_stream(sys.stdin.buffer, sys.stdout.buffer)"


def without_exchange_info(content: bytes) -> bytes:
    return b"".join(line for line in content.splitlines(keepends=True) if b"exchangeInfo ->" not in line)


def only_exchange_info(content: bytes) -> bytes:
    return next(line for line in content.splitlines() if b"exchangeInfo ->" in line).split(b": ", 1)[1]


def only_dash(content: bytes) -> bytes:
    lines = content.splitlines(keepends=True)
    return b"".join(line for line in lines if b"DASHUSDT" in line or line.startswith(b"wss:"))


def bitstamp_start(content: bytes) -> bytes:
    return b"".join(lzma.decompress(content).splitlines(keepends=True)[:BITSTAMP_LINES])


def cme_start(content: bytes) -> bytes:
    python = python_packages("zstandard>=0.23,<1") / "python"
    content = subprocess.check_output([python, "-c", DECOMPRESS], input=content)
    # The records follow a header of 8 bytes, which ends with the length of the metadata.
    records = content[8 + int.from_bytes(content[4:8], "little") :][: CME_RECORDS * MBO_RECORD.size]
    lines = ["ts_recv,ts_event,sequence,action,side,price_1e9,size,order_id,flags\n"]
    for event, order, price, size, flags, action, side, received, sequence in MBO_RECORD.iter_unpack(records):
        cells = [received, event, sequence, action.decode(), side.decode(), price, size, order, flags]
        lines.append(",".join(map(str, cells)) + "\n")
    return "".join(lines).encode()


PREPARATIONS: dict[str, Callable[[bytes], bytes]] = {
    step.__name__: step for step in [without_exchange_info, only_exchange_info, only_dash, bitstamp_start, cme_start]
}
