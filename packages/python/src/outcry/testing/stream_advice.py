"""What a test must do to make a silent stream send."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from outcry.testing.subscriptions import USER, Subscription

_INTERVAL = r"(1s|[135]m|15m|30m|[12468]h|12h|[13]d|1w|1M)"
_TICKER = r"(miniTicker|ticker(_1h|_4h|_1d)?)"
_IMBALANCE = r"obi[\w.]*(@levels\d+)?(@trades)?(@(10)?0ms)?|consolidated"
# The names of the streams on each path, without their symbol.
_STREAMS = {
    "": rf"@(trade|aggTrade|bookTicker|avgPrice|referencePrice|auction|orders|mirror|{_TICKER}|{_IMBALANCE}"
    rf"|depth(5|10|20)?(@1000?ms)?|kline_{_INTERVAL}(@\+08:00)?)"
    rf"|!(bookTicker|state|latency|{_TICKER}@arr(@[13]000ms)?)",
    "/public": rf"@(trade|bookTicker|depth(5|10|20)?(@(0|100|250|500)ms)?|{_IMBALANCE})|!bookTicker",
    "/market": rf"@(aggTrade|markPrice(@[13]s)?|ticker|miniTicker|forceOrder|(kline|continuousKline)_{_INTERVAL})"
    r"|!(contractInfo|markPrice@arr(@[13]s)?|(ticker|miniTicker|forceOrder)@arr)",
    "/sbe": r"@(trade|bestBidAsk|depth|depth20)",
}
_FUTURES_BASES = ("/public", "/market", "/private")


def advice(subscription: Subscription, instruments: Sequence[Mapping[str, Any]], recorded: Sequence[str]) -> str:
    """`instruments` are those of the admin API, and `recorded` the symbols that a recording plays."""
    if subscription.withheld_by:
        return f"the rule {subscription.withheld_by} has withheld its events"
    if subscription.name == "expired":
        return "its listen key is not valid: the bot must get a new one"
    if subscription.name == USER:
        if subscription.base in ("/public", "/market"):
            return "user data is sent only on /private"
        return "it sends when the account's orders or balances change, as by fill() or deposit()"
    symbol, topic = _split(subscription.name)
    bases = [base for base, names in _STREAMS.items() if re.fullmatch(names, topic)]
    if not bases:
        return "the exchange sends no stream of this name: `outcry docs reference/binance` lists them"
    base = _serving_base(subscription, bases)
    if base is None:
        return f"it is sent only on {' or '.join(f'{base}/ws' for base in bases)}"
    if symbol != symbol.lower():
        return "write its symbol in lower case"
    stored = _stored_name(symbol, base, instruments)
    if stored is None:
        return f"the exchange has no {'contract' if base in _FUTURES_BASES else 'spot symbol'} {symbol.upper()}".strip()
    return _cause(topic[1:].partition("@")[0], stored, stored in recorded if symbol else bool(recorded))


def _split(name: str) -> tuple[str, str]:
    """The symbol, which is empty for a stream of all symbols, and the rest."""
    if name.startswith("!"):
        return "", name
    symbol, separator, topic = name.partition("@")
    if topic.startswith("continuousKline"):
        return (symbol.removesuffix("_perpetual"), f"@{topic}") if symbol.endswith("_perpetual") else (symbol, "")
    return symbol, separator + topic


def _serving_base(subscription: Subscription, bases: Sequence[str]) -> str | None:
    if subscription.base in bases:
        return subscription.base
    # Over HTTP, each path also has the streams of futures.
    return next((base for base in bases if base in _FUTURES_BASES and subscription.is_over_http), None)


def _stored_name(symbol: str, base: str, instruments: Sequence[Mapping[str, Any]]) -> str | None:
    """For a stream of all symbols, any symbol of its market will do."""
    for instrument in instruments:
        contract = instrument.get("contract")
        name = contract["apiSymbol"] if contract else instrument["symbol"]
        if bool(contract) == (base in _FUTURES_BASES) and symbol in ("", name.lower()):
            return str(instrument["symbol"])
    return None


def _cause(kind: str, symbol: str, is_recorded: bool) -> str:
    if kind in ("state", "latency") or (kind == "markPrice" and not is_recorded):
        return "it sends by itself within 3 seconds: wait longer"
    if kind == "contractInfo":
        return f'it sends when a contract changes, as by halt("{symbol}")'
    if kind == "forceOrder":
        step = "exchange.clock.run()" if is_recorded else f'mark("{symbol}", PRICE)'
        return f"it sends when {step} reaches the liquidation price of a position"
    if kind == "mirror":
        return "it sends only for a symbol that the option `market` plays"
    if kind == "auction" and is_recorded:
        return "it sends when exchange.clock.run() reaches an auction of a stock"
    if kind == "auction":
        return (
            f'it sends in an auction: begin one with server.admin("PUT", "instruments/{symbol}/status", '
            f'{{"status": "OPENING_AUCTION"}}), and end it with resume("{symbol}")'
        )
    if kind == "referencePrice" and is_recorded:
        return "it sends when the symbol's reference price changes, and a recording sets none"
    if is_recorded:
        return "it sends when the recording moves: call exchange.clock.run() after the bot has subscribed"
    return f'it sends when the market moves: call set_price("{symbol}", PRICE) after the bot has subscribed'
