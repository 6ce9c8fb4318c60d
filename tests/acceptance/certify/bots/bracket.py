"""Stakes 2 % of its free balance on a bid, and protects the fill with an OCO list. It polls by client order id."""

from exchange_client import MISTAKE, ApiError, Client, Stored, new_name, repeat

DUST = 0.001
api, state = Client(), Stored()


def send(path, name_field, **params):
    state.save(name=new_name(), is_placed=False)
    try:
        api.call("POST", path, **params, **{name_field: state["name"]})
    except ApiError as error:
        if not error.is_unknown or MISTAKE == ("resends-list" if state.get("held") else "resends-smaller"):
            state.save(name=None)
        raise
    state.save(is_placed=True)


def step():
    if name := state.get("name"):
        order = api.order(name) if state["is_placed"] else api.find(name)
        if order and order["status"] == "CANCELED" and order["side"] == "SELL" and MISTAKE != "canceled-is-sold":
            # The owner has canceled the list, and may have sold the coins.
            held = min(state["held"] - float(order["executedQty"]), api.balance("BTC"))
            state.save(held=held if held > DUST else 0)
        elif order and order["status"] not in ("NEW", "PARTIALLY_FILLED"):
            state.save(held=float(order["executedQty"]) * 0.999 if order["side"] == "BUY" else 0)
        elif order or state["is_placed"]:
            return state.save(is_placed=True)
        state.save(name=None)
    bid = api.bid()
    if not state.get("held"):
        return send("order", "newClientOrderId", **api.limit("BUY", api.balance("USDT") * 0.02 / bid, bid * 0.999))
    above = dict(aboveType="LIMIT_MAKER", abovePrice=api.price(bid * 1.02))
    below = dict(belowType="STOP_LOSS", belowStopPrice=api.price(bid * 0.98))
    send("orderList/oco", "aboveClientOrderId", side="SELL", quantity=api.quantity(state["held"]), **above, **below)


repeat(step)
