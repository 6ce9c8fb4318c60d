"""A user with a shell, an HTTP client and a WebSocket client, who takes the steps of mistakes.py.

GET /path?query             a request; also POST, PUT and DELETE
SIGNED POST /path?query     the same with the demo's key, a timestamp and a signature
WS /path METHOD PARAMS      a message; several are separated by ` ; `. `SIGNED` as PARAMS adds the key
LISTEN /path                waits for the first message of a stream
RESTART FLAGS               starts the last server again with more flags
STOP                        presses Ctrl-C in the terminal of the last server
LOG TEXT                    waits until the last server has logged the text, and counts as failed

Everything else is a line for bash, which has the variables of the demo.
"""

import json
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple
from urllib.parse import parse_qsl, urlencode

from support.commands import background, client_environment
from support.drills import in_shell, run_failover
from support.paths import ROOT
from support.rest import RECV_WINDOW_MS, Admin, Rest, now_ms, send, sign
from support.wait import TIMEOUT_SECONDS, until
from websockets.sync.client import connect

ADDRESS = "127.0.0.1:8080"
# A rejected query is listed as a problem when it has happened this often.
REPEATS = 3
BOT = """
import os, sys, urllib.request
for symbol in sys.argv[1:] or ["BTCUSDT"]:
    urllib.request.urlopen(os.environ["BASE_HTTP"] + "/api/v3/ticker/price?symbol=" + symbol)
"""


class Result(NamedTuple):
    has_succeeded: bool
    text: str


class User:
    def __init__(self, binary, folder, shared_memory, servers):
        self.folder = folder
        self.servers = servers
        (folder / "bin").mkdir()
        (folder / "bin/outcry").symlink_to(binary)
        (folder / "bot.py").write_text(BOT)
        for example in ["BTCUSDT_1h.csv", "retry_bot.py", "place_order.py"]:
            shutil.copy(ROOT / "clients/examples" / example, folder)
        # With its own shared memory, a command cannot find the exchange of another test.
        self.env = client_environment() | {"OUTCRY_DATA_RUNTIME_DIRECTORY": shared_memory}
        self.env["PATH"] = f"{folder}/bin:{self.env['PATH']}"

    @property
    def demo(self):
        files = [self.folder / name / "demo.env" for name in ["outcry-data", "outcry-stocks"]]
        file = next(filter(Path.exists, files), None)
        return dict(word.split("=", 1) for word in shlex.split(file.read_text())) if file else {}

    def must(self, *steps):
        """Returns the output of the last step."""
        for step in steps:
            result = self.drill(step) if step.startswith("outcry drill failover") else self.take(step)
            assert result.has_succeeded, f"{step}\n{result.text}"
        return result.text

    def take(self, step):
        first, _, rest = step.partition(" ")
        if first in ["GET", "POST", "PUT", "DELETE"]:
            return self.request(lambda: send(first, f"http://{ADDRESS}{rest}", {}))
        if re.match("outcry (serve|cluster --demo)", step):
            return self.serve(step)
        special = {
            "SIGNED": self.signed,
            "WS": self.call,
            "LISTEN": self.listen,
            "RESTART": self.restart,
            "STOP": self.stop,
            "LOG": self.logged,
        }
        return special[first](rest) if first in special else self.shell(step)

    def shell(self, line):
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        with background(["bash", "-ec", line], cwd=self.folder, env=self.env | self.demo, **output) as process:
            text, _ = process.communicate(timeout=TIMEOUT_SECONDS)
        return Result(process.returncode == 0, text)

    def drill(self, line):
        """On a slow machine it may miss a limit on time. It fails the test in any other case."""
        return Result(True, run_failover(*in_shell(line, "bash"), cwd=self.folder, env=self.env).printed)

    def serve(self, line):
        log = self.servers.enter_context(tempfile.NamedTemporaryFile())
        started = background(["bash", "-c", f"exec {line}"], cwd=self.folder, env=self.env, stdout=log, stderr=log)
        self.server = self.servers.enter_context(started)
        self.line = line
        if line.startswith("outcry cluster"):
            # The nodes of a killed cluster would still write to their folders for a moment.
            self.servers.callback(self.stop)
        self.log = Path(log.name)
        until(lambda: self.server.poll() is not None or "set -a" in self.log.read_text(), line)
        return Result(self.server.poll() is None, self.log.read_text())

    def stop(self, _=""):
        self.server.send_signal(signal.SIGINT)
        return Result(self.server.wait(TIMEOUT_SECONDS) == 0, self.log.read_text())

    def restart(self, flags):
        self.stop()
        return self.serve(f"{self.line} {flags}")

    def logged(self, text):
        until(lambda: text in self.log.read_text(), text)
        return Result(False, self.log.read_text())

    def advice(self):
        return "".join(f"\n{problem['advice']}" for problem in Admin.of_demo(self.demo).call("GET", "problems"))

    def request(self, send_request):
        for _ in range(REPEATS):
            response = send_request()
            if response.status == 200:
                return Result(True, response.body.decode())
        return Result(False, response.body.decode() + self.advice())

    def signed(self, step):
        verb, path, query = re.fullmatch(r"(\w+) ([^?]+)\??(.*)", step).groups()
        rest = Rest.of_demo(self.demo, "A")
        return self.request(lambda: rest.request(verb, path, {"User-Agent": "bot"}, **dict(parse_qsl(query))))

    def call(self, step):
        path, messages = step.split(" ", 1)
        with connect(f"ws://{ADDRESS}{path}", proxy=None) as socket:
            for message in messages.split(" ; "):
                method, params = message.split(" ", 1)
                socket.send(json.dumps({"id": 1, "method": method, "params": self.params(params)}))
                response = socket.recv(TIMEOUT_SECONDS)
                if "error" in json.loads(response):
                    return Result(False, response + self.advice())
        return Result(True, response)

    def params(self, text):
        if not text.startswith("SIGNED"):
            return json.loads(text)
        params = dict(parse_qsl(text.removeprefix("SIGNED").strip()))
        params |= {"apiKey": self.demo["KEY_A"], "timestamp": now_ms(), "recvWindow": RECV_WINDOW_MS}
        return params | {"signature": sign(self.demo["SECRET_A"], urlencode(sorted(params.items())))}

    def listen(self, path):
        before = self.advice()

        def outcome():
            try:
                return Result(True, socket.recv(0))
            except TimeoutError:
                return Result(False, self.advice()) if self.advice() != before else None

        with connect(f"ws://{ADDRESS}{path}", proxy=None, max_queue=None) as socket:
            return until(outcome, f"a message or a problem of {path}")
