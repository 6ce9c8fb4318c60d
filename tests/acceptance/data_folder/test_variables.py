"""Programs load demo.env and exchange.env with or without a shell, and then reach the exchange behind a proxy."""

import re
import sys

import pytest
from support.commands import background, client_environment, run
from support.exchange import reserved_port, serve
from support.paths import ROOT
from support.wait import TIMEOUT_SECONDS

KINDS = {"demo.env": ["--demo", "--no-bots", "--set=demo.extras=none"], "exchange.env": []}
CLIENT = """
import os, httpx
httpx.get(os.environ["BASE_HTTP"] + "/api/v3/ping").raise_for_status()
print(os.environ.get("no_proxy"), os.environ.get("NO_PROXY"))
"""
DOTENV = "import sys, dotenv; dotenv.load_dotenv(sys.argv[1], override=True)"
LOADERS = [
    ["sh", "-c", 'set -a; . "$0"; curl -sf -o /dev/null "$BASE_HTTP/api/v3/ping" && python3 -c "$1"', "FILE", CLIENT],
    ["sh", "-c", 'env $(cat "$0") python3 -c "$1"', "FILE", CLIENT],
    [sys.executable, "-c", DOTENV + CLIENT, "FILE"],
]
# Stands in for `python3 -m venv DIR`, and for the pip that installs the program there.
FAKE_PYTHON = '#!/bin/sh\nmkdir -p "$3/bin" && ln -s /bin/true "$3/bin/pip" && ln -s "$PACKAGE" "$3/bin/outcry"\n'


@pytest.fixture
def proxied():
    """An environment whose proxy accepts no connection."""
    with reserved_port() as port:
        yield client_environment() | {"http_proxy": f"http://127.0.0.1:{port}"}


@pytest.mark.parametrize("name", KINDS)
@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ({}, "localhost,127.0.0.1 localhost,127.0.0.1"),
        ({"NO_PROXY": "a.test, .b.test"}, "a.test,.b.test,127.0.0.1 a.test,.b.test,127.0.0.1"),
        ({"no_proxy": "a.test", "NO_PROXY": "b.test"}, "a.test,127.0.0.1 b.test,127.0.0.1"),
        ({"no_proxy": "127.0.0.1,a.test"}, "127.0.0.1,a.test None"),
        ({"no_proxy": "*"}, "* None"),
        ({"no_proxy": "a.test;<local>;$(a)"}, "a.test,127.0.0.1 a.test,127.0.0.1"),
        ({"no_proxy": "127.0.0.1;a.test"}, "127.0.0.1,a.test 127.0.0.1,a.test"),
    ],
)
def test_each_loader_bypasses_the_proxy_and_keeps_the_users_list(binary, tmp_path, proxied, name, own, expected):
    file = tmp_path / name
    with serve(binary, tmp_path, *KINDS[name], env=proxied | own):
        assert all(re.fullmatch(r"\w+=[\w.,:/-]+", line) for line in file.read_text().splitlines())
        for loader in LOADERS:
            assert run(*(file if word == "FILE" else word for word in loader), env=proxied | own) == expected + "\n"


@pytest.mark.parametrize("name", KINDS)
def test_a_list_that_the_exchange_does_not_know_is_left_alone(binary, tmp_path, name):
    with serve(binary, tmp_path, *KINDS[name], env=client_environment()):
        assert "no_proxy" not in (tmp_path / name).read_text().lower()


def test_an_entry_that_cannot_be_repeated_gets_a_warning(binary, tmp_path, proxied, capfd):
    with serve(binary, tmp_path, env=proxied | {"no_proxy": "<local>"}):
        assert "no_proxy=127.0.0.1\n" in (tmp_path / "exchange.env").read_text()
    assert capfd.readouterr().err.count("no_proxy has `<local>`") == 1


def test_the_next_step_after_the_github_action_reaches_the_exchange(binary, tmp_path, proxied):
    python = tmp_path / "python3"
    python.write_text(FAKE_PYTHON)
    python.chmod(0o755)
    job = proxied | {"no_proxy": "a.test"}
    step = job | {
        "PATH": f"{tmp_path}:{job['PATH']}",
        "PACKAGE": str(binary),
        "SERVE_OPTIONS": f"--no-bots --set=data.runtime_directory={tmp_path}",
        "RUNNER_TEMP": str(tmp_path),
        "GITHUB_ENV": str(tmp_path / "env"),
        "GITHUB_PATH": str(tmp_path / "path"),
    }
    with background([ROOT / "packages/action/start"], env=step) as action:
        assert action.wait(TIMEOUT_SECONDS) == 0
        exported = dict(line.split("=", 1) for line in (tmp_path / "env").read_text().splitlines())
        assert run(sys.executable, "-c", CLIENT, env=job | exported) == "a.test,127.0.0.1 a.test,127.0.0.1\n"
