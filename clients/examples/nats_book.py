"""Builds an order book from the fan-out to NATS, and compares it with the REST API.

It needs the package nats-py, and the variables NATS_URL and BASE_HTTP.
"""

import asyncio
import json
import os
from urllib.request import urlopen

import nats
from nats.js.api import ConsumerConfig, DeliverPolicy

for variable in ["BASE_HTTP", "NATS_URL"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: docs/reference/fanout.md shows how to run this")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
EQUAL_BOOKS = 2
Side = dict[str, str]


def rest_book() -> tuple[int, Side, Side]:
    book = json.load(urlopen(f"{os.environ['BASE_HTTP']}/api/v3/depth?symbol={SYMBOL}&limit=5000"))
    return book["lastUpdateId"], dict(book["bids"]), dict(book["asks"])


def change(side: Side, levels: list[list[str]]) -> None:
    for price, quantity in levels:
        side[price] = quantity
        if float(quantity) == 0:
            del side[price]


async def main() -> None:
    connection = await nats.connect(os.environ["NATS_URL"])
    subject = f"outcry.streams.{SYMBOL.lower()}.depth@100ms"
    config = ConsumerConfig(deliver_policy=DeliverPolicy.ALL)
    messages = await connection.jetstream().subscribe(subject, ordered_consumer=True, config=config)
    bids: Side = {}
    asks: Side = {}
    expected = rest_book()
    equal = 0
    while equal < EQUAL_BOOKS:
        diff = json.loads((await messages.next_msg(timeout=30)).data)
        change(bids, diff["b"])
        change(asks, diff["a"])
        if diff["u"] >= expected[0]:
            if diff["u"] == expected[0]:
                assert (bids, asks) == expected[1:], "the books differ"
                equal += 1
            # A book that was asked for between two messages has no equal: ask at another moment each time.
            await asyncio.sleep(diff["u"] % 100 / 1000)
            expected = rest_book()
    print(f"{equal} equal books, the last one at update {diff['u']}")
    await connection.close()


try:
    asyncio.run(main())
except (OSError, nats.errors.Error) as error:
    raise SystemExit(f"cannot use the exchange or NATS: {error!r}. Are both running?") from None
