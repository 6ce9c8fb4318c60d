"""`exec`, `certify` and `backtest` work inside a container that has only loopback, and no further rights."""

import shutil
import socket
import tempfile

import pytest
from conftest import KEYS

NO_NETWORK = ["--network", "none", "--dns", "127.0.0.1"]


@pytest.fixture
def inside(binary, stand_in, call):
    def inside(*arguments, options=NO_NETWORK, program="/outcry-program", status=0):
        mount = ["--volume", f"{binary}:/outcry-program:ro", "--entrypoint", program]
        return call(stand_in.program, "run", *options, *mount, stand_in.image, *arguments, status=status)

    return inside


@pytest.mark.parametrize(
    "options",
    [NO_NETWORK, [*NO_NETWORK, "--user", "root"], ["--network", "none", "--user", "root"]],
    ids=["user", "root", "root without --dns"],
)
def test_a_ccxt_bot_trades_at_binances_names(inside, options):
    printed = inside("exec", *KEYS, "--", "python3", "bot.py", "once", options=options)
    assert all(line in printed for line in ["status closed", "streamed bid", "no other name"])
    assert printed.count("blocked api.venue.test: ") == 1
    assert "home.test" not in printed


@pytest.mark.parametrize("user", ["bot", "root"])
def test_certify_and_backtest_run_on_simulated_time(inside, user):
    options, bot = [*NO_NETWORK, "--user", user], [*KEYS, "--", "python3", "bot.py"]
    printed = inside("certify", "--only", "timeout-placed", "--jobs", "4", *bot, options=options, status=1)
    assert "FAILED" in printed.upper()
    assert "one copy of the bot runs at a time" in printed
    assert "run in real time" not in printed
    market = ["generated", "--to", "2025-01-02", "--skip-idle", "--json", "-"]
    printed = inside("backtest", *market, *bot, options=[*options, "--env", "PAUSE=3600"])
    assert '"fills": 24' in printed


def test_a_bot_that_leaves_its_process_group_does_not_outlive_its_run(inside):
    commands = ["--restarts", "--before", 'test -n "$BINANCE_SECRET"', "--", "sh", "-c", "timeout 45 python3 bot.py; :"]
    printed = inside("certify", "--only", "timeout-placed", *KEYS, *commands, status=1)
    assert "one bot at a time" not in printed


@pytest.mark.parametrize(
    ("options", "advice"),
    [([], "--network none"), (["--network", "none"], "--dns 127.0.0.1")],
    ids=["another interface", "a remote name server"],
)
def test_the_bot_is_not_started_in_another_container(inside, options, advice):
    printed = inside("exec", "--", "echo", "RAN", options=options, status=125)
    assert advice in printed
    assert "RAN" not in printed


def test_the_bot_is_not_started_beside_the_engines_socket(inside, tmp_path):
    with socket.create_server(str(tmp_path / "s"), family=socket.AF_UNIX):
        options = [*NO_NETWORK, "--user", "root", "--volume", f"{tmp_path}/s:/run/docker.sock"]
        assert "leave its container through /run/docker.sock" in inside(
            "exec", "--", "true", options=options, status=125
        )


def test_a_second_bot_is_rejected_and_one_after_it_is_not(inside):
    script = "$0 exec -- sh -c '$0 exec -- echo FIRST || :' $0; $0 exec -- echo SECOND"
    printed = inside("-c", script, "/outcry-program", program="sh")
    assert "one bot at a time" in printed
    assert ("FIRST" in printed, "SECOND" in printed) == (False, True)


def test_a_named_file_of_cas_gets_only_the_newest_one(inside):
    fetch = (
        "import ssl, urllib.request as request; own = ssl.create_default_context(cafile='/tmp/own.pem'); "
        "request.urlopen('https://api.binance.com/api/v3/time', context=own)"
    )
    once = f'$0 exec --ca-bundle /tmp/own.pem -- python3 -c "{fetch}"; grep -c BEGIN /tmp/own.pem'
    script = f"echo own > /tmp/own.pem; {once}; {once}; head -1 /tmp/own.pem"
    printed = inside("-ec", script, "/outcry-program", program="sh")
    *_, first, second, own = (line for line in printed.splitlines() if not line.startswith("outcry:"))
    assert (first, own) == (second, "own")


@pytest.mark.usefixtures("system")
def test_a_program_with_file_capabilities_isolates_a_bot_on_simulated_time(binary, call):
    # Another user cannot enter the folders of the tests.
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        shutil.chown(folder, 1234)
        program = shutil.copy(binary, folder)
        call("/usr/sbin/setcap", "cap_net_raw+ep", program)
        as_user = ["setpriv", "--reuid=1234", "--regid=1234", "--clear-groups", "env", f"--chdir={folder}"]
        ping = "/usr/bin/curl -fsS https://api.binance.com/api/v3/time"
        market = ["generated", "--to", "2025-01-02", "--skip-idle"]
        bot = ["sh", "-c", f"{ping}; sleep 7200; {ping}; sleep 99999"]
        printed = call(*as_user, f"TMPDIR={folder}", program, "backtest", *market, "--", *bot)
    assert '"serverTime":17356968' in printed
