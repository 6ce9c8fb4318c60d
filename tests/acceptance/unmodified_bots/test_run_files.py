"""A tested bot sees the user's files and cannot change them, so each run starts from the same ones."""

import json
from pathlib import Path

import pytest
from support.paths import ROOT

BOT = "python3 stateful_bot.py"
SINGLE = "outcry backtest generated --to 2025-01-01T00:10"
COMPARISON = f"{SINGLE} --vary SIZE=0.01,0.02 --json result.json"
CERTIFY = "outcry certify --only restart --market-time 0s --report result.json"


# It counts the connections to a socket in `reached`, while it runs a command.
SERVER = """
import socket, subprocess, sys, threading
def serve(listener):
    while True:
        connection, _ = listener.accept()
        with open("reached", "a") as file:
            print(file=file)
        connection.close()
threading.Thread(target=serve, args=[socket.create_server(sys.argv[1], family=socket.AF_UNIX)], daemon=True).start()
sys.exit(subprocess.call(sys.argv[2:]))
"""
CLIENT = "import socket, sys; client = socket.socket(socket.AF_UNIX); client.connect(sys.argv[1]); client.recv(1)"
# These two start the command in their arguments as a test's bot, and print what a failed test would.
START_BOT_IN_PYTHON = f"""
import sys
sys.path.insert(0, "{ROOT}/packages/python/src")
from outcry.testing import Server
with Server() as server, server.exchange() as exchange:
    exchange.start_bot(sys.argv[1:]).wait()
    print(exchange.report())
"""
START_BOT_IN_NODE = f"""
import {{ once }} from 'node:events';
import {{ Server }} from '{ROOT}/packages/npm/testing.js';
const server = await Server.start();
const exchange = await server.exchange();
await once(await exchange.startBot(process.argv.slice(2)), 'close');
console.log(await exchange.report());
await exchange.close();
await server.stop();
"""
READ_ONLY_RULE = "a tested bot's files are read-only"


def as_root(script):
    """The script may mount. It must have no double quote."""
    return f'unshare --map-root-user --mount sh -ec "{script}"'


def kept_files(shell):
    kept = Path(result_of(shell)["runFiles"])
    return {str(file.relative_to(kept)): file.read_text() for file in kept.rglob("*") if not file.is_dir()}


def result_of(shell):
    return json.loads((shell.folder / "result.json").read_text())


@pytest.mark.parametrize("temporary", ["$PWD/tmp", "$PWD", "$PWD/.."], ids=["inside", "the same", "outside"])
def test_each_run_trades_and_keeps_its_files_while_the_users_stay(shell, temporary):
    (shell.folder / "settings").write_text("mine\n")
    (shell.folder / "notes").write_text("mine too\n")
    (shell.folder / "prices").write_text("only opened\n")
    script = f"echo $SIZE >> settings; : <> prices; rm notes; mkdir -p __pycache__; touch __pycache__/a; exec {BOT}"
    printed = shell.run(f"TMPDIR={temporary} {COMPARISON} -- sh -ec '{script}'")
    result = result_of(shell)
    assert [run["total"]["fills"] for run in result["runs"]] == [1, 1]
    assert f"(settings, state.json) is in {result['runFiles']}" in printed
    kept = Path(result["runFiles"])
    assert kept_files(shell) == {
        "1-SIZE=0.01-seed=7/settings": "mine\n0.01\n",
        "1-SIZE=0.01-seed=7/state.json": "0.01",
        "2-SIZE=0.02-seed=7/settings": "mine\n0.02\n",
        "2-SIZE=0.02-seed=7/state.json": "0.02",
    }
    assert len(list(kept.iterdir())) == 2
    assert [(shell.folder / name).read_text() for name in ["settings", "notes"]] == ["mine\n", "mine too\n"]
    assert not (shell.folder / "state.json").exists()


def test_the_commands_of_one_scenario_share_its_files(shell):
    flags = "--before 'echo before >> steps' --ask 'echo ask >> steps; echo {}'"
    printed = shell.run(f"{CERTIFY} {flags} -- sh -c 'echo start >> steps; exec {BOT}' || true")
    kept = Path(result_of(shell)["runFiles"])
    assert f"is in {kept}" in printed
    steps = [file.read_text().split() for file in kept.glob("*/steps")]
    assert {tuple(step for step in run if step != "ask") for run in steps} == {
        ("before", "start"),
        ("before", "start", "start"),
    }
    assert any("ask" in run for run in steps)
    assert not (shell.folder / "steps").exists()


