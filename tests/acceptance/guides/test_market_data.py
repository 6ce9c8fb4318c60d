"""Runs the examples of the guide to market data over HTTP."""

import json
import re
import subprocess

from support.commands import background
from support.manual import assert_printed, block, blocks
from support.paths import ROOT
from support.wait import until

PAGE = "docs/guides/market-data.md"
SERVE, REQUEST, SUBSCRIBE, RESUME = (text for _, text in blocks(PAGE, "sh"))


def section(title):
    return (ROOT / PAGE).read_text().split(f"## {title}\n")[1].split("\n## ")[0]


def test_a_request_a_subscription_and_its_resumption(terminal):
    def local(text):
        return text.replace("http://127.0.0.1:8080", exchange.env["BASE_HTTP"])

    def first_lines(command, count):
        where = {"cwd": terminal.folder, "env": terminal.env}
        with background(["sh", "-c", f"exec {local(command)}"], stdout=subprocess.PIPE, text=True, **where) as process:
            return "".join(process.stdout.readline() for _ in range(count))

    def synced_response():
        printed = terminal.run(local(REQUEST))
        return printed.count('"synced"') == 2 and printed

    with terminal.serve(SERVE) as exchange:
        printed = until(synced_response, "both books")
        assert_printed("".join(block(PAGE, "json").split()), printed)
        fields = re.findall(r"`(\w+)`", "".join(re.findall(r"^\| `.*? \|", section("One request"), re.M)))
        assert set(fields) == set(json.loads(printed)[0])

        events = re.findall(r"^id: (\S+)\ndata: (.*)$", first_lines(SUBSCRIBE, 20), re.M)
        assert_printed(block(PAGE, "text"), "id: {}\ndata: {}".format(*events[0]))
        resumed = first_lines(RESUME.replace("618.1", events[2][0]), 8)
        assert re.findall(r"^id: (\S+)\ndata: (.*)$", resumed, re.M)[:2] == events[3:5]

        (terminal.folder / "watch.py").write_text(local(block(PAGE, "python", "watch.py")))
        assert re.search(r"^generated-a -?0\.\d+$", first_lines("python3 -u watch.py", 4), re.M)
