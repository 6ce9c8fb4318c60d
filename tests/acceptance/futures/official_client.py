"""Trades through Binance's official Python SDK."""

import re
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from typing import Any

from binance_common.errors import Error
from binance_sdk_derivatives_trading_usds_futures.derivatives_trading_usds_futures import (
    ConfigurationRestAPI,
    ConfigurationWebSocketAPI,
    ConfigurationWebSocketStreams,
    DerivativesTradingUsdsFutures,
)
from contract import SYMBOL, Account
from support.rest import ApiError
from support.wait import TIMEOUT_SECONDS, until_async
from trader import Trader

METHODS = {
    "account": "account_information_v3",
    "algo": "new_algo_order",
    "all_orders": "all_orders",
    "balance": "futures_account_balance_v3",
    "batch": "place_multiple_orders",
    "brackets": "notional_and_leverage_brackets",
    "cancel": "cancel_order",
    "cancel_algo": "cancel_algo_order",
    "cancel_all": "cancel_all_open_orders",
    "change_margin": "modify_isolated_position_margin",
    "commission_rate": "user_commission_rate",
    "countdown": "auto_cancel_all_open_orders",
    "depth": "order_book",
    "exchange_info": "exchange_information",
    "force_orders": "users_force_orders",
    "funding_rate": "get_funding_rate_history",
    "income": "get_income_history",
    "mark_price": "mark_price",
    "modify": "modify_order",
    "open_algos": "current_all_algo_open_orders",
    "open_orders": "current_all_open_orders",
    "order": "new_order",
    "position_mode": "get_current_position_mode",
    "positions": "position_information_v3",
    "query": "query_order",
    "query_algo": "query_algo_order",
    "set_leverage": "change_initial_leverage",
    "set_margin_type": "change_margin_type",
    "set_position_mode": "change_position_mode",
    "symbol_config": "symbol_configuration",
    "trades": "account_trade_list",
}


class OfficialTrader(Trader):
    def __init__(self, env: Mapping[str, str], account: Account) -> None:
        self.account = account
        common = {"api_key": account.rest.key, "api_secret": account.rest.secret, "timeout": TIMEOUT_SECONDS * 1000}
        self.sdk = DerivativesTradingUsdsFutures(
            config_rest_api=ConfigurationRestAPI(**common, base_path=env["BASE_HTTP"], retries=0),
            config_ws_api=ConfigurationWebSocketAPI(**common, stream_url=f"{env['BASE_WS']}/ws-fapi/v1"),
            # The SDK appends paths such as /market/stream.
            config_ws_streams=ConfigurationWebSocketStreams(stream_url=env["BASE_WS"]),
        )

    def send(self, request: str, parameters: dict[str, Any]) -> Any:
        method = getattr(self.sdk.rest_api, METHODS[request])
        try:
            return to_json(method(**{snake_case(name): value for name, value in parameters.items()}).data())
        except Error as error:
            # The SDK's `status_code` is Binance's error code.
            code = getattr(error, "status_code", None)
            raise ApiError(None, code, getattr(error, "error_message", str(error))) from error

    def transfer(self, direction: str, amount: str) -> Any:
        # Transfers belong to another package of the SDK.
        return self.account.rest.call("POST", "/sapi/v1/asset/transfer", type=direction, asset="USDT", amount=amount)

    @asynccontextmanager
    async def subscribe(self) -> AsyncIterator[list[Any]]:
        events: list[Any] = []
        listen_key = self.sdk.rest_api.start_user_data_stream().data().listen_key
        streams = await self.sdk.websocket_streams.create_connection()
        assert streams is not None, "the SDK could not connect"
        try:
            for stream in [
                await streams.user_data(listen_key),
                await streams.mark_price_stream(symbol=SYMBOL.lower(), update_speed="1s"),
                await streams.aggregate_trade_streams(symbol=SYMBOL.lower()),
                await streams.diff_book_depth_streams(symbol=SYMBOL.lower(), update_speed="100ms"),
                await streams.liquidation_order_streams(symbol=SYMBOL.lower()),
            ]:
                stream.on("message", lambda model: events.append(event_to_json(model)))
            await until_async(
                lambda: not any(connection.pending_request for connection in streams.connections),
                "the responses to all subscriptions",
            )
            yield events
        finally:
            await streams.close_connection()


def to_json(value: Any) -> Any:
    """Converts a model of the SDK back to Binance's JSON."""
    if getattr(value, "actual_instance", None) is not None:
        return to_json(value.actual_instance)
    if hasattr(value, "root"):
        return to_json(value.root)
    if isinstance(value, list):
        return [to_json(item) for item in value]
    if isinstance(value, dict):
        return {name: to_json(item) for name, item in value.items()}
    if not hasattr(type(value), "model_fields"):
        return value
    declared = {field.alias or name: getattr(value, name, None) for name, field in type(value).model_fields.items()}
    additional = declared.pop("additional_properties", None) or {}
    return {name: to_json(item) for name, item in (additional | declared).items() if item is not None}


def event_to_json(model: Any) -> Any:
    # The models of user data have no field `e`. Their class names the type of the event.
    class_name = type(getattr(model, "actual_instance", None)).__name__
    return {"e": snake_case(class_name).upper()} | to_json(model)


def snake_case(name: str) -> str:
    return re.sub("(?<=.)[A-Z]", r"_\g<0>", name).lower()
