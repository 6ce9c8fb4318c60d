"""The banner, the web UI and the manual have the same recipe for ccxt."""

import re

import ccxt
import pytest
from support.exchange import demo
from support.loopback import only_loopback
from support.paths import ROOT
from support.rest import send


def test_the_recipe_is_the_same_everywhere_and_keeps_the_exceptions_of_futures(binary, tmp_path, capfd):
    with demo(binary, tmp_path) as exchange, only_loopback():
        env = exchange.env
        of_banner = re.search(r"^import json.*?return exchange\n", capfd.readouterr().err, re.S | re.M)[0]
        of_web_ui = send("GET", env["BASE_HTTP"] + "/page/ccxt-recipe.txt", {}).body.decode()
        assert of_banner == of_web_ui.replace("http://127.0.0.1:8080", env["BASE_HTTP"])
        assert of_web_ui in (ROOT / "docs/start/clients.md").read_text()

        pasted = {}
        exec(of_banner, pasted)
        client = pasted["point"](ccxt.binanceusdm({"apiKey": env["KEY_A"], "secret": env["SECRET_A"]}))
        with pytest.raises(ccxt.InvalidOrder, match="-2022"):
            client.create_market_sell_order("SOL/USDT:USDT", 1, {"reduceOnly": True})
