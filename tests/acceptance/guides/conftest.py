import re
import shlex
import shutil

import pytest
from support.commands import client_environment, run
from support.exchange import launch
from support.paths import ROOT


def real_venues(command):
    named = set(re.findall(r"([a-z-]+):\w", command)) - {"generated", "generated-a", "generated-b"}
    return named | ({"binance", "bitget"} if re.search(r"--feed[ =][A-Z]", command) else set())


class Terminal:
    """A reader's shell, in a folder that has the examples of a clone. `outcry` and its Python package are installed."""

    def __init__(self, binary, folder):
        self.folder = folder
        self.examples = shutil.copytree(ROOT / "clients/examples", folder / "clients/examples")
        (folder / "bin").mkdir()
        (folder / "bin/outcry").symlink_to(binary)
        self.env = client_environment() | {"PYTHONPATH": str(ROOT / "packages/python/src")}
        self.env["PATH"] = f"{folder}/bin:{self.env['PATH']}"

    def run(self, commands, cwd=None):
        """Returns what the commands printed. They must succeed."""
        is_generated = real_venues(commands) == set() and "generated" in commands
        assert is_generated or not re.search(r"--mirror|--feed|outcry feed", commands), "this needs a real venue"
        return run("sh", "-ec", commands, cwd=cwd or self.folder, env=self.env)

    def serve(self, command, **venues):
        """Runs a page's `outcry serve` command on a free port.

        Each venue that it names must be replaced by a local server: `binance=(WEBSOCKET URL, REST URL)`.
        """
        assert real_venues(command) == set(venues), "this would connect to a real venue"
        ready = self.folder / "ready.json"
        words = shlex.split(command, comments=True)
        if venues:
            words.append("--set=feed.ws_urls=" + ",".join(f"{name}={ws}" for name, (ws, _) in venues.items()))
            words.append("--set=feed.rest_urls=" + ",".join(f"{name}={rest}" for name, (_, rest) in venues.items()))
        words += ["--listen=127.0.0.1:0", f"--ready-file={ready}", "--with-parent"]
        data = words[words.index("--data") + 1] if "--data" in words else "outcry-data"
        return launch(words, self.folder / data, ready, env=self.env, cwd=self.folder)


@pytest.fixture
def terminal(binary, tmp_path):
    return Terminal(binary, tmp_path)
