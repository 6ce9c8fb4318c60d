"""Holds a long futures position with a stop, and takes its profit when the price has risen. It polls its position."""

import time

from exchange_client import MISTAKE, RECV_WINDOW, ApiError, Client, Stored, repeat

api, state = Client("/fapi/v1/"), Stored()


def send(path, **params):
    try:
        api.call("POST", path, **params)
    except ApiError as error:
        if error.is_unknown:
            time.sleep(RECV_WINDOW + 1)
        raise


def step():
    api.call("POST", "marginType", -4046, marginType="CROSSED")
    position, bid = api.position(), api.bid()
    has_stop = state.get("has_stop") if MISTAKE == "assumes-stop-placed" else api.call("GET", "openAlgoOrders")
    if not position:
        if has_stop:
            api.call("DELETE", "algoOpenOrders")
        state.save(entry=bid, has_stop=False)
        send("order", side="BUY", type="MARKET", quantity=api.quantity(0.02))
    elif bid > state["entry"] * 1.005:
        send("order", side="SELL", type="MARKET", quantity=position, reduceOnly="true")
    elif not has_stop:
        state.save(has_stop=True)
        stop = dict(side="SELL", quantity=position, triggerPrice=api.price(bid * 0.99), reduceOnly="true")
        send("algoOrder", algoType="CONDITIONAL", type="STOP_MARKET", **stop)


repeat(step)
