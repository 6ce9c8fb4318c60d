"""A spot grid that polls its open orders. Each level buys below the market and sells above it."""

from exchange_client import MISTAKE, ApiError, Client, Stored, new_name, repeat, retry

SIZE, KEPT, DUST = 0.002, 0.999, 0.0002
api, state = Client(), Stored()


def update(level, open_names):
    if level.get("name") and not level["is_placed"]:
        resends = MISTAKE == "resends-exits" and level["side"] == "SELL"
        assumes = MISTAKE == "assumes-exit-placed" and level["side"] == "SELL"
        level["is_placed"] = assumes or not resends and bool(api.find(level["name"]))
    elif level["is_placed"] and level["name"] not in open_names:
        filled = {"status": "FILLED", "executedQty": SIZE}
        order = filled if MISTAKE == "absent-is-filled" else api.order(level["name"])
        if order and order["status"] in ("FILLED", "CANCELED", "EXPIRED"):
            book(level, order)
    if not level["is_placed"]:
        place(level)
    state.save()


def book(level, order):
    filled = float(order["executedQty"]) if order["status"] == "FILLED" or MISTAKE != "forgets-parts" else 0
    held = filled * KEPT if level["side"] == "BUY" else level["held"] - filled
    if level["side"] == "SELL" and order["status"] == "CANCELED" and MISTAKE != "ignores-the-owner":
        held = min(held, api.balance("BTC"))
    level.update(held=held, side="SELL" if held > DUST else "BUY", is_placed=False, name=None)


def place(level):
    quantity, factor = (SIZE, 1) if level["side"] == "BUY" else (level["held"], 1.008)
    terms = api.limit(level["side"], quantity, level["price"] * factor)
    level["name"] = new_name()
    state.save()
    try:
        api.call("POST", "order", newClientOrderId=level["name"], **terms)
    except ApiError as error:
        level["name"] = level["name"] if error.is_unknown else None
        raise
    level["is_placed"] = True


def step():
    open_names = {it["clientOrderId"] for it in api.call("GET", "openOrders")}
    for level in state["levels"]:
        update(level, open_names)


if not state:
    bid = retry(api.bid)
    state.save(levels=[{"price": bid * it, "side": "BUY", "is_placed": False} for it in (0.998, 0.996, 0.994)])
repeat(step)
