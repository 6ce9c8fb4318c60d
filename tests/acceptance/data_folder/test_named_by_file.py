"""A configuration file leads a command to the data folder of its exchange."""

import subprocess

import pytest
from support.commands import run
from support.exchange import launch, reserved_port

FILE = """
admin.token = "a-token-that-is-long-enough"
server.listen = "127.0.0.1:{port}"
data = {{ directory = "{folder}/data", {more} }}
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "20"
"""


@pytest.mark.parametrize("more", ['runtime_directory = "{folder}"', "private = true"])
def test_load_finds_an_exchange_whose_file_has_the_token(binary, tmp_path, more):
    file, ready, elsewhere = tmp_path / "exchange.toml", tmp_path / "ready", tmp_path / "elsewhere"
    elsewhere.mkdir()
    load = [binary, "load", "--config", file, "--seconds=1", "--rate=10"]
    with reserved_port() as port:
        file.write_text(FILE.format(port=port, folder=tmp_path, more=more.format(folder=tmp_path)))
        with launch([binary, "serve", "--config", file, "--with-parent", "--ready-file", ready], tmp_path, ready):
            run(*load, cwd=elsewhere)
        stopped = subprocess.run(load, cwd=elsewhere, capture_output=True, text=True, check=False)
        assert "no exchange of yours runs" in stopped.stderr
