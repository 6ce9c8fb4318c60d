"""Runs the commands of the guide on futures as they are written."""

import json

from support.manual import block, blocks

PAGE = "docs/guides/futures.md"


def test_a_position_is_opened_pays_funding_and_is_liquidated(terminal):
    serve, *steps = (text for _, text in blocks(PAGE, "sh"))
    (terminal.folder / "buy.py").write_text(block(PAGE, "python", "buy.py"))
    with terminal.serve(serve):
        bought, *responses = terminal.run("".join(steps)).splitlines()
    given, _, (funded,), _, account = map(json.loads, responses)
    assert bought.startswith("long 0.01 at "), bought
    assert [round(float(it["liquidationPrice"]), 2) for it in (given, funded)] == [95.48, 96.48], responses
    wallet = next(it for it in account["balances"] if it["asset"] == "USDT.F")
    assert (account["positions"], float(wallet["free"])) == ([], 9950), account
