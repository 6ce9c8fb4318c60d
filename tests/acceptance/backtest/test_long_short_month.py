"""A month of a long and short bot that is close to its margin, and keeps its books from its user data stream."""

import hmac
import json
import random
from collections import Counter, defaultdict
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

from support.lockstep import Backtest, backtest
from websockets.sync.client import ClientConnection, connect

DAYS = [day for day in (date(2024, 4, 1) + timedelta(days=number) for number in range(30)) if day.weekday() < 5]
STOCKS = ["ACME", "BOLT"]
FUNDS = Decimal(100_000)
FLAGS = ["--stocks", "--short-sales", "--borrow-fee", "25%", "--fee", "0.05%", "--funds", f"USD={FUNDS}"]
SHARE_OF_EQUITY = Decimal("0.95")
EXIT_DISTANCE = Decimal("0.02")


def write_prices(folder: Path, stock: str) -> Path:
    numbers = random.Random(stock)
    lines = ["Date,Open,High,Low,Close,Volume"]
    close = 50.0
    for day in DAYS:
        opening = close * numbers.uniform(0.985, 1.015)
        close = opening * numbers.uniform(0.975, 1.025)
        high = max(opening, close) * numbers.uniform(1, 1.01)
        low = min(opening, close) * numbers.uniform(0.99, 1)
        lines.append(f"{day},{opening:.2f},{high:.2f},{low:.2f},{close:.2f},90000000")
    path = folder / f"{stock}.csv"
    path.write_text("\n".join(lines))
    return path


def time_ms(day: date, hour: int) -> int:
    return int(datetime.fromisoformat(f"{day}T{hour}:00+00:00").timestamp() * 1000)


class Books:
    """What the stream alone says about the account."""

    def __init__(self, test: Backtest, socket: ClientConnection) -> None:
        self.test = test
        self.socket = socket
        self.events: list[Any] = []
        # The sums of fills, commissions and fees.
        self.ledger: dict[str, Decimal] = defaultdict(Decimal, USD=FUNDS)
        # The last balances that were reported, less their debts.
        self.reported: dict[str, Decimal] = {"USD": FUNDS}
        self.call("userDataStream.subscribe.signature")

    def call(self, method: str) -> Any:
        """Books the events that precede the response."""
        params = {"apiKey": self.test.key, "timestamp": self.test.now}
        payload = "&".join(f"{name}={value}" for name, value in params.items())
        params["signature"] = hmac.new(self.test.secret.encode(), payload.encode(), "sha256").hexdigest()
        self.socket.send(json.dumps({"id": 1, "method": method, "params": params}))
        while "event" in (message := json.loads(self.socket.recv(60))):
            self.book(message["event"])
        return message["result"]

    def book(self, event: Any) -> None:
        self.events.append(event)
        if event["e"] == "balanceUpdate":
            self.ledger[event["a"]] += Decimal(event["d"])
        elif event["e"] == "outboundAccountPosition":
            for row in event["B"]:
                self.reported[row["a"]] = Decimal(row["f"]) + Decimal(row["l"]) - Decimal(row["borrowed"])
        elif event.get("x") == "TRADE":
            sign = 1 if event["S"] == "BUY" else -1
            self.ledger[event["s"].removesuffix("USD")] += sign * Decimal(event["l"])
            self.ledger["USD"] -= sign * Decimal(event["Y"])
            self.ledger[event["N"]] -= Decimal(event["n"])

    def check(self) -> None:
        account = {}
        for row in self.call("account.status")["balances"]:
            account[row["asset"]] = Decimal(row["free"]) + Decimal(row["locked"]) - Decimal(row["borrowed"])
        assert without_zeros(self.ledger) == without_zeros(self.reported) == without_zeros(account)


def without_zeros(balances: dict[str, Decimal]) -> dict[str, Decimal]:
    return {asset: amount for asset, amount in balances.items() if amount}


def price_of(test: Backtest, stock: str) -> Decimal:
    return Decimal(test.get("ticker/price", symbol=f"{stock}USD")["price"])


def equity_of(test: Backtest) -> Decimal:
    return Decimal(test.signed("GET", "/sapi/v1/margin/account")["stockAccounts"][0]["equity"])


def reopen(test: Backtest, books: Books, long: str, short: str) -> None:
    for stock in sorted(STOCKS, key=books.ledger.__getitem__, reverse=True):
        if books.ledger[stock]:
            test.order(f"{stock}USD", float(-books.ledger[stock]))
    value = equity_of(test) * SHARE_OF_EQUITY
    test.order(f"{short}USD", -float(value // price_of(test, short)))
    test.order(f"{long}USD", float(value // price_of(test, long)))


def protect(test: Backtest, stock: str, position: Decimal) -> None:
    """Places a stop and a target as separate orders. A rejection raises an exception."""
    price = price_of(test, stock)
    distance = (price * EXIT_DISTANCE).copy_sign(position)
    symbol = f"{stock}USD"
    stop = {"stopPrice": f"{price - distance:.2f}", "price": f"{price - 2 * distance:.2f}"}
    test.order(symbol, float(-position), type="STOP_LOSS_LIMIT", timeInForce="GTC", **stop)
    test.order(symbol, float(-position), type="LIMIT", timeInForce="GTC", price=f"{price + distance:.2f}")


def test_no_exit_is_rejected_and_the_ledger_of_the_stream_equals_the_account(binary, tmp_path):
    files = [write_prices(tmp_path, stock) for stock in STOCKS]
    with (
        backtest(binary, *files, *FLAGS) as test,
        connect(f"ws://{test.connection.host}:{test.connection.port}/ws-api/v3", proxy=None) as socket,
    ):
        books = Books(test, socket)
        for day in DAYS:
            test.run(time_ms(day, 14))
            for symbol in {order["symbol"] for order in test.signed("GET", "/api/v3/openOrders")}:
                test.signed("DELETE", "/api/v3/openOrders", symbol=symbol)
            books.check()
            # The two stocks change sides each week.
            long, short = STOCKS if day.isocalendar().week % 2 else reversed(STOCKS)
            if not books.ledger[short] < 0 < books.ledger[long]:
                reopen(test, books, long, short)
                books.check()
            for stock in STOCKS:
                protect(test, stock, books.ledger[stock])
            test.run(time_ms(day, 23))
            books.check()
        values = [books.ledger[stock] * price_of(test, stock) for stock in STOCKS]
        assert equity_of(test) == books.ledger["USD"] + sum(values)
        result = test.finish()

    reports = [event for event in books.events if event["e"] == "executionReport"]
    assert {report["x"] for report in reports} == {"NEW", "TRADE", "CANCELED"}
    filled = Counter((report["o"], report["S"]) for report in reports if report["X"] == "FILLED")
    assert all(filled[kind, side] for kind in ["STOP_LOSS_LIMIT", "LIMIT"] for side in ["BUY", "SELL"]), filled
    fees = [-Decimal(event["d"]) for event in books.events if "borrowFeeOf" in event]
    assert len(fees) > 5
    assert sum(fees) == Decimal(result["borrowFees"])
