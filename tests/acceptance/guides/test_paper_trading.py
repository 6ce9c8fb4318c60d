"""Runs the commands of the guide on paper trading. A second local exchange takes the place of Binance."""

import json
from urllib.request import Request, urlopen

from support.commands import background
from support.exchange import demo
from support.manual import blocks
from support.wait import until


def open_orders(env):
    headers = {"Authorization": f"Bearer {env['ADMIN_TOKEN']}"}
    with urlopen(Request(f"{env['BASE_HTTP']}/admin/v1/accounts/demo-a", headers=headers)) as response:
        return json.load(response)["openOrders"]


def test_a_bot_trades_in_a_mirrored_market(binary, terminal, tmp_path):
    serve, start_bot, check_results = (text for _, text in blocks("docs/guides/paper-trading.md", "sh"))
    with demo(binary, tmp_path / "source") as source:
        with (
            terminal.serve(serve, binance=(source.env["BASE_WS"], source.env["BASE_HTTP"])) as exchange,
            background(["sh", "-ec", start_bot], cwd=terminal.folder, env=terminal.env) as bot,
        ):
            # The source's prices are random, so this test does not wait for a fill.
            until(lambda: open_orders(exchange.env) or bot.poll() is not None, "an order of the bot")
            assert bot.poll() is None
            printed = terminal.run(check_results)
    assert '"tradingProfit"' in printed
    assert '"state":"following"' in printed
