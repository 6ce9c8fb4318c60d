"""`--image` runs a command in the bot's image, and leaves its results on the host."""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
from conftest import KEYS
from support.commands import background
from support.paths import ROOT


@pytest.fixture
def outcry(binary, engine):
    return lambda command, *arguments: [
        binary,
        command,
        "--engine",
        engine.program,
        "--image",
        engine.image,
        *arguments,
    ]


def test_a_command_runs_in_the_current_folder_with_volumes_and_variables(outcry, call, here, tmp_path):
    (here / "note").write_text("of the folder\n")
    (tmp_path / "other").write_text("of the volume\n")
    options = ["--volume", "../other:/etc/other:ro", "--env", "TOKEN=top secret", *KEYS]
    script = "cat note /etc/other; echo ${#TOKEN}; grep -c : /proc/net/dev; python3 /app/bot.py once; exit 7"
    printed = call(*outcry("exec", *options, "--", "sh", "-c", script), status=7)
    assert "of the folder\nof the volume\n10\n" in printed
    assert all(line in printed for line in ["user 1234", "status closed", "streamed bid", " --network none "])
    assert "top secret" not in printed
    assert [path.name for path in here.iterdir()] == ["note"]


def test_certify_runs_the_images_own_command_and_hands_over_its_results(binary, outcry, call, here, tmp_path):
    reports = ["--report", "report.html", "--report", tmp_path / "report.json"]
    printed = call(*outcry("certify", "--only", "timeout-placed", *KEYS, *reports), status=1)
    assert "run in real time" not in printed
    assert "timeout-placed" in (here / "report.html").read_text()
    assert (here / "report.html").stat().st_uid == os.getuid()
    (kept, *_) = re.findall(r'"folder": ?"([^"]+)"', (tmp_path / "report.json").read_text())
    assert (Path(kept) / "record.jsonl").exists()
    shutil.rmtree(Path(kept).parent)
    again = shlex.split(re.search(r"outcry (certify .*)", printed[printed.rindex("outcry certify --only") :])[1])
    assert "--image" in again
    assert "--" not in again
    again[again.index("timeout-placed")] = "calm"
    call(binary, *again)


def test_a_backtest_reads_and_writes_files_outside_the_current_folder(binary, outcry, call, here, tmp_path):
    candles = shutil.copy(ROOT / "clients/examples/BTCUSDT_1h.csv", tmp_path)
    options = [candles, "--from", "2024-03-01", "--to", "2024-03-02", "--skip-idle", *KEYS]
    call(*outcry("backtest", *options, "--env", "PAUSE=3600", "--json", "../result.json", "--data", "data"))
    assert json.loads((tmp_path / "result.json").read_text())["fills"] == 24
    call(binary, "verify", "data")
    call(*outcry("backtest", *options, "--vary", "PAUSE=3600,7200", "--csv", "runs.csv"))
    assert len((here / "runs.csv").read_text().splitlines()) == 3


def test_ctrl_c_stops_the_bot_with_one_signal(outcry, where):
    bot = "trap 'echo stopped; exit 3' TERM; trap 'echo interrupted' INT; echo started; while :; do sleep 0.1; done"
    command = outcry("exec", "--", "sh", "-c", bot)
    with background(command, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, **where) as process:
        assert process.stdout.readline() == "started\n"
        os.killpg(process.pid, signal.SIGINT)
        assert (process.stdout.read(), process.wait()) == ("stopped\n", 3)


@pytest.mark.parametrize(
    ("arguments", "advice"),
    [
        (["--linux-program", "/etc/passwd"], "cargo xtask package --target"),
        (["--publish", "8080"], "use Compose"),
        (["--volume", "./missing:/missing"], "--volume ./missing"),
    ],
)
def test_what_cannot_work_is_rejected_before_the_start(binary, stand_in, call, arguments, advice):
    command = [binary, "exec", "--engine", stand_in.program, "--image", stand_in.image, *arguments]
    assert advice in call(*command, status=125)


def test_an_image_for_another_processor_needs_its_own_program(binary, stand_in, call, tmp_path):
    (described,) = json.loads(Path(stand_in.image).read_text())
    other = {"amd64": "arm64", "arm64": "amd64"}[described["Architecture"]]
    (tmp_path / "image.json").write_text(json.dumps([described | {"Architecture": other}]))
    printed = call(binary, "certify", "--engine", stand_in.program, "--image", tmp_path / "image.json", status=2)
    assert f"a static Linux build of outcry for {other}" in printed
    assert f"--linux-program dist/{other}/outcry" in printed


