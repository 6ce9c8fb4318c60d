"""The web UI and the manual have the same recipe for ccxt, and the banner names the page."""

import ccxt
import pytest
from support.exchange import demo
from support.loopback import only_loopback
from support.paths import ROOT
from support.rest import send


def test_the_recipe_is_the_same_everywhere_and_keeps_the_exceptions_of_futures(binary, tmp_path, capfd):
    with demo(binary, tmp_path) as exchange, only_loopback():
        env = exchange.env
        banner = capfd.readouterr().err
        assert "outcry docs start/clients" in banner
        assert "def point" not in banner
        of_web_ui = send("GET", env["BASE_HTTP"] + "/page/ccxt-recipe.txt", {}).body.decode()
        assert of_web_ui in (ROOT / "docs/start/clients.md").read_text()

        pasted = {}
        exec(of_web_ui, pasted)
        client = pasted["point"](
            ccxt.binanceusdm({"apiKey": env["KEY_A"], "secret": env["SECRET_A"]}), env["BASE_HTTP"]
        )
        with pytest.raises(ccxt.InvalidOrder, match="-2022"):
            client.create_market_sell_order("SOL/USDT:USDT", 1, {"reduceOnly": True})
