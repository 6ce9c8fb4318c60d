#!/usr/bin/env python3
"""Installs the packages for Python and Node outside of this tree, checks their types and runs their tests.

The packages lie beside the program, as `cargo xtask package` leaves them. The tests of containers need Docker.
harness.main lists the arguments.
"""

import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from harness import ROOT, passes, say

PYTHON_TOOLS = ["pytest>=8,<10", "mypy>=1,<3", "testcontainers>=4.13,<5", "ccxt==4.5.90"]
NODE_TOOLS = ["vitest@3.2", "vite@7", "typescript@7.1.2", "@types/node@20", "testcontainers@11", "ccxt@4.5.84"]
# The examples of these pages are tests for pytest and vitest.
PYTEST_PAGES = [
    "README.md",
    "docs/guides/test-a-bot.md",
    "docs/guides/recipes.md",
    "docs/guides/futures.md",
    "docs/reference/fixtures.md",
    "packages/python/README.md",
]
VITEST_PAGES = ["docs/guides/test-a-bot.md", "docs/reference/fixtures.md", "packages/npm/README.md"]
SAMPLE = ROOT / "clients/examples/BTCUSDT_1h.csv"
# An example may use this in place of the reader's bot.
PYTHON_BOT = "from sample_bots import my_bot\n"
NODE_BOT = "import { myBot } from './sample-bots.js';\n"


def python_tools() -> Path | None:
    return harness.installed("pytest, mypy", lambda: harness.python_packages(*PYTHON_TOOLS))


def node_tools() -> Path | None:
    return harness.installed("vitest, typescript", lambda: harness.node_packages(*NODE_TOOLS))


def package(dist: Path, pattern: str) -> Path:
    (found,) = dist.glob(pattern)
    return found


def load_image(dist: Path) -> bool:
    """Gives the image to Docker. False if no Docker engine runs."""
    try:
        subprocess.run(["docker", "version"], check=True, capture_output=True, timeout=20)
    except (OSError, subprocess.SubprocessError):
        harness.skip("Docker", "no Docker engine runs, so the tests of containers do not")
        return False
    subprocess.run(["docker", "load", "--quiet", "--input", package(dist, "outcry-*-image.tar")], check=True)
    return True


def examples(page: str, language: str, folder: Path, has_docker: bool) -> str:
    """A page's examples as one source file.

    A word after the language changes a block's use: `docker` needs Docker, and a file name saves it in the folder.
    """
    sources = []
    for word, source in re.findall(rf"^```{language}(?: (\S+))?\n(.*?)^```$", (ROOT / page).read_text(), re.S | re.M):
        if word not in ["", "docker"]:
            (folder / word).write_text(source)
        elif has_docker or not word:
            sources.append(source)
    assert sources, f"{page} has no example in {language}"
    return "\n\n".join(sources)


def file_name(page: str) -> str:
    return re.sub(r"\W", "_", page.lower())


def check_python(dist: Path, folder: Path, has_docker: bool) -> list[tuple[str, bool]]:
    if python_tools() is None:
        return []
    # A new environment: the cache never holds our own package.
    python = folder / "bin/python"
    harness.uv("venv", "--python", sys.executable, folder)
    harness.uv("pip", "install", "--python", python, *PYTHON_TOOLS, package(dist, "open_outcry-*.whl"))
    shutil.copytree(ROOT / "packages/python/tests", folder / "tests")
    shutil.copy(SAMPLE, folder)
    for page in PYTEST_PAGES:
        source = PYTHON_BOT + examples(page, "python", folder, has_docker)
        (folder / f"tests/test_{file_name(page)}.py").write_text(source)
    types: harness.Command = [python, "-m", "mypy", "--strict", ROOT / "packages/python/src"]
    left_out = [] if has_docker else ["--ignore", "tests/test_containers.py"]
    return [
        ("types of Python", passes(types, folder)),
        ("import of outcry.containers", passes([python, "-c", "import outcry.containers"], folder)),
        ("tests of Python", passes([python, "-m", "pytest", "-q", "tests", *left_out], folder)),
    ]


def declarations_are_current(generated: Path) -> bool:
    """The .d.ts files in the tree must be what the compiler makes of the comments."""
    files = list(generated.glob("*.d.ts"))
    stale = [it.name for it in files if not passes(["diff", ROOT / "packages/npm" / it.name, it], generated)]
    if stale:
        say(f"update packages/npm/{', '.join(stale)} with the lines above")
    return bool(files) and not stale


def check_node(dist: Path, folder: Path, has_docker: bool) -> list[tuple[str, bool]]:
    if (tools := node_tools()) is None:
        return []
    shutil.copytree(tools.parent, folder, symlinks=True)
    options = ["--no-audit", "--no-fund", "--prefer-offline"]
    harness.run_installer("npm", "install", "--prefix", folder, *options, package(dist, "outcry-*.tgz"))
    harness.run_installer("npm", "pkg", "set", "--prefix", folder, "type=module")
    shutil.copytree(ROOT / "packages/npm/tests", folder / "tests")
    shutil.copy(SAMPLE, folder)
    for page in VITEST_PAGES:
        (folder / f"tests/{file_name(page)}.test.js").write_text(NODE_BOT + examples(page, "js", folder, has_docker))
    shutil.copytree(ROOT / "packages/npm", folder / "source", ignore=shutil.ignore_patterns("*.d.ts", "tests"))
    programs = folder / "node_modules/.bin"
    left_out = [] if has_docker else ["--exclude", "**/testcontainers.test.js"]
    options_of_vitest = ["--dir", "tests", "--testTimeout", "60000", *left_out]
    load = ["node", "--input-type=module", "--eval", "import 'outcry/testcontainers'"]
    return [
        ("types of Node", passes([programs / "tsc", "-p", "source"], folder)),
        ("declarations", declarations_are_current(folder / "source")),
        ("import of outcry/testcontainers", passes(load, folder)),
        ("tests of Node", passes([programs / "vitest", "run", *options_of_vitest], folder)),
    ]


def check(binary: Path, scratch: Path) -> bool:
    os.environ["TMPDIR"] = str(scratch)
    for variable in ["OUTCRY_BINARY", "PYTHONPATH"]:
        os.environ.pop(variable, None)
    dist = binary.parent
    has_docker = load_image(dist)
    # Both mostly wait for an exchange.
    with ThreadPoolExecutor() as pool:
        python = pool.submit(check_python, dist, scratch / "python", has_docker)
        node = pool.submit(check_node, dist, scratch / "node", has_docker)
    return harness.summarize(python.result() + node.result())


if __name__ == "__main__":
    harness.main(lambda: [python_tools(), node_tools()], check)
