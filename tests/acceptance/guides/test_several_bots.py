"""Runs the commands of the guide to several bots as they are written."""

import json

from support.commands import background
from support.manual import blocks
from support.wait import until

PAGE = "docs/guides/several-bots.md"
BOTS = ["maker", "alice", "bob"]


def standings(terminal):
    accounts = json.loads(terminal.run("outcry account list --json"))["accounts"]
    return {account["name"]: account for account in accounts}


def test_three_bots_are_ranked_and_play_a_second_round(terminal):
    serve, start_bots, show, reset = (text for _, text in blocks(PAGE, "sh"))
    with (
        terminal.serve(serve),
        background(["sh", "-ec", f"{start_bots}\nwait"], cwd=terminal.folder, env=terminal.env),
    ):

        def all_have_traded(round_number):
            listed = standings(terminal)
            bots = [listed.get(name, {}) for name in BOTS]
            return all(bot.get("round") == round_number and bot["fills"] > 0 for bot in bots)

        until(lambda: all_have_traded(1), "fills in the first round")
        [(_, shown)] = blocks(PAGE, "text")
        table = terminal.run(show)
        assert table.split("\n")[0].split() == shown.split("\n")[0].split()
        assert all(name in table for name in BOTS) and "demo-maker" not in table
        assert "a new one has begun for 3 accounts" in terminal.run(reset)
        until(lambda: all_have_traded(2), "fills in the second round")


def test_a_bot_gets_only_the_key_of_its_account(terminal):
    with terminal.serve("outcry serve --demo --no-bots") as exchange:
        terminal.run("outcry account add alice bob")
        copied = '. outcry-data/accounts/bob.env; export OF_BOB="$SECRET_A"'
        exported = f'{copied}; set -a; . outcry-data/demo.env; MY_TOKEN="$ADMIN_TOKEN"; set +a'
        seen = terminal.run(f"{exported}; outcry exec --account alice --secret-env API_SECRET -- env")
        variables = dict(line.split("=", 1) for line in seen.splitlines() if "=" in line)
        own = (terminal.folder / "outcry-data/accounts/alice.env").read_text()
        assert f"KEY_A={variables['KEY_A']}\n" in own and f"SECRET_A={variables['API_SECRET']}\n" in own
        assert not {"OF_BOB", "MY_TOKEN", "ADMIN_TOKEN", "KEY_B", "KEY_ED", "PEM_ED", "FIX_SENDER_A"} & set(variables)
        assert all(exchange.env[name] not in seen for name in ["SECRET_A", "SECRET_B", "ADMIN_TOKEN"])
        assert exchange.env["KEY_B"] in terminal.run("outcry exec --account demo-b -- printenv KEY_A")
        refused = terminal.run("outcry exec --account alise -- true 2>&1 || echo status $?")
        assert "take one of alice" in refused and "status 125" in refused