def test_a_start_that_only_shows_the_bots_kind_leaves_no_state(shell):
    move_clock = 'curl -s -H "Authorization: Bearer $ADMIN_TOKEN" --json @end.json $BASE_HTTP/admin/v1/clock'
    (shell.folder / "end.json").write_text('{"action": "run", "until": "end"}')
    shell.run(f"{COMPARISON} -- sh -c 'echo start >> steps; {move_clock}'")
    assert [run["mode"] for run in result_of(shell)["runs"]] == ["lockstep"] * 2
    assert [file.read_text() for file in Path(result_of(shell)["runFiles"]).glob("*/steps")] == ["start\n"] * 2


@pytest.mark.parametrize("flags", ["", "--seeds 2", "--seeds 2 --no-isolate"])
def test_no_run_changes_or_inherits_files_of_its_script_its_home_or_the_temporary_folder(shell, flags):
    folders = ["scripts", "home/.bot", "tmp"]
    for folder in [*folders, "current"]:
        (shell.folder / folder).mkdir(parents=True, exist_ok=True)
        (shell.folder / folder / "count").write_text("mine\n")
    (shell.folder / "scripts/bot.sh").write_text("""
        for file in count "$(dirname "$0")/count" ~/.bot/count "$TMPDIR/count"; do echo bot >> "$file"; done
        exec python3 ../stateful_bot.py""")
    command = f"{SINGLE} {flags} --json ../result.json -- sh -e {shell.folder}/scripts/bot.sh"
    printed = shell.run(f"export HOME=$PWD/home; cd current; {command}")
    counts = [text for name, text in kept_files(shell).items() if name.endswith("count")]
    assert counts == ["mine\nbot\n"] * (8 if flags else 4)
    assert f"(count, state.json, {shell.folder}/home/.bot/count, " in printed
    assert [file.read_text() for file in shell.folder.glob("[cs]*/count")] == ["mine\n"] * 2
    assert [(shell.folder / folder / "count").read_text() for folder in folders] == ["mine\n"] * 3


def test_other_files_are_read_only_unless_they_are_shared(shell):
    mount = "mount -t tmpfs none /mnt; mkdir /mnt/data; ln -s /mnt/data data"
    bot = f"sh -c 'touch data/new /dev/null; exec {BOT}'"
    runs = f"{SINGLE} -- {bot}; test ! -e data/new; {SINGLE} --share data -- {bot}; test -e data/new"
    assert shell.run(as_root(f"{mount}; {runs}")).count(READ_ONLY_RULE) == 1


@pytest.mark.parametrize(
    ("command", "status"),
    [
        (f"{SINGLE} --", 1),
        (f"{COMPARISON} --", 1),
        (f"{CERTIFY} --", 2),
        ("outcry drill bot --runs 1 --", 1),
        ("python3 start_bot.py", 0),
        ("node start_bot.mjs", 0),
    ],
    ids=["backtest", "comparison", "certify", "drill", "start_bot", "startBot"],
)
def test_a_bot_that_fails_at_a_read_only_file_is_told_the_rule_and_the_flag(shell, command, status):
    (shell.folder / "start_bot.py").write_text(START_BOT_IN_PYTHON)
    (shell.folder / "start_bot.mjs").write_text(START_BOT_IN_NODE)
    # The error is far from the end of the output.
    (shell.folder / "bot.sh").write_text("touch /mnt/state.json; seq 2000; exit 1")
    script = f"mount -t tmpfs none /mnt; OUTCRY_BINARY=$PWD/outcry {command} sh bot.sh"
    printed = shell.run(as_root(script), status)
    assert READ_ONLY_RULE in printed
    assert "--share" in printed


@pytest.mark.parametrize("command", [SINGLE, f"{SINGLE} --seeds 2"], ids=["backtest", "comparison"])
@pytest.mark.parametrize("output", ["", "> output 2>&1; cat output"], ids=["pipe", "file"])
def test_a_bot_that_goes_on_without_its_database_file_is_told_the_rule(shell, command, output):
    (shell.folder / "state.json").touch()
    (shell.folder / "save.py").write_text("import sqlite3; sqlite3.connect('/mnt/orders.db')")
    script = f"mount -t tmpfs none /mnt; {command} -- sh -c 'python3 save.py; exec {BOT}' {output}"
    assert READ_ONLY_RULE in shell.run(as_root(script))


