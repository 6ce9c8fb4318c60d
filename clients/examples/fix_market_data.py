"""Keeps a book from FIX market data, with Binance's own client (pip install binance-fix-connector).

set -a; . outcry-data/demo.env; set +a
python3 fix_market_data.py [SYMBOL]
"""

import logging
import os
import queue
import sys
from decimal import Decimal
from pathlib import Path

from binance_fix_connector.fix_connector import create_market_data_session
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from simplefix import FixMessage

for variable in ["FIX_MD", "CA_FILE", "KEY_ED", "PEM_ED", "SYMBOL"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

TIMEOUT_SECONDS = 30
UPDATES = 3
BID, OFFER, DELETE = "0", "1", "2"

Book = dict[str, dict[Decimal, Decimal]]


def entries(message: FixMessage, first_tag: int) -> list[dict[int, str]]:
    """Splits a repeating group, each of whose entries begins with this tag."""
    found: list[dict[int, str]] = []
    for tag, value in message:
        if tag == first_tag:
            found.append({})
        if found:
            found[-1][tag] = value.decode()
    return found


def apply(book: Book, message: FixMessage) -> None:
    """Applies a snapshot (W) or an update (X)."""
    message_type = message.get(35).decode()
    if message_type not in ("W", "X"):
        raise SystemExit(f"unexpected message: {message}")
    for entry in entries(message, 269 if message_type == "W" else 279):
        levels, price = book[entry[269]], Decimal(entry[270])
        if entry.get(279) == DELETE:
            levels.pop(price, None)
        else:
            levels[price] = Decimal(entry[271])


def main() -> None:
    logging.disable(logging.INFO)
    os.environ["SSL_CERT_FILE"] = os.environ["CA_FILE"]
    # The demo's own bots trade this symbol.
    symbol = sys.argv[1] if len(sys.argv) > 1 else os.environ.get("BUSY_SYMBOL") or os.environ["SYMBOL"]
    session = create_market_data_session(
        api_key=os.environ["KEY_ED"],
        private_key=load_pem_private_key(Path(os.environ["PEM_ED"]).read_bytes(), None),
        # Without this, the client connects to Binance.
        endpoint=f"tcp+tls://{os.environ['FIX_MD']}",
        recv_window=10_000,
    )
    try:
        if (logon := session.queue_msg_received.get(timeout=TIMEOUT_SECONDS)).get(35) != b"A":
            raise SystemExit(f"the Logon was rejected: {logon}")
        request = session.create_fix_message_with_basic_header("V")
        # Subscribe (263=1) to 1,000 levels of bids and offers of one symbol.
        fields = [(262, "book"), (263, 1), (264, 1000), (266, "Y"), (146, 1), (55, symbol)]
        for tag, value in [*fields, (267, 2), (269, BID), (269, OFFER)]:
            request.append_pair(tag, value)
        session.send_message(request)
        book: Book = {BID: {}, OFFER: {}}
        for _ in range(1 + UPDATES):
            apply(book, session.queue_msg_received.get(timeout=TIMEOUT_SECONDS))
            print(f"{symbol}: best bid {max(book[BID], default=None)}, best offer {min(book[OFFER], default=None)}")
        session.logout()
    finally:
        session.disconnect()


if __name__ == "__main__":
    try:
        main()
    except (OSError, queue.Empty) as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['FIX_MD']}: {error!r}. Is it running?") from None
