"""A spot market maker, driven by its balances, with prices from a stream.

Every few seconds it cancels everything and quotes again. It bids up to an inventory limit, and offers what it has
bought. Coins that the account had at the first start are left alone.

Mistakes:
  trusts-last-price    does not notice that its price stream has fallen silent
  ignores-retry-after  tries again every second when it is rate limited
"""

import time
from decimal import Decimal

from exchange import QUERY_LAG, SYMBOL, Exchange, State, chosen_mistake, listen, new_order

MISTAKE = chosen_mistake("trusts-last-price", "ignores-retry-after")
SIZE, INVENTORY_LIMIT = Decimal("0.002"), Decimal("0.004")
HALF_SPREAD = Decimal("0.002")
QUOTE_LIFETIME = QUERY_LAG + 1  # So even a lagging balance knows of the quotes when they are canceled.
PRICE_LIFETIME = float("inf") if MISTAKE == "trusts-last-price" else 3

api = Exchange()
state = State(baseline=None, quotes=[], renew_at=0)
ticker = {}


def on_ticker(event):
    bid, ask = Decimal(event.get("b", 0)), Decimal(event.get("a", 0))
    if bid and ask:
        ticker.update(middle=(bid + ask) / 2, heard=time.time())


def fair_price():
    return ticker["middle"] if ticker and time.time() - ticker["heard"] < PRICE_LIFETIME else api.middle()


def settled_inventory():
    """Returns None while funds are locked: such a balance is from before the cancel, and may lack a fill."""
    base, quote = api.rules["baseAsset"], api.rules["quoteAsset"]
    balances = api.call("GET", "account")["balances"]
    if any(Decimal(item["locked"]) for item in balances if item["asset"] in (base, quote)):
        return None
    owned = sum(Decimal(item["free"]) for item in balances if item["asset"] == base)
    if state["baseline"] is None:
        state["baseline"] = str(owned)
    return owned - Decimal(state["baseline"])


def place_quote(side, amount, price):
    if api.is_tradable(amount, price):
        order = new_order()
        state["quotes"].append(order)
        state.save()
        api.place(order, side=side, type="LIMIT_MAKER", quantity=api.quantity(amount), price=api.price(price))
        state["renew_at"] = time.time() + QUOTE_LIFETIME


def step():
    for order in state["quotes"]:
        if order["status"] == "UNKNOWN":  # It could arrive after the cancel, so settle it first.
            api.refresh(order)
            if order["status"] == "UNKNOWN":
                return
            if order["status"] != "ABSENT":
                state["renew_at"] = time.time() + QUOTE_LIFETIME
    if time.time() < state["renew_at"]:
        return
    if any(order["status"] not in ("REJECTED", "ABSENT") for order in state["quotes"]):
        api.cancel("openOrders")
    state["quotes"] = []
    inventory = settled_inventory()
    if inventory is not None:
        price = fair_price()
        place_quote("SELL", inventory, price * (1 + HALF_SPREAD))
        place_quote("BUY", min(SIZE, INVENTORY_LIMIT - inventory), price * (1 - HALF_SPREAD))


listen(f"/ws/{SYMBOL.lower()}@bookTicker", on_ticker, silence_limit=PRICE_LIFETIME * 5)
api.run(step, obey_rate_limit=MISTAKE != "ignores-retry-after")
