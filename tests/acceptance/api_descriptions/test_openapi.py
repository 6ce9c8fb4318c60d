#!/usr/bin/env python3
"""Checks /openapi.yaml and /asyncapi.yaml against a running demo.

schemathesis sends valid requests (good_requests.py) and random ones for each operation, and checks that the
status, content type and body of each response are described. described_streams.py does the same for the
messages of each stream. harness.main lists the arguments.
"""

from pathlib import Path

import harness
from harness import ROOT

PACKAGES = ["schemathesis==4.32.5", "websockets==17.4"]
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
# Random requests for each operation. The phase `coverage` would try the limits of each parameter too, and
# takes minutes.
EXAMPLES = 5
SETTINGS = ["--set", "server.rate_limits=false", "--set", "server.listen_keys=true"]


def install() -> Path | None:
    return harness.installed("schemathesis", lambda: harness.python_packages(*PACKAGES))


def check(binary: Path, scratch: Path) -> bool:
    if (programs := install()) is None:
        return True
    # The second demo mirrors the first, so that it has a feed and a mirror to describe.
    with harness.demo(binary, scratch / "source", *SETTINGS) as source:
        mirror = [
            "--mirror", "binance:BTCUSDT",
            "--set", f"feed.ws_urls=binance={source['BASE_WS']}",
            "--set", f"feed.rest_urls=binance={source['BASE_HTTP']}",
        ]  # fmt: skip
        with harness.demo(binary, scratch / "demo", *SETTINGS, *mirror) as env:
            env |= {"SCHEMATHESIS_HOOKS": "good_requests", "PYTHONPATH": str(ROOT / ".ci")}
            streams: harness.Command = [programs / "python", ROOT / ".ci/described_streams.py"]
            requests: harness.Command = [
                programs / "schemathesis", "run", f"{env['BASE_HTTP']}/openapi.yaml",
                "--checks", CHECKS, "--phases", "examples,fuzzing", "--max-examples", str(EXAMPLES),
                "--generation-with-security-parameters", "false", "--generation-database", "none",
                "--seed", "1", "--workers", "2", "--continue-on-failure", "--warnings", "off", "--no-color",
            ]  # fmt: skip
            checks = [("streams", streams), ("requests", requests)]
            return harness.summarize([(name, harness.passes(it, scratch, env)) for name, it in checks])


if __name__ == "__main__":
    harness.main(install, check)
