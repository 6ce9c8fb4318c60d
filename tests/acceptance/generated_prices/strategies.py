"""Eight strategies. Each places its orders at half past, and closes everything on the hour."""

from math import copysign

SYMBOL, OTHER = "SOLUSDT", "ETHUSDT"
STAKE = 1_000


class Hour:
    """What a strategy sees and does at half past. Distances are fractions of the price."""

    def __init__(self, test):
        self.test, self.price = test, test.price(SYMBOL)

    def change(self, symbol):
        candle = self.test.get("klines", symbol=symbol, interval="1h", limit=1)[0]
        return float(candle[4]) / float(candle[1]) - 1

    def at(self, distance):
        return f"{self.price * (1 + distance):.2f}"

    def order(self, direction, symbol=SYMBOL, **more):
        self.test.order(symbol, copysign(STAKE, direction) / self.test.price(symbol), **more)

    def limit(self, distance, **more):
        self.order(-distance, type="LIMIT", timeInForce="GTC", price=self.at(distance), **more)

    def conditional(self, direction, kind, **more):
        self.order(direction, route="algoOrder", algoType="CONDITIONAL", type=kind, **more)


def grid(hour):
    for distance in (-0.006, -0.003, 0.003, 0.006):
        hour.limit(distance)


def pairs(hour):
    if abs(ahead := hour.change(SYMBOL) - hour.change(OTHER)) > 0.002:
        hour.order(-ahead)
        hour.order(ahead, OTHER)


def basis(hour):
    hour.order(float(hour.test.get("premiumIndex", symbol=SYMBOL)["markPrice"]) - hour.price)


def bracket(hour):
    hour.order(1)
    hour.limit(0.004, reduceOnly="true")
    hour.conditional(-1, "STOP_MARKET", triggerPrice=hour.at(-0.002), reduceOnly="true")


def trailing_stop(hour):
    hour.order(1)
    hour.conditional(-1, "TRAILING_STOP_MARKET", callbackRate="0.2", reduceOnly="true")


def maker(hour):
    hour.limit(-0.000_5)
    hour.limit(0.000_5)


def breakout(hour):
    for distance in (-0.003, 0.003):
        hour.conditional(distance, "STOP_MARKET", triggerPrice=hour.at(distance))


def mean_reversion(hour):
    if abs(change := hour.change(SYMBOL)) > 0.003:
        hour.order(-change)


STRATEGIES = [grid, pairs, basis, bracket, trailing_stop, maker, breakout, mean_reversion]


def close_all(test):
    test.signed("DELETE", "v1/allOpenOrders", symbol=SYMBOL)
    test.signed("DELETE", "v1/algoOpenOrders", symbol=SYMBOL)
    for position in test.signed("GET", "v3/positionRisk"):
        if quantity := float(position["positionAmt"]):
            test.order(position["symbol"], -quantity, reduceOnly="true")
