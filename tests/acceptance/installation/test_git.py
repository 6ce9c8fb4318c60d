"""Lets cargo install the newest commit from a clone. This runs only with `--git`, and does not use BINARY."""

import os
import shutil
import uuid
from pathlib import Path

from first_trade import trade
from support.commands import run
from support.exchange import demo
from support.paths import ROOT

BUILD_SECONDS = 3 * 3600


def test_the_program_that_cargo_installs_trades(tmp_path):
    # Cargo keeps its own clone under the name of this folder, so the name must be unique.
    clone = tmp_path / f"outcry-{uuid.uuid4().hex}"
    run("git", "clone", "--quiet", f"file://{ROOT}", clone)
    # A debug build in our target folder reuses the dependencies that are built already.
    target = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
    options = ["--quiet", "--locked", "--debug", "--target-dir", target, "--root", tmp_path]
    try:
        run("cargo", "install", *options, "--git", f"file://{clone}", "outcry", cwd=tmp_path, timeout=BUILD_SECONDS)
    finally:
        for kept in Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo")).glob(f"git/*/{clone.name}-*"):
            shutil.rmtree(kept)
    with demo(tmp_path / "bin/outcry", tmp_path / "data") as exchange:
        trade(exchange.env)
