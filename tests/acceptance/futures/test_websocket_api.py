"""Orders, positions and cancels over the WebSocket API."""

from checks import assert_fields
from contract import SYMBOL
from official_client import OfficialTrader, to_json
from python_binance_client import async_client

MARKET_ORDER = {"symbol": SYMBOL, "side": "BUY", "type": "MARKET", "quantity": "2"}
LIMIT_ORDER = {"symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "quantity": "1", "price": "99"}


def test_python_binance_places_and_cancels_orders(run, env, contract, counterparty):
    async def trade():
        async with async_client(env, contract.new_account()) as client:
            filled = await client.ws_futures_create_order(**MARKET_ORDER, newOrderRespType="RESULT")
            assert_fields(filled, status="FILLED", executedQty="2")
            positions = await client.ws_futures_v2_account_position(symbol=SYMBOL)
            assert_fields(positions[0], positionAmt="2", entryPrice="100")
            order = await client.ws_futures_create_order(**LIMIT_ORDER, timeInForce="GTC")
            canceled = await client.ws_futures_cancel_order(symbol=SYMBOL, orderId=order["orderId"])
            assert_fields(canceled, status="CANCELED")

    counterparty.limit("SELL", "2", "100")
    run(trade())


def test_the_official_sdk_places_and_cancels_orders(run, env, contract, counterparty):
    def result(request):
        return to_json(run(request).data())["result"]

    counterparty.limit("SELL", "2", "100")
    client = run(OfficialTrader(env, contract.new_account()).sdk.websocket_api.create_connection())
    try:
        filled = result(client.new_order(**MARKET_ORDER, new_order_resp_type="RESULT"))
        assert_fields(filled, status="FILLED", executedQty="2")
        assert_fields(result(client.position_information_v2(symbol=SYMBOL))[0], positionAmt="2", entryPrice="100")
        order = result(client.new_order(**LIMIT_ORDER, time_in_force="GTC"))
        assert_fields(result(client.cancel_order(symbol=SYMBOL, order_id=order["orderId"])), status="CANCELED")
    finally:
        run(client.close_connection())
