"""A spot grid that polls its open orders. Each level buys below the market and sells above it."""

from exchange_client import MISTAKE, ApiError, Client, Stored, new_name, repeat, retry

api, state = Client(), Stored()


def update(level, open_names):
    if level.get("name") and not level["is_placed"]:
        resends = MISTAKE == "resends-exits" and level["side"] == "SELL"
        assumes = MISTAKE == "assumes-exit-placed" and level["side"] == "SELL"
        level["is_placed"] = assumes or not resends and bool(api.find(level["name"]))
    elif level["is_placed"] and level["name"] not in open_names:
        status = "FILLED" if MISTAKE == "absent-is-filled" else (api.order(level["name"]) or {}).get("status")
        if status == "FILLED":
            level["side"] = "SELL" if level["side"] == "BUY" else "BUY"
        level["is_placed"] = status not in ("FILLED", "CANCELED", "EXPIRED")
    if not level["is_placed"]:
        place(level)
    state.save()


def place(level):
    quantity, factor = (0.002, 1) if level["side"] == "BUY" else (0.00199, 1.008)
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
