"""The exchange that each command takes in each situation (docs/reference/commands.md).

Each exchange has an account, a symbol and a port of its own, so a command succeeds only if it reaches the expected one.
"""

from typing import NamedTuple

import pytest

# `{flags}` names the exchange. After `&&` comes a check of what the command has reached.
WATCH = [
    "top {flags} >out && grep :{port} out",
    "top --ready {flags}",
    "requests --once {flags}",
    "fault list {flags}",
]
CHANGE = [
    "deposit USDT=1 --account {account} {flags}",
    "move {symbol} 1% {flags}",
    "phase trading {symbol} {flags}",
    "fault add timeout-placed {flags} && outcry fault list --data {folder} | grep active",
    "fault remove --all {flags} && outcry fault list --data {folder} | grep 'no rules'",
]
LOAD = ["load --symbol {symbol} --rate 10 --seconds 1 --connections 1 --warm-up 0 {flags} >out || grep offered out"]
READ = [
    "state --account {account} {flags}",
    "replay {flags} >out && grep 'account {account}' out",
    "inspect {flags} >out && grep $(head -n 1 {folder}/node | cut -c 9-) out",
]
COPY = [
    "backup copy {flags} && outcry state copy --account {account} && rm -r copy",
    "verify {flags}",
]
CONFIGURATION = """
admin = {{ generate_token = true }}
faults = {{ enabled = true }}
server = {{ request_log = true }}
demo = {{ extras = [] }}
instrument = [{{ symbol = "{symbol}", base = "X", quote = "USDT", reference_price = 100, generated = true }}]
account = [{{ name = "{account}" }}]
"""


class Exchange(NamedTuple):
    port: int
    # The folder in which it is started, and its data folder from there.
    started_in: str
    data: str
    flags: str

    @property
    def names(self):
        folder = f"{self.started_in}/{self.data}"
        return {"port": self.port, "folder": folder, "symbol": f"X{self.port}", "account": f"of-{self.port}"}

    def start(self, user):
        (user.folder / self.started_in).mkdir(parents=True, exist_ok=True)
        file = user.folder.parent / f"{self.port}.toml"
        file.write_text(CONFIGURATION.format(**self.names))
        flags = f"--config {file} --data {self.data} --listen {self.port} {self.flags}"
        started = user.serve(f"env -C {self.started_in} outcry serve {flags}")
        assert started.has_succeeded, started.text


DEMO = "--demo --no-bots --symbols BTCUSDT"
DEFAULT = Exchange(8081, ".", "outcry-data", DEMO)
SECOND = Exchange(8082, ".", "second", DEMO)
OWN = Exchange(8083, ".", "own", "")
BELOW = Exchange(8084, "projects/bot", "outcry-data", DEMO)
OWN_ELSEWHERE = Exchange(8085, "../venue", "own", "")
OF_TEST = Exchange(8086, "../test", "data", f"{DEMO} --set data.private=true")
THIRD = Exchange(8087, "../third", "outcry-data", DEMO)
DEMO_OUTSIDE = Exchange(8088, ".", "../demo-data", DEMO)
OWN_OUTSIDE = Exchange(8089, ".", "../own-data", "")
# It has the address that a command could assume.
ELSEWHERE = Exchange(8080, "../other", "outcry-data", DEMO)

# The texts of errors.
STOPPED = "is stopped"
SEVERAL = "several exchanges fit"
NAME_IT = "--data"
NONE = "outcry"


class Situation(NamedTuple):
    stopped: list[Exchange]
    running: list[Exchange]
    # For each group of commands: the exchange that it takes, or its error.
    watch: Exchange | str
    change: Exchange | str
    load: Exchange | str
    read: Exchange | str
    copy: Exchange | str
    flags: str = ""


