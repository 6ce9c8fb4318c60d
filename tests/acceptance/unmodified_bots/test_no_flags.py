"""Without any flag, a tested bot reaches only the exchange, and each result names what else it has tried."""

import json

import pytest

# It plays a venue on another address of this network, and a database. It notes each connection in `reached`.
SERVERS = """
import socket, subprocess, sys, threading
def serve(listener):
    while True:
        connection, _ = listener.accept()
        with open("reached", "a") as file:
            print(listener.getsockname()[0], file=file)
        connection.close()
for address in [("127.0.0.9", 8443), ("127.0.0.1", 5432)]:
    threading.Thread(target=serve, args=[socket.create_server(address)], daemon=True).start()
sys.exit(subprocess.call(sys.argv[1:]))
"""
BOT = """
curl -s venue.test 127.0.0.9:8443 localhost:5432 192.0.2.7:443 '[2001:db8::7]:443'
curl -s $BASE_HTTP/api/v3/time
exec sleep 99999
"""
UNREACHABLE = ["192.0.2.7:443", "[2001:db8::7]:443", "localhost:5432", "localhost:8443", "venue.test"]
BACKTEST = "backtest generated --to 2025-01-01T01:00 --skip-idle"
REPORTS = "--json result.json --report result.html"


@pytest.fixture
def bot(shell):
    (shell.folder / "servers.py").write_text(SERVERS)
    (shell.folder / "bot.sh").write_text(BOT)
    return lambda command, status=0: shell.run(f"python3 servers.py outcry {command} -- sh bot.sh", status)


@pytest.mark.parametrize(
    ("command", "status"),
    [
        (f"{BACKTEST} {REPORTS}", 0),
        (f"{BACKTEST} {REPORTS} --seeds 2", 0),
        ("certify --only calm --market-time 0s --report result.json --report result.html --report result.xml", 2),
    ],
    ids=["backtest", "comparison", "certify"],
)
def test_each_result_names_what_the_bot_could_not_reach(shell, bot, command, status):
    printed = bot(f"{command} --without 5432,8443", status)
    assert not (shell.folder / "reached").exists()
    assert json.loads((shell.folder / "result.json").read_text())["unreachable"] == UNREACHABLE
    for result in [printed, *(file.read_text() for file in shell.folder.glob("result.*"))]:
        assert all(f"blocked {host}" in result for host in UNREACHABLE)
        assert "add --forward 5432" in result


@pytest.mark.parametrize(
    ("command", "status"),
    [(f"{BACKTEST} {REPORTS}", 1), (f"{BACKTEST} {REPORTS} --seeds 2", 1), ("certify --report result.json", 2)],
    ids=["backtest", "comparison", "certify"],
)
def test_a_run_that_lacked_a_local_server_fails(shell, bot, command, status):
    printed = bot(f"{command} --without 8443", status)
    assert not (shell.folder / "reached").exists()
    result = (shell.folder / "result.json").read_text()
    assert all("add --forward 5432 to share it, or --without 5432" in text for text in [printed, result])
    assert "--without 8443" not in printed
    assert '"complete": true' not in result
    assert json.loads(result).get("scenarios", []) == []


def test_exec_keeps_the_status_of_a_bot_that_lacked_a_local_server(bot, shell):
    (shell.folder / "bot.sh").write_text("curl -s localhost:5432; exit 0")
    assert "add --forward 5432" in bot("exec")


def test_a_bot_may_wait_for_its_own_server_on_a_port_that_is_in_use(bot, shell):
    (shell.folder / "bot.sh").write_text("""
        curl -s localhost:5432
        python3 -c 'import socket; at = "127.0.0.1", 5432; own = socket.create_server(at); socket.create_connection(at)'
        curl -s $BASE_HTTP/api/v3/time
        exec sleep 99999""")
    bot(BACKTEST)


def test_the_key_has_the_bots_names_without_isolation_too(shell):
    bot = """sh -ec 'test "$KEY $SECRET" = "$KEY_A $SECRET_A"; exec python3 stateful_bot.py'"""
    shell.run(f"outcry {BACKTEST} --no-isolate --key-env KEY --secret-env SECRET -- {bot}")


def test_a_port_is_named_even_if_the_bot_ends_at_once(shell):
    result = shell.backtest("--lockstep -- bash -c ': </dev/tcp/127.0.0.1/6379'", status=1)
    assert result["unreachable"] == ["localhost:6379"]


def test_a_host_that_the_bot_calls_only_after_a_fault_is_named(shell):
    (shell.folder / "bot.sh").write_text(
        "test -e started && curl -s alerts.test; touch started; exec python3 stateful_bot.py"
    )
    printed = shell.run("outcry certify --only restart --market-time 0s -- sh bot.sh || true")
    assert "blocked alerts.test (1 time)" in printed


def test_one_port_is_opened_with_forward_and_all_with_no_isolate(shell, bot):
    assert "localhost:5432" not in bot(f"{BACKTEST} --forward 5432 --without 8443")
    assert (shell.folder / "reached").read_text().split() == ["127.0.0.1"]
    (shell.folder / "reached").unlink()
    assert "blocked" not in bot(f"{BACKTEST} --no-isolate")
    assert (shell.folder / "reached").read_text().split() == ["127.0.0.9", "127.0.0.1"]


@pytest.mark.parametrize("flag", ["--isolate", "--forward 5432", "--without 5432", "--image bot"])
def test_a_flag_of_the_isolation_rules_out_no_isolate(shell, flag):
    assert "cannot be used with" in shell.run(f"outcry certify --no-isolate {flag} -- true", status=2)


def test_the_bot_reaches_an_exchange_that_listens_on_all_addresses(shell):
    bot = "sh -c 'curl -fsS $BASE_HTTP/api/v3/time; exec sleep 99999'"
    assert "serverTime" in shell.run(f"outcry {BACKTEST} --listen 0.0.0.0:9100 --set server.demo_remote=true -- {bot}")
