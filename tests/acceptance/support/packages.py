"""Installs third-party Python and Node packages into the cache."""

import fcntl
import hashlib
import json
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from support.paths import CACHE

UV = "uv>=0.14,<1"
INSTALL_SECONDS = 900
# A download can fail for reasons that have nothing to do with the change under test.
INSTALL_ATTEMPTS = 2


class InstallError(Exception):
    """A package cannot be installed. The message ends with the installer's output."""


def cached(kind: str, key: Sequence[str], fill: Callable[[Path], None]) -> Path:
    """A folder of the cache. `fill` runs unless an earlier call with the same key has completed it."""
    folder = CACHE / kind / hashlib.sha256("\n".join(key).encode()).hexdigest()[:16]
    folder.parent.mkdir(parents=True, exist_ok=True)
    with folder.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        attempt = 0
        while not (folder / "complete").exists():
            attempt += 1
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            try:
                fill(folder)
                (folder / "complete").write_text("\n".join(key))
            except InstallError:
                if attempt == INSTALL_ATTEMPTS:
                    raise
    return folder


def run_installer(*command: str | Path) -> None:
    try:
        subprocess.run(command, check=True, capture_output=True, text=True, timeout=INSTALL_SECONDS)
    except subprocess.CalledProcessError as error:
        raise InstallError(f"{Path(command[0]).name} failed: {error.stderr[-2000:].strip()}") from error
    except (OSError, subprocess.TimeoutExpired) as error:
        raise InstallError(str(error)) from error


def uv(*arguments: str | Path) -> None:
    """Runs uv, which installs in seconds what takes pip minutes."""

    def fill(folder: Path) -> None:
        run_installer(sys.executable, "-m", "venv", folder)
        run_installer(folder / "bin/pip", "install", "--quiet", UV)

    program = cached("python", [sys.version, UV], fill) / "bin/uv"
    run_installer(program, "--quiet", "--system-certs", "--cache-dir", CACHE / "uv", *arguments)


def python_packages(*requirements: str) -> Path:
    """The `bin` folder of a virtual environment with these packages. Some need a newer Python than ours."""
    of_pyenv = sorted(Path.home().glob(".pyenv/versions/3.1[23]*/bin/python3"))
    pythons = [sys.executable, str(of_pyenv[0]) if of_pyenv else "3.12"]

    def fill(folder: Path) -> None:
        for python in pythons:
            try:
                uv("venv", "--clear", "--python", python, folder / "venv")
                return uv("pip", "install", "--python", folder / "venv/bin/python", *requirements)
            except InstallError:
                if python == pythons[-1]:
                    raise

    return cached("python", [sys.version, *sorted(requirements)], fill) / "venv/bin"


def node_packages(*packages: str) -> Path:
    """A `node_modules` folder with these packages."""

    def fill(folder: Path) -> None:
        run_installer("npm", "install", "--prefix", folder, "--no-audit", "--no-fund", *packages)

    return cached("node", packages, fill) / "node_modules"


def node_packages_of(manifest: Path) -> Path:
    """A `node_modules` folder with the dependencies of a package.json."""
    dependencies = json.loads(manifest.read_text())["dependencies"]
    return node_packages(*(f"{name}@{version}" for name, version in dependencies.items()))


def read_requirements(file: Path) -> list[str]:
    """The lines of a requirements.txt, without comments, and with those of the files that `-r` includes."""
    requirements = []
    for line in file.read_text().splitlines():
        text = line.split("#")[0].strip()
        if text.startswith("-r "):
            requirements += read_requirements(file.parent / text.removeprefix("-r "))
        elif text:
            requirements.append(text)
    return requirements
