"""Places, changes and cancels an order over standard FIX 4.4, with QuickFIX (pip install quickfix).

set -a; . outcry-data/demo.env; set +a
python3 fix_standard_order.py
"""

import os
import queue
import sys
import tempfile
import time
from decimal import Decimal
from pathlib import Path

import quickfix

TIMEOUT_SECONDS = 30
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

    def __init__(self) -> None:
        super().__init__()
        self.logons: queue.Queue[quickfix.SessionID] = queue.Queue()
        self.received: queue.Queue[dict[str, str]] = queue.Queue()

    def onCreate(self, session: quickfix.SessionID) -> None: ...
    def onLogout(self, session: quickfix.SessionID) -> None: ...
    def toApp(self, message: quickfix.Message, session: quickfix.SessionID) -> None: ...

    def onLogon(self, session: quickfix.SessionID) -> None:
        self.logons.put(session)

    def toAdmin(self, message: quickfix.Message, session: quickfix.SessionID) -> None:
        if message.getHeader().getField(35) == "A":
            message.setField(553, os.environ["KEY_A"])
            message.setField(554, os.environ["SECRET_A"])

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


def main() -> None:
    host, port = os.environ["FIX_OE"].rsplit(":", 1)
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "quickfix.cfg")
        path.write_text(SETTINGS.format(prefix=sys.prefix, host=host, port=port))
        settings = quickfix.SessionSettings(str(path))
    trader, store = Trader(), quickfix.MemoryStoreFactory()
    initiator = quickfix.SocketInitiator(trader, store, settings)
    initiator.start()
    try:
        session = trader.logons.get(timeout=TIMEOUT_SECONDS)
        first, second, third = (f"example-{time.time_ns()}-{number}" for number in range(3))
        price = round(Decimal(os.environ["REF_PRICE"]) * Decimal("0.9"))
        # A limit order (40=2) to buy (54=1).
        order = {55: os.environ["SYMBOL"], 54: "1", 40: "2", 38: "1", 44: str(price)}
        trader.request(session, "D", order | {11: first}, "0")
        trader.request(session, "G", order | {11: second, 41: first, 44: str(price - 1)}, "5")
        trader.request(session, "F", {11: third, 41: second, 55: order[55], 54: "1", 38: "1"}, "4")
    finally:
        initiator.stop()


if __name__ == "__main__":
    main()
