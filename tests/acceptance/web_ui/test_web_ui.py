#!/usr/bin/env python3
"""Checks the types of the web UI, then uses it in Chromium (tests/page).

Screenshots go to the folder that OUTCRY_PAGE_PICTURES names. With OUTCRY_SCREENSHOT=FILE the script only takes
the screenshot for README.md. harness.main lists the arguments.
"""

import json
import os
import shutil
from pathlib import Path

import harness
from harness import ROOT


def install() -> Path | None:
    versions = json.loads((ROOT / "tests/page/package.json").read_text())["dependencies"]
    packages = [f"{name}@{version}" for name, version in versions.items()]
    return harness.installed("playwright", lambda: harness.node_packages(*packages))


def check(binary: Path, scratch: Path) -> bool:
    if (modules := install()) is None:
        return True
    results = [("types", harness.passes([modules / ".bin/tsc", "-p", "gateway/web"], ROOT))]
    if shutil.which("chromium") is None:
        harness.skip("chromium", "it is not installed; `.ci/tools --all` installs it")
        return harness.summarize(results)
    # Node looks for modules beside the script.
    shutil.copytree(ROOT / "tests/page", scratch, dirs_exist_ok=True)
    (scratch / "node_modules").symlink_to(modules)
    env = {name: text for name, text in os.environ.items() if name != "NODE_OPTIONS"}
    env |= {"NO_PROXY": "127.0.0.1", "TMPDIR": str(scratch)}
    if screenshot := env.get("OUTCRY_SCREENSHOT"):
        return harness.passes(["node", "screenshot.js", binary, Path(screenshot).resolve()], scratch, env)
    if pictures := env.get("OUTCRY_PAGE_PICTURES"):
        env["OUTCRY_PAGE_PICTURES"] = str(Path(pictures).resolve())
    results.append(("browser", harness.passes(["node", "walk.js", binary], scratch, env)))
    return harness.summarize(results)


if __name__ == "__main__":
    harness.main(install, check)
