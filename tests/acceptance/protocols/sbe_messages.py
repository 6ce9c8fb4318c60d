"""Receives decoded SBE messages, and compares them with expected fields or with JSON."""

import json
import re
import time
from decimal import Decimal

from support.wait import TIMEOUT_SECONDS

# Schema 3:5 has no fields for these.
JSON_ONLY = {
    "timezone", "serverTime", "quotePrecision", "permissions", "opoAllowed", "marketQuoteNotionalLimitAllowed",
    "limitQuoteNotionalLimitAllowed", "makerCommission", "takerCommission", "buyerCommission", "sellerCommission", "e",
}  # fmt: skip


class Reader:
    """Decodes the frames that `receive(timeout)` returns. A text frame is a message with the name `JSON`."""

    def __init__(self, receive, schema=None):
        self.receive = receive
        self.schema = schema
        self.unread = []

    def take(self, name, condition=lambda message: True):
        """Waits for the first such message that has not been taken yet."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            for message in self.unread:
                if message["_name"] == name and condition(message):
                    self.unread.remove(message)
                    return message
            try:
                assert time.monotonic() < deadline, f"no such {name}; the last messages: {self.unread[-2:]}"
                frame = self.receive(TIMEOUT_SECONDS)
            except TimeoutError:
                continue
            is_text = isinstance(frame, str)
            self.unread.append({"_name": "JSON", **json.loads(frame)} if is_text else self.schema.decode(frame))


def assert_fields(message, **expected):
    assert {name: message[name] for name in expected} == expected


def assert_matches_json(actual, expected, where, changing=()):
    """SBE must have all that JSON has. The values of the `changing` fields may differ between two requests."""
    if isinstance(expected, dict):
        for key, value in expected.items():
            if key not in actual:
                assert key in JSON_ONLY or value is None, f"{where}.{key} is missing in SBE"
            elif key not in changing:
                assert_matches_json(actual[key], value, f"{where}.{key}", changing)
    elif isinstance(expected, list):
        if all(isinstance(item, str) and item[:1].isalpha() for item in expected):
            # A list of names is a set in SBE.
            expected = sorted(expected)
        elif where.startswith("klines["):
            # JSON has an unused twelfth column.
            expected = expected[:11]
        assert len(actual) == len(expected), where
        for index, item in enumerate(expected):
            assert_matches_json(actual[index], item, f"{where}[{index}]", changing)
    elif isinstance(actual, float):
        assert abs(actual - float(expected)) < 0.001 + abs(actual) * 1e-6, where
    elif isinstance(actual, Decimal) or (isinstance(actual, str) and re.fullmatch(r"-?[\d.]+", actual)):
        assert Decimal(actual) == Decimal(str(expected)), where
    else:
        assert actual == expected, where