def test_a_dynamic_program_uses_no_library_of_the_image(outcry, call):
    """The packaged program is static, so `echo` takes its place. The simulated clock would load libpthread."""
    variables = ["--env=LD_DEBUG=files", "--env=LD_PRELOAD=libpthread.so.0"]
    printed = call(*outcry("exec", "--linux-program=/bin/echo", *variables, "--", "true"))
    assert "\nexec --host-flags=" in printed
    loaded = re.findall(r"calling init: (\S+)", printed)[-3:]
    assert loaded == ["/outcry/ld.so", "/outcry/lib/libc.so.6", "/outcry/lib/libpthread.so.0"]


def test_arguments_go_to_the_entry_point(outcry, call):
    assert "user 1234 in /app" in call(*outcry("exec", "--use-entrypoint", *KEYS, "--", "bot.py", "once"))


def test_the_log_of_a_bot_that_crashes_reaches_the_host(outcry, call):
    printed = call(*outcry("certify", "--", "sh", "-c", "echo one; echo two; exit 1"), status=2)
    log = Path(re.search(r"/tmp/outcry-bot-\w+\.log", printed)[0])
    assert log.read_text().endswith("one\ntwo\n")
    log.unlink()


def test_a_bot_keeps_simulated_time_after_its_entry_point_gives_up_root(outcry, call):
    bot = ["--user=root", *KEYS, "--", "su", "bot", "-c", "touch $BOT_DIR/state && exec python3 /app/bot.py"]
    market = ["generated", "--to", "2025-01-02", "--skip-idle", "--json", "-", "--env=PAUSE=3600"]
    assert '"fills": 24' in call(*outcry("backtest", *market, *bot))
    call(*outcry("certify", "--only=calm", "--clock=simulated", *bot))


def test_a_launcher_in_the_container_is_not_rejected(outcry, call, here):
    (here / "pm2").symlink_to("/bin/echo")
    assert "\nstart bot.js\n" in call(*outcry("exec", "--", "./pm2", "start", "bot.js"))


COMPARISON = ["backtest", "generated", "--to=2025-01-01T02:00", "--skip-idle", "--vary=PAUSE=1800,3600"]


def test_each_run_starts_in_a_copy_whose_changes_reach_the_host(outcry, call, here):
    here.chmod(0o777)
    (here / "settings.json").write_text("{}")
    script = "test -e settings.json; mkdir state; echo >> state/position.json; exec python3 /app/bot.py"
    for command in [["certify", "--only=calm"], COMPARISON, COMPARISON[:-1]]:
        printed = call(*outcry(*command, *KEYS, "--", "sh", "-ec", script))
        kept = Path(re.search(r"\(state/position.json\) is in (/tmp/outcry-runs-\w+)", printed)[1])
        assert list(kept.glob("*/state/position.json"))
        shutil.rmtree(kept)
    assert not (here / "state").exists()


def test_a_file_that_reaches_later_runs_fails_the_result(outcry, call, here):
    here.chmod(0o777)
    script = "echo >> /outcry/current/position.json; exec python3 /app/bot.py"
    for command, status in [(["certify", "--only=calm"], 2), (COMPARISON, 1)]:
        printed = call(*outcry(*command, *KEYS, "--", "sh", "-c", script), status=status)
        assert "have changed: position.json. " in printed


def test_each_run_starts_from_the_files_of_the_image_and_a_restart_keeps_them(outcry, call, tmp_path):
    counts = tmp_path / "counts"
    counts.touch()
    counts.chmod(0o666)
    count = "echo >> ~/starts; echo >> /tmp/starts; cat ~/starts /tmp/starts | wc -l >> /counts"
    bot = ["--jobs=3", f"--volume={counts}:/counts", *KEYS, "--", "sh", "-c", f"{count}; exec python3 /app/bot.py"]
    call(*outcry("backtest", "generated", "--to=2025-01-01T02:00", "--skip-idle", "--vary=PAUSE=1800,3600", *bot))
    assert counts.read_text().split() == ["2", "2"]
    printed = call(*outcry("certify", "--only=restart", "--clock=simulated", *bot), status=1)
    assert set(counts.read_text().split()) == {"2", "4"}
    assert not any(text in printed for text in ["at a time", "may differ", "real clock"])
    assert not list(tmp_path.glob("*.volume"))
    shutil.rmtree(re.search(r"/tmp/outcry-certify-\w+", printed)[0])
