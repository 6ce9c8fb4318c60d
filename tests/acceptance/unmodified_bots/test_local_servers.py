"""A local server stays hidden from a tested bot if it has a name in /etc/hosts, or starts during the run.

Each test has a hosts file, a /run and a /var/lib of its own, in a mount namespace.
"""

import json
import os

import pytest

BACKTEST = "outcry backtest generated --to 2025-01-01T00:10 --lockstep --patience 10m --json result.json"
TRADE = "exec python3 stateful_bot.py lockstep"

# Both servers note each connection in `reached`, while they run a command.
SERVE = """
import os, shutil, socket, subprocess, sys, threading
def accept(listener):
    while True:
        connection, _ = listener.accept()
        open("reached", "a").close()
        connection.close()
def serve(listener):
    threading.Thread(target=accept, args=[listener], daemon=True).start()
"""
TCP_SERVER = f"""{SERVE}
serve(socket.create_server((sys.argv[1], 5432)))
sys.exit(subprocess.call(sys.argv[2:]))
"""
UNIX_SERVER = f"""{SERVE}
serve(socket.create_server(sys.argv[1], family=socket.AF_UNIX))
sys.exit(subprocess.call(sys.argv[2:]))
"""
# It starts when the bot runs, in a new folder as under systemd. `before` says what there is until then.
LATE_SERVER = f"""{SERVE}
path, before, *command = sys.argv[1:]
folder = os.path.dirname(path)
if before != "nothing":
    os.makedirs(folder, exist_ok=True)
if before == "server":
    serve(socket.create_server(path, family=socket.AF_UNIX))
def start():
    open("pipes/bot-runs").read()
    if folder == "/run":
        os.remove(path)
    elif folder.startswith("/run"):
        shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder, exist_ok=True)
    serve(socket.create_server(path, family=socket.AF_UNIX))
    open("pipes/server-runs", "w").close()
threading.Thread(target=start, daemon=True).start()
sys.exit(subprocess.call(command))
"""
UNIX_CLIENT = "import socket, sys; client = socket.socket(socket.AF_UNIX); client.connect(sys.argv[1]); client.recv(1)"


def with_mounts(shell, script, status=0):
    (shell.folder / "script.sh").write_text(script)
    return shell.run("unshare --map-root-user --mount sh -e script.sh", status)


def result_of(shell):
    return json.loads((shell.folder / "result.json").read_text())


def backtest_with_late_server(shell, path, before, flags="", status=0):
    (shell.folder / "server.py").write_text(LATE_SERVER)
    (shell.folder / "client.py").write_text(UNIX_CLIENT)
    (shell.folder / "pipes").mkdir()
    for name in ["bot-runs", "server-runs"]:
        os.mkfifo(shell.folder / "pipes" / name)
    bot = f"sh -c ': > pipes/bot-runs; cat pipes/server-runs; python3 client.py {path}; {TRADE}'"
    script = f"""
        mount -t tmpfs none /run
        mount -t tmpfs none /var/lib
        python3 server.py {path} {before} {BACKTEST} --share pipes {flags} -- {bot}"""
    return with_mounts(shell, script, status)


@pytest.mark.parametrize("address", ["127.0.0.1", "127.0.1.1"])
def test_a_name_for_a_loopback_address_is_a_local_server(shell, address):
    (shell.folder / "server.py").write_text(TCP_SERVER)
    (shell.folder / "hosts").write_text(f"{address}\tother.test DB.test # a comment\n")

    def backtest(flags, status=0):
        command = f"{BACKTEST} {flags} -- sh -c 'curl -s db.test:5432; {TRADE}'"
        return with_mounts(shell, f"mount --bind hosts /etc/hosts; python3 server.py {address} {command}", status)

    assert "add --forward 5432 to share it" in backtest("", status=1)
    assert result_of(shell)["status"] == "bot-blocked"
    assert not (shell.folder / "reached").exists()
    backtest("--forward 5432")
    assert (shell.folder / "reached").exists()


