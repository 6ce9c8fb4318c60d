"""Runs official_node.test.mjs, the tests of Binance's official JavaScript SDK."""

import json
import re
import shutil
from dataclasses import asdict
from pathlib import Path

from rejections import REJECTIONS
from support.commands import client_environment, run
from support.loopback import require_loopback


def test_the_node_tests_pass(node_modules, env, tmp_path):
    require_loopback(env["BASE_HTTP"])
    require_loopback(env["BASE_WS"])
    # Node looks for modules beside the file.
    (tmp_path / "node_modules").symlink_to(node_modules)
    tests = shutil.copy(Path(__file__).with_name("official_node.test.mjs"), tmp_path)
    rejections = json.dumps({name: asdict(rejection) for name, rejection in REJECTIONS.items()})

    # Without --test, which would count a file that has no tests as one passed test.
    output = run("node", "--test-reporter=tap", tests, env=client_environment() | env | {"REJECTIONS": rejections})

    counts = {name: int(count) for name, count in re.findall(r"^# (tests|pass) (\d+)$", output, re.MULTILINE)}
    assert counts.get("pass"), "no Node test passed"
    assert counts["pass"] == counts["tests"], "a Node test was skipped"
