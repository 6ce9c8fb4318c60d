"""Data that a release has stored opens without loss."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest
from facts import SYMBOL, read_facts
from releases import FOLDER, RELEASES, read, since, unpack
from support.exchange import demo, launch, reserved_port, serve
from support.rest import Admin, Rest
from support.wait import until

PREVIOUS_RULES = 22
IDS_SKIPPED = 10**12
SERVED = [
    *((release, name) for release in RELEASES for name in ["serve", "killed"]),
    *((release, "promoted") for release in since("0.5")),
]
LOGS = [
    *((release, "sim") for release in RELEASES),
    *((release, "market") for release in since("0.2")),
    *((release, "candles") for release in since("0.3")),
]


def test_the_folders_are_those_of_the_listed_releases():
    assert {folder.name for folder in FOLDER.glob("[0-9]*")} == set(RELEASES)


@pytest.mark.parametrize(("release", "name"), SERVED)
def test_a_server_has_the_stored_state(serve_archive, release, name):
    with serve_archive(release, name) as exchange:
        assert_stored_state(release, name, exchange.env["BASE_HTTP"], exchange.env)


@pytest.mark.parametrize("release", since("0.2"))
def test_each_node_of_a_cluster_has_the_stored_state(binary, tmp_path, release):
    data = unpack(release, "cluster", tmp_path)
    command = [binary, "cluster", "--demo", "--listen", "127.0.0.1:0", "--data", data]
    with launch(command, data, ready_file=data / "demo.env") as cluster:
        for node in [1, 2, 3]:
            assert_stored_state(release, "cluster", cluster.env[f"BASE_HTTP_{node}"], cluster.env)


@pytest.mark.parametrize("release", ["0.2", "0.10"])
def test_a_majority_of_an_older_cluster_serves_with_the_rules_of_the_previous_release(binary, tmp_path, release):
    data = unpack(release, "cluster", tmp_path)
    with ExitStack() as stack:
        links = ",".join(f"127.0.0.1:{stack.enter_context(reserved_port())}" for _ in range(3))

        def start(node):
            settings = [f"--set=cluster.node={node}", f"--set=cluster.nodes={links}", "--set=admin.generate_token=true"]
            return stack.enter_context(serve(binary, data / f"node-{node}", *settings))

        # Each waits for the other.
        pool = stack.enter_context(ThreadPoolExecutor())
        for node in list(pool.map(start, [1, 2])):
            # The third node may return with the previous release, so the newest rules must wait.
            assert Admin.of_demo(node.env).call("GET", "state")["rulesVersion"] == PREVIOUS_RULES


@pytest.mark.parametrize("release", since("0.8"))
def test_a_stock_exchange_has_the_stored_state(binary, tmp_path, release):
    data = unpack(release, "stocks", tmp_path)
    with serve(binary, data, "--config", data / "stocks.toml", "--set", "fix.order_entry=127.0.0.1:0") as exchange:
        assert_stored_state(release, "stocks", exchange.env["BASE_HTTP"], exchange.env)


def test_the_last_releases_stock_exchange_starts_without_its_unedited_file(binary, tmp_path):
    data = unpack(RELEASES[-1], "stocks", tmp_path)
    with serve(binary, data, "--stocks", "--set", "fix.order_entry=127.0.0.1:0", cwd=tmp_path) as exchange:
        assert_stored_state(RELEASES[-1], "stocks", exchange.env["BASE_HTTP"], exchange.env)


@pytest.mark.parametrize("release", since("0.11"))
def test_a_short_seller_has_the_stored_debts_and_fills(binary, tmp_path, release):
    data = unpack(release, "shorts", tmp_path)
    with demo(binary, data, "--stocks", "--short-sales", "--set", "report.enabled=true") as exchange:
        account = Rest(exchange.env["BASE_HTTP"], exchange.env["KEY_A"], exchange.env["SECRET_A"])
        balances = account.call("GET", "/api/v3/account")["balances"]
        debts = {row["asset"]: row["borrowed"] for row in balances if float(row["borrowed"])}
        fills = account.call("GET", "/api/v3/myTrades", symbol="STK001", fromId=0)
    expected = json.loads(read(release, "shorts.facts.json"))
    assert debts == expected["debts"]
    assert_same_apart_from_new_fields(fills, expected["fills"], "fills")


@pytest.mark.parametrize(("release", "name"), LOGS)
def test_a_log_replays_to_the_same_hashes_and_verifies(outcry, tmp_path, release, name):
    data = unpack(release, name, tmp_path)
    assert read(release, f"{name}.replay.txt") in outcry("replay", data, "--quiet").stdout
    outcry("verify", data)


@pytest.mark.parametrize("release", since("0.2"))
def test_bundles_backups_market_files_and_history_databases_open(outcry, tmp_path, release):
    folder = unpack(release, "files", tmp_path)
    for command in json.loads(read(release, "commands.json")):
        result = outcry(*command["arguments"], cwd=folder)
        for text in command["prints"]:
            assert text in result.stdout + result.stderr, command["arguments"]


def assert_stored_state(release, name, base_url, env):
    until(lambda: Rest(base_url).request("GET", "/readyz").status == 200, f"{base_url} to be ready")
    if name == "stocks":
        actual = read_facts(base_url, env, with_futures=False, symbol="STK001")
    else:
        actual = read_facts(base_url, env, with_futures=release in since("0.3"))
    stored = json.loads(read(release, f"{name}.facts.json"))
    if name == "killed" and release in since("0.12"):
        # The folder has the file `unsynced` of another boot, so the start assumes a power failure and skips ids.
        stored[f"depth {SYMBOL}"]["lastUpdateId"] += IDS_SKIPPED
    for key, expected in stored.items():
        if key == "symbols" or key.startswith("account "):
            # The demo of a later version may have more symbols and assets.
            for row in expected:
                assert row in actual[key], key
        else:
            assert_same_apart_from_new_fields(actual[key], expected, key)


def assert_same_apart_from_new_fields(actual, expected, where):
    # Some rows are stored as JSON text.
    if isinstance(expected, str) and expected.startswith("{"):
        expected = json.loads(expected)
    if isinstance(expected, dict):
        assert isinstance(actual, dict), where
        for field, value in expected.items():
            assert field in actual, where
            assert_same_apart_from_new_fields(actual[field], value, f"{where}.{field}")
    elif isinstance(expected, list):
        assert isinstance(actual, list) and len(actual) == len(expected), where
        for index, value in enumerate(expected):
            assert_same_apart_from_new_fields(actual[index], value, f"{where}[{index}]")
    else:
        assert actual == expected, where
