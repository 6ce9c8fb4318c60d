"""A checkpoint, random commands and a revert give back the same wallets, positions and orders."""

import random

import pytest
from contract import Contract
from support.exchange import demo
from user import User

MARKS = {"LTCUSDT": 100, "BTCUSDT": 60_000}
# An order comes back with a new id and its remaining quantity.
RENEWED = set("orderId algoId time createTime updateTime status origQty executedQty cumQty cumQuote avgPrice".split())


def act(choose, user, marks):
    symbol, side, admin = choose.choice(list(MARKS)), choose.choice(["BUY", "SELL"]), user.contract.admin
    near = lambda reach: round(marks[symbol] * choose.uniform(1 - reach, 1 + reach), 1)  # noqa: E731
    quantity, terms = round(choose.uniform(150, 2000) / marks[symbol], 3), {"symbol": symbol}
    if user.call("GET", "positionSide/dual")["dualSidePosition"]:
        terms["positionSide"] = choose.choice(["LONG", "SHORT"])
    dated = choose.choice([{}, {"timeInForce": "GTD", "goodTillDate": 4 * 10**12}])
    match choose.randrange(16):
        case 0 | 1:
            marks[symbol] = near(0.06)
            admin.call("PUT", f"instruments/{symbol}.P/prices", {"mark": str(marks[symbol]), "fundingRate": "0"})
        case 2:
            admin.call("POST", f"instruments/{symbol}.P/funding", {"rate": choose.choice(["0.05", "-0.05", "0.001"])})
        case 3:
            user.call("POST", "leverage", symbol=symbol, leverage=choose.choice([5, 20, 50]))
            user.call("POST", "marginType", symbol=symbol, marginType=choose.choice(["CROSSED", "ISOLATED"]))
            user.call("POST", "positionSide/dual", dualSidePosition=choose.choice(["true", "false"]))
        case 4:
            user.call("POST", "positionMargin", amount=5, type=choose.choice([1, 2]), **terms)
            admin.call("POST", "deposits", {"account": user.name, "asset": "USDT.F", "amount": "100"})
        case 5 | 6:
            size = choose.choice([{"closePosition": "true"}, {"quantity": quantity, "timeInForce": "GTE_GTC"}])
            user.algo(side, "STOP_MARKET", triggerPrice=near(0.1), workingType="CONTRACT_PRICE", **size, **terms)
        case 7:
            user.algo(side, "TRAILING_STOP_MARKET", quantity=quantity, callbackRate=8, **dated, **terms)
        case 8:
            for it in user.call("GET", "openOrders", symbol=symbol)[:1]:
                user.call(
                    "PUT",
                    "order",
                    **{name: it[name] for name in ["symbol", "orderId", "side"]},
                    quantity=quantity,
                    price=near(0.02),
                )
        case number:
            user.order(side, quantity, price=near(0.02), reduceOnly=str(number == 9), **dated, **terms)


def state(user):
    def kept(row):
        left = round(float(row.get("origQty", 0)) - float(row.get("executedQty", 0)), 8)
        # The rank for auto-deleveraging also depends on the insurance account.
        return {name: it for name, it in row.items() if name not in RENEWED | {"adl"}} | {"left": left}

    routes = ["v3/balance", "v2/positionRisk", "v3/positionRisk", "v1/openOrders", "v1/openAlgoOrders"]
    return [sorted(map(kept, user.rest.call("GET", f"/fapi/{it}")), key=str) for it in routes]


@pytest.mark.parametrize("seed", range(2))
def test_a_revert_restores_every_account(binary, tmp_path, seed):
    with demo(binary, tmp_path / "data", "--no-bots", "--set=server.rate_limits=false") as exchange:
        contract, choose, marks, seen = Contract(exchange.env), random.Random(seed), dict(MARKS), [0] * 5
        users = [User(contract, 200) for _ in range(6)]
        for number, user in enumerate(users):
            user.call("POST", "positionSide/dual", dualSidePosition=str(number < 2))
            user.call("POST", "marginType", marginType="ISOLATED" if number % 2 else "CROSSED")

        def play(marks):
            for _ in range(50):
                act(choose, choose.choice(users), marks)
            # This runs the liquidations that would otherwise come with the next tick.
            contract.pay_funding("0")

        for _ in range(15):
            play(marks)
            contract.admin.call("POST", "checkpoints", {"name": "before"})
            before = list(map(state, users))
            play(dict(marks))
            assert list(map(state, users)) != before
            assert contract.admin.call("POST", "checkpoints/before/revert", {})["left"] == []
            assert list(map(state, users)) == before
            seen = [count + sum(len(it[at]) for it in before) for at, count in enumerate(seen)]
        assert min(seen) > 15, seen
