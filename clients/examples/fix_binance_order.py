"""Places and cancels an order over Binance FIX, with Binance's own client (pip install binance-fix-connector).

set -a; . outcry-data/demo.env; set +a
python3 fix_binance_order.py
"""

import logging
import os
import queue
import time
from decimal import Decimal
from pathlib import Path

from binance_fix_connector.fix_connector import BinanceFixConnector, create_order_entry_session
from cryptography.hazmat.primitives.serialization import load_pem_private_key
from simplefix import FixMessage

for variable in ["FIX_OE", "CA_FILE", "KEY_ED", "PEM_ED", "SYMBOL", "REF_PRICE"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

TIMEOUT_SECONDS = 30


def receive(session: BinanceFixConnector, expected_type: str) -> FixMessage:
    """Returns the next message, which must have this MsgType."""
    message = session.queue_msg_received.get(timeout=TIMEOUT_SECONDS)
    if message.get(35).decode() != expected_type:
        raise SystemExit(f"unexpected message: {message}")
    return message


def request(session: BinanceFixConnector, message_type: str, fields: dict[int, str], expected_status: str) -> None:
    """Sends a request, and prints its ExecutionReport."""
    message = session.create_fix_message_with_basic_header(message_type)
    for tag, value in fields.items():
        message.append_pair(tag, value)
    session.send_message(message)
    report = receive(session, "8")
    if report.get(39).decode() != expected_status:
        raise SystemExit(f"unexpected report: {report}")
    print(report)


def main() -> None:
    logging.disable(logging.INFO)
    os.environ["SSL_CERT_FILE"] = os.environ["CA_FILE"]
    session = create_order_entry_session(
        api_key=os.environ["KEY_ED"],
        private_key=load_pem_private_key(Path(os.environ["PEM_ED"]).read_bytes(), None),
        # Without this, the client connects to Binance.
        endpoint=f"tcp+tls://{os.environ['FIX_OE']}",
        recv_window=10_000,
    )
    try:
        receive(session, "A")
        symbol, order_id = os.environ["SYMBOL"], f"example-{time.time_ns()}"
        price = str(round(Decimal(os.environ["REF_PRICE"]) * Decimal("0.9")))
        # A limit order (40=2) to buy (54=1) that is good till canceled (59=1).
        request(session, "D", {11: order_id, 55: symbol, 54: "1", 40: "2", 38: "1", 44: price, 59: "1"}, "0")
        request(session, "F", {11: f"{order_id}-cancel", 55: symbol, 41: order_id}, "4")
        session.logout()
        receive(session, "5")
    finally:
        session.disconnect()


if __name__ == "__main__":
    try:
        main()
    except (OSError, queue.Empty) as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['FIX_OE']}: {error!r}. Is it running?") from None
