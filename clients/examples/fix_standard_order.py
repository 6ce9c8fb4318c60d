"""Places, changes and cancels an order over standard FIX 4.4, with QuickFIX (pip install quickfix).

set -a; . outcry-data/demo.env; set +a
python3 fix_standard_order.py

With arguments it only places one limit order, here with KEY_B:

python3 fix_standard_order.py B sell 10 STK001 20.05
"""

import os
import queue
import sys
import tempfile
import time
from decimal import Decimal
from pathlib import Path

import quickfix

for variable in ["FIX_OE", "SYMBOL", "REF_PRICE"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

TIMEOUT_SECONDS = 30
SIDES = {"buy": "1", "sell": "2"}
SETTINGS = """
[DEFAULT]
ConnectionType=initiator
StartTime=00:00:00
EndTime=00:00:00
HeartBtInt=30
ReconnectInterval=1
DataDictionary={prefix}/share/quickfix/FIX44.xml
# This example keeps no sequence numbers. A bot that recovers missed reports uses a FileStoreFactory instead.
ResetOnLogon=Y

[SESSION]
BeginString=FIX.4.4
SenderCompID=EXAMPLE
TargetCompID=OUTCRY
SocketConnectHost={host}
SocketConnectPort={port}
"""


class Trader(quickfix.Application):
    """QuickFIX calls these methods on its own thread."""

    def __init__(self, key_letter: str) -> None:
        super().__init__()
        self.key = os.environ[f"KEY_{key_letter}"]
        self.secret = os.environ[f"SECRET_{key_letter}"]
        self.logons: queue.Queue[quickfix.SessionID] = queue.Queue()
        self.received: queue.Queue[dict[str, str]] = queue.Queue()

    def onCreate(self, session: quickfix.SessionID) -> None: ...
    def onLogout(self, session: quickfix.SessionID) -> None: ...
    def toApp(self, message: quickfix.Message, session: quickfix.SessionID) -> None: ...

    def onLogon(self, session: quickfix.SessionID) -> None:
        self.logons.put(session)

    def toAdmin(self, message: quickfix.Message, session: quickfix.SessionID) -> None:
        if message.getHeader().getField(35) == "A":
            message.setField(553, self.key)
            message.setField(554, self.secret)

    def fromAdmin(self, message: quickfix.Message, session: quickfix.SessionID) -> None:
        if message.isSetField(58):
            print(message.getField(58), file=sys.stderr)

    def fromApp(self, message: quickfix.Message, session: quickfix.SessionID) -> None:
        self.received.put(dict(field.split("=", 1) for field in message.toString().split("\x01") if field))

    def request(self, session: quickfix.SessionID, message_type: str, fields: dict[int, str], exec_type: str) -> None:
        """Sends a request, and prints its ExecutionReport, which must have this ExecType."""
        message = quickfix.Message()
        message.getHeader().setField(35, message_type)
        message.setField(quickfix.TransactTime())
        for tag, value in fields.items():
            message.setField(tag, value)
        quickfix.Session.sendToTarget(message, session)
        # The session also gets the reports of the account's other orders.
        while (report := self.received.get(timeout=TIMEOUT_SECONDS)).get("11") != fields[11]:
            pass
        if report.get("150") != exec_type:
            raise SystemExit(f"unexpected response: {report}")
        print(report)


def place_change_cancel(trader: Trader, session: quickfix.SessionID) -> None:
    first, second, third = (f"example-{time.time_ns()}-{number}" for number in range(3))
    price = round(Decimal(os.environ["REF_PRICE"]) * Decimal("0.9"))
    # A limit order (40=2) to buy (54=1).
    order = {55: os.environ["SYMBOL"], 54: "1", 40: "2", 38: "1", 44: str(price)}
    trader.request(session, "D", order | {11: first}, "0")
    trader.request(session, "G", order | {11: second, 41: first, 44: str(price - 1)}, "5")
    trader.request(session, "F", {11: third, 41: second, 55: order[55], 54: "1", 38: "1"}, "4")


def place(trader: Trader, session: quickfix.SessionID, side: str, quantity: str, symbol: str, price: str) -> None:
    order = {11: f"example-{time.time_ns()}", 55: symbol, 54: SIDES[side], 40: "2", 38: quantity, 44: price}
    trader.request(session, "D", order, "0")


def main() -> None:
    key_letter, *order = sys.argv[1:] or ["A"]
    if order and (len(order) != 4 or order[0] not in SIDES):
        raise SystemExit(__doc__)
    if f"SECRET_{key_letter}" not in os.environ:
        raise SystemExit(f"SECRET_{key_letter} is not set: the first argument is the letter of a key, such as A")
    host, port = os.environ["FIX_OE"].rsplit(":", 1)
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "quickfix.cfg")
        path.write_text(SETTINGS.format(prefix=sys.prefix, host=host, port=port))
        settings = quickfix.SessionSettings(str(path))
    trader, store = Trader(key_letter), quickfix.MemoryStoreFactory()
    initiator = quickfix.SocketInitiator(trader, store, settings)
    initiator.start()
    try:
        session = trader.logons.get(timeout=TIMEOUT_SECONDS)
        if order:
            place(trader, session, *order)
        else:
            place_change_cancel(trader, session)
    finally:
        initiator.stop()


if __name__ == "__main__":
    try:
        main()
    except queue.Empty as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['FIX_OE']}: {error!r}. Is it running?") from None
