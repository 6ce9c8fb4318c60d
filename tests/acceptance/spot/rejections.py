"""Invalid requests and Binance's documented responses. Every REST client is tested with all of them."""

from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any

from support.spot import INITIAL_BASE_BALANCE, PRICE, QUANTITY, SYMBOL, limit_order

UNKNOWN_KEY = "Z" * 64
UNKNOWN_ORDER_ID = 999_999_999_999
MORE_THAN_THE_BALANCE = INITIAL_BASE_BALANCE + 1

INVALID_SIGNATURE = (-1022, "Signature for this request is not valid.")
INVALID_KEY = (-2015, "Invalid API-key, IP, or permissions for action.")
MANDATORY = "Mandatory parameter '{}' was not sent, was empty/null, or malformed."


@dataclass(frozen=True)
class Rejection:
    """The HTTP status is 400. A `*` at the end of the message stands for any text."""

    operation: str
    parameters: dict[str, Any]
    code: int
    message: str

    def check(self, code: int, message: str) -> None:
        assert code == self.code, message
        assert fnmatchcase(message, self.message)


def order(code: int, message: str, **changes: str | None) -> Rejection:
    """A valid sell order with changes. None removes a parameter."""
    parameters = limit_order("SELL", QUANTITY, PRICE) | changes
    return Rejection("order", {name: value for name, value in parameters.items() if value is not None}, code, message)


UNKNOWN_ORDER = {"symbol": SYMBOL, "orderId": UNKNOWN_ORDER_ID}
REJECTIONS = {
    "depth_of_unknown_symbol": Rejection("depth", {"symbol": "NOSUCHCOIN"}, -1121, "Invalid symbol."),
    "unknown_interval": Rejection("klines", {"symbol": SYMBOL, "interval": "7m"}, -1120, "Invalid interval."),
    "cancel_of_unknown_order": Rejection("cancel", UNKNOWN_ORDER, -2011, "Unknown order sent."),
    "query_of_unknown_order": Rejection("query", UNKNOWN_ORDER, -2013, "Order does not exist."),
    "order_for_unknown_symbol": order(-1121, "Invalid symbol.", symbol="NOSUCHCOIN"),
    "price_between_ticks": order(-1013, "Filter failure: PRICE_FILTER", price="102.005"),
    "quantity_between_steps": order(-1013, "Filter failure: LOT_SIZE", quantity="0.2005"),
    "quantity_above_maximum": order(-1013, "Filter failure: LOT_SIZE", quantity="900000.001"),
    "notional_below_minimum": order(-1013, "Filter failure: NOTIONAL", quantity="0.001"),
    "too_much_precision": order(-1111, "Parameter 'quantity' has too much precision.", quantity="0.20000000001"),
    "illegal_characters": order(-1100, "Illegal characters found in parameter 'quantity'*", quantity="abc"),
    "limit_without_time_in_force": order(-1102, MANDATORY.format("timeInForce"), timeInForce=None),
    "limit_without_price": order(-1102, MANDATORY.format("price"), price=None),
    "market_with_time_in_force": order(
        -1106, "Parameter 'timeInForce' sent when not required.", type="MARKET", price=None
    ),
    "unknown_side": order(-1117, "Invalid side.", side="HOLD"),
    "unknown_order_type": order(-1116, "Invalid orderType.", type="FOO"),
    "unknown_time_in_force": order(-1115, "Invalid timeInForce.", timeInForce="ZZZ"),
    "insufficient_balance": order(
        -2010, "Account has insufficient balance for requested action.", quantity=str(MORE_THAN_THE_BALANCE)
    ),
    "stop_above_last_price": order(
        -2010, "Stop price would trigger immediately.", type="STOP_LOSS_LIMIT", stopPrice="105"
    ),
}
