"""`outcry exec` and the commands that test a bot lead Binance's URLs to the exchange, and nowhere else."""

import signal
import subprocess

import pytest
from support.paths import ROOT

PING = "curl -fsS https://api.binance.com/api/v3/ping"
NODE_CLIENTS = ["ccxt", "@binance/spot", "binance", "binance-api-node", "node-binance-api"]


@pytest.mark.parametrize(
    "bot",
    [f"python3 clients.py {it}" for it in ["ccxt_rest", "ccxt_websocket", "python_binance", "binance_sdk"]]
    + [f"node clients.mjs {it}" for it in NODE_CLIENTS],
)
def test_a_client_trades_at_its_default_urls(shell, bot):
    printed = shell.run(f"HTTPS_PROXY=http://127.0.0.1:1 timeout 120 outcry exec -- {bot}")
    assert "canceled" in printed.lower().splitlines()


@pytest.mark.parametrize(
    "bot",
    [
        "java Ping.java",
        "wget -qO- https://www.binance.com/api/v3/time",
        "env -u CURL_CA_BUNDLE -u SSL_CERT_FILE curl -sS https://api.binance.com/api/v3/time",
    ],
)
def test_a_client_with_the_systems_certificates_connects(shell, bot):
    assert "serverTime" in shell.run(f"outcry exec -- {bot}")


def test_a_client_that_asks_only_for_ipv4_finds_the_hosts(shell):
    assert "127.0.0.1" in shell.run("outcry exec -- getent ahostsv4 api.binance.com")


def test_a_blocked_host_is_named_once_and_can_be_added(shell):
    twice = "curl -sS https://api.binance.test/api/v3/time https://api.binance.test/api/v3/time"
    printed = shell.run(f"outcry exec -- {twice}", status=6)
    assert printed.count("blocked api.binance.test: if it serves Binance's API, add --extra-host") == 1
    printed = shell.run(f"outcry exec --extra-host api.binance.test -- {twice}")
    assert printed.count("serverTime") == 2
    assert "blocked api" not in printed


@pytest.mark.parametrize(
    ("command", "status"),
    [("exec", 0), ("certify --only calm", 1), ("backtest BTCUSDT_1m.csv --speed 1", 1)],
)
def test_the_flags_of_the_account_mean_the_same_in_every_command(shell, command, status):
    shell.run(f"outcry {command} --funds USDT=1000,BTC=0.5 --fee 0.02%,0.04% -- python3 account.py", status)
    accounts = {file.read_text() for file in shell.folder.rglob("account.txt")}
    assert accounts == {"BTC 0.5 USDT 1000.0 maker 0.0002 taker 0.0004"}


def test_the_host_name_selects_spot_or_futures(shell):
    spot = "stream.binance.com:9443 stream.testnet.binance.vision demo-stream.binance.com"
    futures = "fstream.binance.com stream.binancefuture.com demo-fstream.binance.com"
    printed = shell.run(f"outcry exec -- python3 clients.py hosts {spot} {futures}")
    assert "spot spot spot futures futures futures" in printed


def test_another_server_is_reachable_only_if_it_is_forwarded(shell):
    query = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/5432 && echo >&3 && head -c1 <&3'"
    assert "refused" in shell.run(f"python3 with_database.py outcry exec -- {query}", status=1)
    assert shell.run(f"python3 with_database.py outcry exec --forward 5432 -- {query}").endswith("!")


@pytest.mark.parametrize("command", ["exec", "backtest BTCUSDT_1m.csv --speed 1"])
def test_a_published_port_leads_to_the_bot_from_loopback_only(shell, command):
    printed = shell.run(f"""
        outcry {command} --publish 8000,9000:8000 -- python3 -m http.server --bind 127.0.0.1 8000 &
        until curl -fs 127.0.0.1:8000/Ping.java > /dev/null; do kill -0 $!; done
        curl -fsS 127.0.0.1:9000/Ping.java
        curl -s 127.0.0.2:9000 || echo only loopback
        kill $!; wait $! || true
        outcry exec --publish 8000 -- echo free again""")
    assert "class Ping" in printed
    assert "only loopback" in printed
    assert "free again" in printed


def test_it_uses_the_exchange_of_a_data_folder_and_changes_nothing_outside(shell):
    shell.run(f"""
        outcry serve --demo --no-bots --data data --set tls.mode=off --ready-file ready &
        trap 'kill $!' EXIT
        until [ -e ready ]; do kill -0 $!; done
        . data/demo.env
        outside() {{ cat /etc/hosts $(python3 -m certifi) /proc/self/mounts; }}
        outside > before
        mkfifo done
        outcry exec --data data --key-env K --secret-env S -- sh -c 'echo $K $S $(id -u) $({PING}); cat done' | (
            read inside; outside > during; : > done
            [ "$inside" = "$KEY_A $SECRET_A 1000 {{}}" ])
        cmp before during""")
    assert "is stopped" in shell.run("outcry exec --data data -- true", status=125)


def test_input_signals_and_the_exit_status_pass_through_and_nothing_is_left(shell):
    shell.run("echo 7 | outcry exec -- sh -c 'read status; exit $status'", status=7)
    assert "/dev/pts/" in shell.run("""python3 -c 'import pty; pty.spawn("outcry exec -- tty".split())' </dev/null""")
    assert "cannot start missing" in shell.run("outcry exec -- missing", status=127)
    for sent in [signal.SIGTERM, signal.SIGKILL]:
        with shell.start("exec outcry exec -- sh -c 'echo; exec tail -f /dev/null'", stderr=subprocess.PIPE) as bot:
            bot.stdout.readline()
            bot.send_signal(sent)
            bot.communicate()
        assert bot.returncode == -sent
    assert not list((shell.folder / "tmp").iterdir())


@pytest.mark.parametrize(
    ("command", "status"),
    [("exec", 125), ("certify", 2), ("backtest BTCUSDT_1m.csv", 2), ("drill bot", 1)],
)
def test_with_a_network_and_without_namespaces_the_bot_is_not_run(shell, command, status):
    # The limit belongs to the new user namespace alone, and both ends of the link stay in the new network.
    link = "PATH=$PATH:/usr/sbin:/sbin ip link add eth0 type veth peer name eth1"
    script = f"{link}; echo 0 > /proc/sys/user/max_user_namespaces; outcry {command} -- touch ran"
    printed = shell.run(f"unshare --map-root-user --net sh -ec '{script}'", status)
    assert "sysctl user.max_user_namespaces=" in printed
    assert ("or add --no-isolate" in printed) == (command != "exec")
    assert not (shell.folder / "ran").exists()


def test_a_fixture_starts_an_isolated_bot(shell):
    (shell.folder / "test_bot.py").write_text("""
def test_bot(exchange):
    assert exchange.start_bot(["python3", "clients.py", "binance_sdk"], isolate=True).wait() == 0
    assert len(exchange.requests("order.place")) == 1
""")
    shell.run(f"OUTCRY_BINARY=$PWD/outcry PYTHONPATH={ROOT}/packages/python/src pytest -p outcry.fixture test_bot.py")
