"""Each run of a comparison or of `certify` starts from the folder as the user left it."""

import json
from pathlib import Path

import pytest

BOT = "python3 stateful_bot.py"
SINGLE = "outcry backtest generated --to 2025-01-01T00:10"
COMPARISON = f"{SINGLE} --vary SIZE=0.01,0.02 --json result.json"
CERTIFY = "outcry certify --only restart --market-time 0s --report result.json"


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
    assert f"is in {result['runFiles']}" in printed
    kept = Path(result["runFiles"])
    assert {str(file.relative_to(kept)): file.read_text() for file in kept.rglob("*") if not file.is_dir()} == {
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


def test_a_server_is_reachable_through_its_socket_in_the_folder(shell):
    listen = "import socket, subprocess, sys; s = socket.socket(socket.AF_UNIX); s.bind(sys.argv[1]); s.listen()"
    (shell.folder / "server.py").write_text(f"{listen}; sys.exit(subprocess.call(sys.argv[2:]))")
    (shell.folder / "client.py").write_text("import socket; socket.socket(socket.AF_UNIX).connect('db')")
    shell.run(f"python3 server.py $PWD/db {COMPARISON} -- sh -ec 'python3 client.py; exec {BOT}'")


@pytest.mark.parametrize(("command", "status"), [(COMPARISON, 1), (CERTIFY, 2)], ids=["comparison", "certify"])
def test_a_change_of_a_shared_folder_fails_the_result_and_is_not_reverted(shell, command, status):
    printed = shell.run(f"{command} --no-isolate -- {BOT}", status)
    assert "have changed: state.json. " in printed
    assert "because of --no-isolate" in printed
    assert all(run["total"] is None for run in result_of(shell).get("runs", []))
    assert (shell.folder / "state.json").exists()


def test_a_folder_that_cannot_have_an_overlay_is_watched(shell):
    script = f"mkdir disk; mount -t tmpfs none disk; {COMPARISON} -- {BOT}"
    printed = shell.run(f'unshare --map-root-user --mount sh -ec "{script}"', status=1)
    assert "have changed: state.json. " in printed
    assert "no mounts in the folder" in printed


@pytest.mark.parametrize("flags", ["", "--no-isolate"])
def test_caches_and_the_programs_own_output_are_no_change(shell, flags):
    (shell.folder / "state.json").touch()
    caches = "mkdir -p __pycache__ build; touch __pycache__/$SIZE build/CACHEDIR.TAG build/$SIZE"
    output = "2>&1 | { sh -c 'until [ -e build ] || [ -e result.json ]; do sleep 0.02; done; echo; cat' > output; }"
    shell.run(f"set -o pipefail; {COMPARISON} {flags} -- sh -c '{caches}; exec {BOT}' {output}")
    assert result_of(shell)["runFiles"] is None
    assert not list((shell.folder / "tmp").glob("outcry-runs-*"))


def test_a_single_backtest_starts_a_sleeping_bot_once(shell):
    assert "started again" not in shell.run(f"{SINGLE} --json result.json -- {BOT}")
    assert result_of(shell)["fills"] == 1


def test_a_single_backtest_does_not_start_a_bot_again_on_its_own_state(shell):
    printed = shell.run(f"{SINGLE} -- {BOT} lockstep", status=2)
    assert "placed orders and written state.json" in printed
    assert "with --lockstep" in printed


def test_a_second_start_may_append_to_its_log_but_not_read_it(shell):
    order = f"rm -f state.json; exec {BOT} lockstep"
    assert "started again" in shell.run(f"{SINGLE} -- sh -c 'echo start >> bot.log; {order}'")
    assert "written bot.log" in shell.run(f"{SINGLE} -- sh -c 'cat bot.log; echo start >> bot.log; {order}'", status=2)


def test_a_change_behind_a_link_fails_the_comparison(shell, tmp_path_factory):
    elsewhere = tmp_path_factory.mktemp("elsewhere")
    (shell.folder / "data").symlink_to(elsewhere)
    printed = shell.run(f"{COMPARISON} -- sh -c 'echo start >> data/steps; exec {BOT}'", status=1)
    assert f"have changed: {elsewhere}/steps" in printed
