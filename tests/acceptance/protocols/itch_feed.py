"""Reads the ITCH feed with third-party code.

nasdaq-protocols loads the snapshots over SoupBinTCP, itchfeed parses the messages, and meatpy builds the book and
checks the priority of each execution.
"""

import asyncio
import datetime
from contextlib import contextmanager
from decimal import Decimal
from typing import NamedTuple

from connections import host_and_port
from itch.parser import MessageParser
from meatpy.itch50 import ITCH50MarketProcessor
from meatpy.itch50.itch50_market_message import ITCH50MarketMessage
from nasdaq_protocols import soup
from support.quiet_market import QuietMarket, levels
from support.spot import SYMBOL
from support.wait import TIMEOUT_SECONDS, until

STOCK = SYMBOL.ljust(8).encode()
MARKER_SYMBOL = "BTCUSDT"

parse = MessageParser().get_message_type


class Snapshot(NamedTuple):
    session: str
    messages: list[bytes]
    next_number: int


class Book(NamedTuple):
    """Each side maps a price to its queue of (order reference, quantity)."""

    bids: dict
    asks: dict


def of_type(message_type, messages):
    return [message for message in messages if message.message_type == message_type]


def load_snapshot(env, session=""):
    async def load():
        messages, complete = [], asyncio.Event()

        async def on_packet(packet):
            if isinstance(packet, soup.SequencedData):
                messages.append(bytes(packet.data))
                if packet.data[:1] == b"G":
                    complete.set()

        client = await soup.connect_async(host_and_port(env["ITCH_SNAPSHOT"]), "", "", session, on_msg_coro=on_packet)
        await complete.wait()
        await client.close()
        end_of_snapshot = messages.pop()
        assert len(end_of_snapshot) == 21
        return Snapshot(client.session_id.session, messages, int(end_of_snapshot[1:]))

    return asyncio.run(asyncio.wait_for(load(), TIMEOUT_SECONDS))


class Feed:
    """Follows the quiet symbol from a first snapshot on, in which it must have an order."""

    def __init__(self, env, receiver):
        self.env = env
        self.receiver = receiver
        self.market = QuietMarket(env)
        self.first_snapshot = self._wait_for_snapshot(
            lambda messages: any(order.stock == STOCK for order in of_type(b"A", map(parse, messages))),
            "a snapshot with the order",
        )
        directory = of_type(b"R", map(parse, self.first_snapshot.messages))
        self.directory_entry = next(entry for entry in directory if entry.stock == STOCK)

    def quantity(self, shares):
        return Decimal(shares) / self.directory_entry.round_lot_size

    def price(self, number):
        return Decimal(number) / 10**self.directory_entry.etp_leverage_factor

    def of_symbol(self, messages):
        return [
            message for message in map(parse, messages) if message.stock_locate == self.directory_entry.stock_locate
        ]

    def since(self, first):
        return self.receiver.between(first, self.receiver.next_number)

    def build_book(self, messages):
        processor = ITCH50MarketProcessor(STOCK, datetime.datetime(2026, 1, 1))
        for message in messages:
            processor.process_message(ITCH50MarketMessage.from_bytes(message))
        processor.processing_done()
        book = processor.current_lob
        return Book(self._queues(book.bid_levels), self._queues(book.ask_levels)) if book else Book({}, {})

    def verified_book(self, receiver=None):
        """The current book. REST, a new snapshot, and the first snapshot with all later messages must agree on it."""
        depth = self.market.depth()

        def has_the_depth(messages):
            totals = [
                {price: sum(quantity for _, quantity in queue) for price, queue in side.items()}
                for side in self.build_book(messages)
            ]
            return totals == [levels(depth["bids"]), levels(depth["asks"])]

        snapshot = self._wait_for_snapshot(has_the_depth, f"a snapshot with the depth {depth}")
        updates = (receiver or self.receiver).between(self.first_snapshot.next_number, snapshot.next_number)
        book = self.build_book(self.first_snapshot.messages + updates)
        assert book == self.build_book(snapshot.messages)
        return book

    @contextmanager
    def capture(self):
        """Yields a list, and afterwards fills it with all messages that the block has caused for the symbol."""
        first = self.catch_up()
        self.verified_book()
        messages = []
        yield messages
        messages += self.of_symbol(self.receiver.between(first, self.catch_up()))
        self.verified_book()

    def catch_up(self):
        """Waits for the messages of all earlier commands, and returns the next message number.

        The feed keeps the order of the log, so a new order on another symbol marks the end of those messages.
        """
        first = self.receiver.next_number
        order_id = self.market.buy(Decimal("0.001"), Decimal(30_000), symbol=MARKER_SYMBOL)["orderId"]
        until(
            lambda: any(
                order.order_reference_number == order_id for order in of_type(b"A", map(parse, self.since(first)))
            ),
            "the marker order in the feed",
        )
        return self.receiver.next_number

    def _wait_for_snapshot(self, condition, what):
        def matching_snapshot():
            snapshot = load_snapshot(self.env)
            return snapshot if condition(snapshot.messages) else None

        return until(matching_snapshot, what)

    def _queues(self, side):
        return {
            self.price(level.price): [(order.order_id, self.quantity(order.volume)) for order in level.queue]
            for level in side
        }
