"""Trades through python-binance."""

import asyncio
import json
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any

from binance import AsyncClient, BinanceSocketManager, Client
from binance.exceptions import BinanceAPIException
from contract import SYMBOL, Account
from support.loopback import redirect
from support.rest import ApiError
from support.wait import TIMEOUT_SECONDS
from trader import Trader

METHODS = {
    "account": "futures_account",
    "algo": "futures_create_order",
    "all_orders": "futures_get_all_orders",
    "balance": "futures_account_balance",
    "batch": "futures_place_batch_order",
    "brackets": "futures_leverage_bracket",
    "cancel": "futures_cancel_order",
    "cancel_algo": "futures_cancel_algo_order",
    "cancel_all": "futures_cancel_all_open_orders",
    "change_margin": "futures_change_position_margin",
    "commission_rate": "futures_commission_rate",
    "countdown": "futures_countdown_cancel_all",
    "depth": "futures_order_book",
    "exchange_info": "futures_exchange_info",
    "force_orders": "futures_liquidation_orders",
    "funding_rate": "futures_funding_rate",
    "income": "futures_income_history",
    "mark_price": "futures_mark_price",
    "modify": "futures_modify_order",
    "open_algos": "futures_get_open_algo_orders",
    "open_orders": "futures_get_open_orders",
    "order": "futures_create_order",
    "position_mode": "futures_get_position_mode",
    "positions": "futures_position_information",
    "query": "futures_get_order",
    "query_algo": "futures_get_algo_order",
    "set_leverage": "futures_change_leverage",
    "set_margin_type": "futures_change_margin_type",
    "set_position_mode": "futures_change_position_mode",
    "symbol_config": "futures_symbol_config",
    "trades": "futures_account_trades",
}


class PythonBinanceTrader(Trader):
    def __init__(self, env: Mapping[str, str], account: Account) -> None:
        self.env, self.account = env, account
        self.client = redirected(Client, env)(account.rest.key, account.rest.secret, {"timeout": TIMEOUT_SECONDS})

    def send(self, request: str, parameters: dict[str, Any]) -> Any:
        return call_method(getattr(self.client, METHODS[request]), **parameters)

    def transfer(self, direction: str, amount: str) -> Any:
        return call_method(self.client.universal_transfer, type=direction, asset="USDT", amount=amount)

    @asynccontextmanager
    async def subscribe(self) -> AsyncIterator[list[Any]]:
        events: list[Any] = []
        async with async_client(self.env, self.account) as client, AsyncExitStack() as cleanup:
            manager = redirected(BinanceSocketManager, self.env)(client)
            for socket in [
                manager.futures_user_socket(),
                manager.symbol_mark_price_socket(SYMBOL),
                manager.aggtrade_futures_socket(SYMBOL),
                manager.futures_multiplex_socket([f"{SYMBOL.lower()}@depth@100ms"], category="public"),
                manager.futures_multiplex_socket([f"{SYMBOL.lower()}@forceOrder"], category="market"),
            ]:
                await socket.connect()
                cleanup.push_async_callback(close, socket)
                await wait_until_subscribed(socket)
                cleanup.callback(asyncio.create_task(collect(socket, events)).cancel)
            yield events


@asynccontextmanager
async def async_client(env: Mapping[str, str], account: Account) -> AsyncIterator[AsyncClient]:
    client = await redirected(AsyncClient, env).create(account.rest.key, account.rest.secret)
    try:
        yield client
    finally:
        await close(client.ws_future)
        await client.close_connection()


def redirected(base: type, env: Mapping[str, str]) -> Any:
    """A subclass in which all URLs, which are class constants, lead to the exchange under test."""
    urls = {name: redirect(getattr(base, name).replace("{}", ""), env) for name in dir(base) if name.endswith("_URL")}
    return type(base.__name__, (base,), urls)


def call_method(method: Callable[..., Any], **parameters: Any) -> Any:
    try:
        return method(**parameters)
    except BinanceAPIException as error:
        raise ApiError(error.status_code, error.code, error.message) from error


async def wait_until_subscribed(socket: Any) -> None:
    await socket.ws.send(json.dumps({"method": "LIST_SUBSCRIPTIONS", "id": 1}))
    while "result" not in await socket.recv():
        pass


async def collect(socket: Any, events: list[Any]) -> None:
    while True:
        message = await socket.recv()
        events.append(message.get("data", message))


async def close(socket: Any) -> None:
    # Unless its connection closes too, the library waits up to 10 seconds for another message.
    if socket.ws:
        await asyncio.gather(socket.close(), socket.ws.close())
