"""No daemon outside the namespaces starts a program for a bot under `outcry exec`."""

import pytest

LISTEN = """python3 -c '
import socket, sys, time
servers = [socket.create_server(path, family=socket.AF_UNIX) for path in sys.argv[1:]]
open("listening", "w").close()
time.sleep(600)
'"""
CONNECT = """python3 -c '
import socket, sys
print("reached:", *(path for path in sys.argv[1:] if socket.socket(socket.AF_UNIX).connect_ex(path) == 0))
'"""


@pytest.mark.parametrize(
    ("command", "status"),
    [("exec", 125), ("certify --isolate", 2), ("backtest BTCUSDT_1m.csv --isolate", 2), ("drill bot --isolate", 1)],
)
def test_a_launcher_is_rejected_with_the_alternative(shell, command, status):
    printed = shell.run(f"outcry {command} -- env A=1 /nowhere/tmux new -d bot", status)
    assert "real Binance" in printed
    assert "tmux new 'outcry exec -- " in printed


def test_a_script_cannot_reach_a_running_tmux_server_wherever_its_socket_is(shell):
    printed = shell.run("""
        tmux -f /dev/null -S "$PWD/odd name" new -d 'sleep 600'
        trap 'tmux -S "$PWD/odd name" kill-server' EXIT
        sh -c 'tmux -S "$PWD/odd name" new -d true && echo outside works'
        outcry exec -- sh -c 'tmux -S "$PWD/odd name" has-session || echo inside fails'""")
    assert "outside works" in printed
    assert "inside fails" in printed


def test_tmux_in_a_script_starts_the_bot_inside_where_it_stays_connected(shell):
    (shell.folder / "start.sh").write_text(
        "tmux -f /dev/null new -d 'cat go; curl -sS https://api.binance.com/api/v3/time >result 2>&1'"
    )
    printed = shell.run("""
        export TMUX_TMPDIR=$PWD
        tmux -f /dev/null new -d 'sleep 600'
        trap 'tmux kill-server' EXIT
        mkfifo go result
        set -o pipefail
        # The path of a socket has at most 107 bytes.
        TMPDIR=/tmp outcry exec -- sh start.sh 2>&1 | cat
        : > go
        cat result""")
    assert "stay isolated and connected until they end: tmux" in printed
    assert "serverTime" in printed


def test_the_sockets_of_daemons_are_hidden_and_that_of_a_database_is_not(shell):
    sockets = "engine.sock run/bus run/systemd/private run/podman/podman.sock home/.pm2/rpc.sock run/database.sock"
    printed = shell.run(f"""
        mkdir -p run/systemd run/podman home/.pm2
        {LISTEN} {sockets} &
        trap 'kill $!' EXIT
        until [ -e listening ]; do kill -0 $!; done
        {CONNECT} {sockets}
        export DOCKER_HOST=unix://$PWD/engine.sock XDG_RUNTIME_DIR=$PWD/run HOME=$PWD/home
        outcry exec -- {CONNECT} {sockets}""")
    reached = [line for line in printed.splitlines() if line.startswith("reached:")]
    assert reached == [f"reached: {sockets}", "reached: run/database.sock"]


def test_the_socket_that_starts_windows_programs_is_hidden(shell):
    printed = shell.run(f"""
        {LISTEN} 17_interop &
        trap 'kill $!' EXIT
        until [ -e listening ]; do kill -0 $!; done
        export WSL_INTEROP=$PWD/17_interop
        outcry exec -- {CONNECT} 17_interop
        outcry exec -- sh -c 'echo "variable: ${{WSL_INTEROP-none}}"'""")
    assert "reached:\n" in printed
    assert "variable: none" in printed