def test_the_hosts_file_gives_no_address_to_a_venue_or_to_another_machine(shell):
    (shell.folder / "hosts").write_text("""
        127.0.0.9 API.binance.com. new.binance.com venue.test db.test
        ::1 api.binance.com
        192.0.2.7 remote.test
        # 127.0.0.1 comment.test""")
    command = "outcry exec --url http://127.0.0.1:1 --extra-host venue.test -- cp /etc/hosts seen"
    with_mounts(shell, f"mount --bind hosts /etc/hosts; KEY_A=key SECRET_A=secret {command}")
    lines = (shell.folder / "seen").read_text().splitlines()
    assert [line for line in lines if not line.startswith(("127.0.0.1 ", "127.0.0.2 "))] == ["127.0.0.9 db.test"]
    assert "127.0.0.1 comment.test" not in lines


@pytest.mark.parametrize(
    ("path", "before"),
    [
        ("/run/postgresql/.s.PGSQL.5432", "folder"),
        ("/run/redis/any-name.sock", "server"),
        ("/run/db.sock", "server"),
        ("/var/lib/mysql/mysql.sock", "folder"),
    ],
)
def test_a_database_that_starts_or_restarts_during_a_run_is_hidden_and_fails_it(shell, path, before):
    assert f"add --share {path} to share it" in backtest_with_late_server(shell, path, before, status=1)
    assert not (shell.folder / "reached").exists()


def test_a_folder_that_appears_in_run_is_hidden(shell):
    backtest_with_late_server(shell, "/run/redis/redis.sock", "nothing")
    assert not (shell.folder / "reached").exists()


@pytest.mark.parametrize("shared", ["/run/redis", "/run/redis/redis.sock"])
def test_a_shared_database_is_reached_after_its_restart(shell, shared):
    backtest_with_late_server(shell, "/run/redis/redis.sock", "server", f"--share {shared}")
    assert (shell.folder / "reached").exists()


def test_a_database_that_does_not_run_is_only_named(shell):
    (shell.folder / "client.py").write_text(UNIX_CLIENT)
    bot = f"sh -c 'python3 client.py /run/mysqld/mysqld.sock; {TRADE}'"
    with_mounts(shell, f"mount -t tmpfs none /run; mkdir /run/mysqld; {BACKTEST} -- {bot}")
    assert result_of(shell)["unreachable"] == ["/run/mysqld/mysqld.sock"]


def test_the_rest_of_run_is_as_before(shell):
    bot = "cat /run/secrets/key /run/link/key; touch own; test ! -w /run; test ! -w /run/secrets"
    script = f"""
        mount -t tmpfs none /run
        mkdir -p /run/secrets /run/media/bot /run/user
        echo mine > /run/secrets/key
        ln -s ../run/secrets /run/link
        cp stateful_bot.py /run/media/bot
        cd /run/media/bot
        TMPDIR=/run/user {BACKTEST} -- sh -ec '{bot}; {TRADE}'
        test ! -e own"""
    assert "mine\nmine\n" in with_mounts(shell, script)


def test_runs_side_by_side_do_not_hide_the_sockets_of_each_other(shell):
    """If each run did, the eleventh would exceed the limit of hidden sockets."""
    (shell.folder / "server.py").write_text(UNIX_SERVER)
    (shell.folder / "runs.sh").write_text(
        f"""
        mkdir started
        trap 'kill $runs; wait' EXIT
        for run in $(seq 11); do
            {BACKTEST} --share started -- sh -c "touch started/$run; exec sleep 600" &
            runs="$runs $!"
            until [ -e started/$run ]; do kill -0 $! && sleep 0.1 || exit 1; done
        done
        """
    )
    shell.run("python3 server.py $PWD/db sh runs.sh")
    assert len(list((shell.folder / "started").iterdir())) == 11