def test_without_layers_a_read_only_error_is_not_blamed_on_the_rule(shell):
    script = f"mount -t tmpfs -o ro none /mnt; {COMPARISON} --no-isolate -- touch /mnt/state.json"
    assert READ_ONLY_RULE not in shell.run(as_root(script), status=1)


def test_the_bots_two_streams_stay_apart(shell):
    bot = f"sh -c 'echo first stream; echo second stream >&2; exec {BOT}'"
    printed = shell.run(f"{SINGLE} -- {bot} 2> errors")
    assert "first stream" in printed
    assert "second stream" not in printed
    assert "second stream" in (shell.folder / "errors").read_text()


def test_a_shared_path_must_exist(shell):
    assert "--share nowhere: it does not exist" in shell.run(f"{SINGLE} --share nowhere -- {BOT}", status=2)


@pytest.mark.parametrize("path", ["db", "$PWD/db", "/mnt/db"], ids=["relative", "in a layer", "read-only"])
def test_a_socket_is_hidden_and_its_lack_fails_the_run_unless_a_flag_names_it(shell, path):
    (shell.folder / "server.py").write_text(SERVER)
    (shell.folder / "client.py").write_text(CLIENT)
    socket = path if "/" in path else f"./{path}"

    def backtest(flags, status=0):
        command = f"{SINGLE} --json result.json {flags} -- sh -c 'python3 client.py {path}; exec {BOT}'"
        return shell.run(as_root(f"mount -t tmpfs none /mnt; rm -f db; python3 server.py {path} {command}"), status)

    assert "/db to share it, or --without /" in backtest("", status=1)
    assert result_of(shell)["status"] == "bot-blocked"
    backtest(f"--without {socket}")
    assert not (shell.folder / "reached").exists()
    backtest(f"--share {socket}")
    assert (shell.folder / "reached").read_text() == "\n"


def test_a_bot_may_put_its_own_socket_where_the_live_bot_has_one(shell):
    (shell.folder / "server.py").write_text(SERVER)
    (shell.folder / "client.py").write_text(CLIENT)
    bot = f"sh -ec 'rm db; python3 server.py db python3 client.py db; exec {BOT}'"
    shell.run(f"python3 server.py $PWD/db {SINGLE} -- {bot}; test -S db")
    assert not (shell.folder / "reached").exists()


@pytest.mark.parametrize("command", [COMPARISON, CERTIFY], ids=["comparison", "certify"])
def test_without_isolation_each_run_starts_in_a_copy(shell, command):
    (shell.folder / "bot.log").write_text("mine\n")
    printed = shell.run(f"{command} --no-isolate -- sh -c 'echo start >> bot.log; exec {BOT}' || true")
    assert "have changed" not in printed
    assert all(run["total"]["fills"] == 1 for run in result_of(shell).get("runs", []))
    assert "mine\nstart\n" in kept_files(shell).values()
    assert (shell.folder / "bot.log").read_text() == "mine\n"
    assert not (shell.folder / "state.json").exists()


@pytest.mark.parametrize(
    "folder",
    ["home/.cache", "home/.local/state", "home/Library/Application Support", "home/Documents", "disk", "named"],
)
def test_without_isolation_the_usual_places_of_state_are_private(shell, folder):
    state = shell.folder / folder / "mybot/state"
    state.parent.mkdir(parents=True)
    state.write_text("mine\n")
    # These use up the limit of the home itself.
    (shell.folder / "home").mkdir(exist_ok=True)
    for number in range(2_000):
        (shell.folder / f"home/{number}").touch()
    (shell.folder / "home/.config").symlink_to(shell.folder / "disk")
    seen = {"disk": "$HOME/.config", "named": "$XDG_CACHE_HOME"}.get(folder, folder.replace("home", "$HOME"))
    (shell.folder / "current").mkdir()
    (shell.folder / "current/bot.sh").write_text(f"""
        test "$(cat "{seen}/mybot/state")" = mine
        echo bot >> "{seen}/mybot/state"
        mkdir "{seen}/new"
        exec python3 ../stateful_bot.py""")
    variables = "HOME=$PWD/home XDG_CACHE_HOME=$PWD/named"
    shell.run(f"export {variables}; cd current; {COMPARISON} --no-isolate -- sh -e bot.sh")
    assert state.read_text() == "mine\n"
    assert not (shell.folder / folder / "new").exists()


