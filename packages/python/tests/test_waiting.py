"""Tests that a mistake in a test cannot make it pass, and of waiting in an event loop."""

import asyncio

import pytest


async def never():
    return False


def test_a_result_that_is_always_true_is_an_error(exchange):
    for condition in [never, lambda: (it for it in []), lambda: exchange.open_orders]:
        with pytest.raises(TypeError, match="wait_for_async|always true"):
            exchange.wait_for(condition)
    with pytest.raises(TypeError, match="cannot be async"):
        exchange.fault("order.place", fail="busy", on_hit=never)


def test_an_unknown_name_is_an_error(exchange):
    assert exchange.requests("order.cancel") == exchange.requests("/fapi/v1/leverageBracket") == []
    for method in ["order.plaec", "/api/v3/order"]:
        with pytest.raises(ValueError, match="no request is named"):
            exchange.requests(method)
    with pytest.raises(ValueError, match="LONG"):
        exchange.position("LTCUSDT", "long")


def test_a_bot_in_the_same_event_loop_runs_during_the_wait(exchange):
    async def bot():
        exchange.order("LTCUSDT", "BUY", 90, 1)

    async def run():
        task = asyncio.create_task(bot())
        assert len(await exchange.wait_for_async(exchange.open_orders, timeout=60)) == 1
        await task
        for condition, message in [(never, "returned False"), (asyncio.Event().wait, "did not return")]:
            with pytest.raises(AssertionError, match=message):
                await exchange.wait_for_async(condition, timeout=0)

    asyncio.run(run())
