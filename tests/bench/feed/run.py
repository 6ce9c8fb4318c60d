#!/usr/bin/env python3
"""The second part of `cargo xtask bench feed`: Python readers of a local mock venue. Usage: run.py BINARY"""

import os
import sys
from pathlib import Path

# Importing `support` must leave no files in the tree.
sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "acceptance"))

from support.packages import python_packages  # noqa: E402
from support.paths import ROOT  # noqa: E402

if __name__ == "__main__":
    python = python_packages("cryptofeed==2.4.1", "websockets==17.4", "pytest>=8,<10") / "python"
    os.environ["OUTCRY_BINARY"] = str(Path(sys.argv[1]).resolve())
    os.environ["PYTHONPATH"] = f"{ROOT}/tests/acceptance:{ROOT}/packages/python/src"
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    os.environ["NO_PROXY"] = os.environ["no_proxy"] = "127.0.0.1"
    os.execv(python, [python, Path(__file__).with_name("measure.py")])