@pytest.mark.parametrize(("command", "status"), [(COMPARISON, 1), (CERTIFY, 2)], ids=["comparison", "certify"])
def test_a_change_that_a_copy_cannot_keep_apart_fails_the_result(shell, command, status):
    printed = shell.run(f"truncate -s 17M large; {command} --no-isolate -- sh -c 'echo >> large; exec {BOT}'", status)
    assert "have changed: large. " in printed
    assert "because of --no-isolate" in printed
    assert all(run["total"] is None for run in result_of(shell).get("runs", []))


@pytest.mark.parametrize("start", [".", "/"])
def test_a_folder_with_a_mount_is_private_too(shell, start):
    (shell.folder / "count").write_text("mine\n")
    mount = "mkdir 'a disk'; mount -t tmpfs none 'a disk'; echo mine > 'a disk/count'; ln -s 'a disk' disk"
    bot = f"sh -ec 'touch new; cd {shell.folder}; echo bot | tee -a count disk/count; exec {BOT}'"
    command = f"{SINGLE} --json {shell.folder}/result.json -- {bot}"
    shell.run(as_root(f"{mount}; (cd {start}; {command}; test ! -e new); ! grep bot count disk/count"))
    assert [text for name, text in kept_files(shell).items() if name.endswith("count")] == ["mine\nbot\n"] * 2


def test_a_temporary_folder_that_cannot_hold_an_overlay_holds_copies(shell):
    mount = "mkdir a b c; mount -t overlay none -o lowerdir=a,upperdir=b,workdir=c,userxattr tmp"
    shell.run(as_root(f"{mount}; {COMPARISON} -- {BOT}"))
    assert [run["total"]["fills"] for run in result_of(shell)["runs"]] == [1, 1]
    assert not (shell.folder / "state.json").exists()


@pytest.mark.parametrize("flags", ["", "--no-isolate"])
def test_caches_and_the_programs_own_output_are_no_change(shell, flags):
    (shell.folder / "state.json").touch()
    caches = "mkdir -p __pycache__ build; touch __pycache__/$SIZE build/CACHEDIR.TAG build/$SIZE"
    output = "2>&1 | { sh -c 'until [ -e build ] || [ -e result.json ]; do sleep 0.02; done; echo; cat' > output; }"
    shell.run(f"set -o pipefail; {COMPARISON} {flags} -- sh -c '{caches}; exec {BOT}' {output}")
    assert result_of(shell)["runFiles"] is None
    assert not list((shell.folder / "tmp").glob("outcry-runs-*"))


def test_a_single_backtest_starts_a_sleeping_bot_once_and_repeats_its_result(shell):
    for _ in range(2):
        assert "started again" not in shell.run(f"{SINGLE} --json result.json -- {BOT}")
        assert result_of(shell)["fills"] == 1
    assert kept_files(shell) == {"run/state.json": "0.01"}


def test_a_restart_for_lockstep_gets_fresh_layers(shell):
    assert "started again" in shell.run(f"{SINGLE} --json result.json -- {BOT} lockstep")
    assert result_of(shell)["fills"] == 1


def test_without_isolation_a_bot_is_not_started_again_on_its_own_state(shell):
    printed = shell.run(f"{SINGLE} --no-isolate -- {BOT} lockstep", status=2)
    assert "placed orders and written state.json" in printed
    assert "with --lockstep" in printed


def test_without_isolation_a_second_start_may_append_to_its_log_but_not_read_it(shell):
    script = f"echo start >> bot.log; rm -f state.json; exec {BOT} lockstep"
    assert "started again" in shell.run(f"{SINGLE} --no-isolate -- sh -c '{script}'")
    assert "written bot.log" in shell.run(f"{SINGLE} --no-isolate -- sh -c 'cat bot.log; {script}'", status=2)


def test_without_isolation_a_change_behind_a_link_fails_the_comparison_unless_it_is_shared(shell):
    mount = "mount -t tmpfs none /mnt; ln -sfn /mnt data"
    bot = f"sh -c 'echo start >> data/steps; exec {BOT}'"
    assert "have changed: /mnt/steps" in shell.run(as_root(f"{mount}; {COMPARISON} --no-isolate -- {bot}"), status=1)
    shell.run(as_root(f"{mount}; {COMPARISON} --no-isolate --share data -- {bot}"))