SITUATIONS = {
    "the default demo": Situation([], [DEFAULT, ELSEWHERE], *[DEFAULT] * 5),
    "it is stopped": Situation([DEFAULT], [ELSEWHERE], *[STOPPED] * 3, DEFAULT, DEFAULT),
    "a project below": Situation([DEFAULT], [BELOW], *[STOPPED] * 3, DEFAULT, DEFAULT),
    "a second demo": Situation([], [DEFAULT, SECOND], *[DEFAULT] * 5),
    "only the second demo runs": Situation([DEFAULT], [SECOND], *[SECOND] * 4, SEVERAL),
    "a demo with its data outside": Situation([DEFAULT], [DEMO_OUTSIDE], *[DEMO_OUTSIDE] * 4, SEVERAL),
    "an own one with its data outside": Situation(
        [DEFAULT], [OWN_OUTSIDE], *[OWN_OUTSIDE] * 2, NAME_IT, OWN_OUTSIDE, SEVERAL
    ),
    "an own exchange": Situation([], [OWN, ELSEWHERE], OWN, OWN, NAME_IT, OWN, OWN),
    "an own one that is stopped": Situation([OWN], [ELSEWHERE], *[STOPPED] * 3, OWN, OWN),
    "an own one and a demo": Situation([], [OWN, DEFAULT], DEFAULT, SEVERAL, SEVERAL, DEFAULT, DEFAULT),
    "a demo elsewhere": Situation([], [ELSEWHERE], *[ELSEWHERE] * 4, NAME_IT),
    "two demos elsewhere": Situation([], [THIRD, ELSEWHERE], ELSEWHERE, SEVERAL, SEVERAL, ELSEWHERE, NAME_IT),
    "an own one elsewhere": Situation([], [OWN_ELSEWHERE], *[NAME_IT] * 5),
    "a test's exchange": Situation([], [OF_TEST], *[NONE] * 5),
    "a test's exchange and a demo": Situation([], [ELSEWHERE, OF_TEST], *[ELSEWHERE] * 4, NAME_IT),
    "a named one": Situation([], [OWN_ELSEWHERE, DEFAULT], *[OWN_ELSEWHERE] * 5, "--data ../venue/own"),
    "a named one that is stopped": Situation([OWN], [ELSEWHERE], *[STOPPED] * 3, OWN, OWN, "--data own"),
}


@pytest.mark.parametrize("name", SITUATIONS)
def test_each_command_takes_the_expected_exchange(user, name):
    situation = SITUATIONS[name]
    for exchange in situation.stopped:
        exchange.start(user)
        user.must("STOP")
    for exchange in situation.running:
        exchange.start(user)
    groups = [WATCH, CHANGE, LOAD, READ, COPY]
    for commands, expected in zip(groups, situation[2:7], strict=True):
        for command in commands:
            if isinstance(expected, Exchange):
                user.must("outcry " + command.format(flags=situation.flags, **expected.names))
                continue
            for exchange in situation.running:
                line = "outcry " + command.split(" &&")[0].format(flags=situation.flags, **exchange.names)
                result = user.take(line)
                assert not result.has_succeeded, f"{line}\n{result.text}"
                assert expected in result.text, f"{line}\n{result.text}"


@pytest.mark.parametrize("command", ["standby promote --force", "repair", "unarchive"])
def test_a_command_that_could_do_harm_never_looks_elsewhere(user, command):
    ELSEWHERE.start(user)
    result = user.take(f"outcry {command}")
    assert not result.has_succeeded
    assert "this folder has no exchange" in result.text


def test_a_file_does_not_lead_to_another_exchange_that_has_taken_its_address(user):
    user.must("outcry serve --stocks", "outcry phase closed --config stocks.toml", "STOP", "mkdir ../other")
    assert user.serve("env -C ../other outcry serve --stocks").has_succeeded
    for command in ["phase trading", "deposit USD=1 --account bob", "top --ready", "load --seconds 1"]:
        result = user.take(f"outcry {command} --config stocks.toml")
        assert not result.has_succeeded
        assert "another one has its address" in result.text
