#!/usr/bin/env python3
"""Installs the packages on an empty system, starts the demo there and trades on it.

The wheel and the Debian package go into an empty Debian with Python alone, the image into a folder of its own.
Both need root. The packages lie beside the program, as `cargo xtask package` leaves them. harness.main lists the
arguments, and there is one more:

    .ci/install --git      lets cargo install the newest commit from a clone
"""

import hashlib
import hmac
import json
import os
import shutil
import stat
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import harness
from harness import ROOT, Environment, say

# Its C library is another one than the program has inside, and it has a plug-in for names.
SUITE = "trixie"
INCLUDED = "python3,python3-pip,libnss-myhostname"
# By its whole name: what runs in it has another PATH.
CHROOT = shutil.which("chroot", path=f"{os.environ['PATH']}:/usr/sbin") or "chroot"


def run(*command: str | Path, **options: Any) -> None:
    subprocess.run([os.fspath(word) for word in command], check=True, **options)


def trade(env: dict[str, str]) -> None:
    """Account A sells and account B buys, as in the README."""

    def order(who: str, **order: str) -> Any:
        query = urlencode({"symbol": env["SYMBOL"], **order, "timestamp": time.time_ns() // 1_000_000})
        secret = env[f"SECRET_{who}"].encode()
        signature = hmac.new(secret, query.encode(), hashlib.sha256).hexdigest()
        url = f"{env['BASE_HTTP']}/api/v3/order?{query}&signature={signature}"
        request = urllib.request.Request(url, method="POST", headers={"X-MBX-APIKEY": env[f"KEY_{who}"]})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)

    order("A", side="SELL", type="LIMIT", timeInForce="GTC", quantity="1", price=env["REF_PRICE"])
    bought = order("B", side="BUY", type="MARKET", quantity="0.4")
    assert bought["status"] == "FILLED", bought


@contextmanager
def serving(command: harness.Command, data: Path, env: Environment) -> Iterator[Environment]:
    """Runs the demo and yields its demo.env."""
    with harness.serving(command, data / "demo.env", env):
        yield harness.read_demo_env(data)


def empty_debian() -> Path | None:
    """A tar file of an empty Debian with Python."""

    def fill(folder: Path) -> None:
        options = ["--quiet", "--variant=minbase", f"--include={INCLUDED}"]
        harness.run_installer("mmdebstrap", *options, SUITE, folder / "root.tar")

    return harness.installed("mmdebstrap", lambda: harness.cached("debian", [SUITE, INCLUDED], fill) / "root.tar")


def in_debian(scratch: Path, dist: Path) -> None:
    """One command installs, one runs the demo, one trades; with pip, then with dpkg."""
    if (archive := empty_debian()) is None:
        return
    debian = scratch / "debian"
    debian.mkdir()
    run("tar", "--extract", "--file", archive, "--directory", debian)
    assert "myhostname" in (debian / "etc/nsswitch.conf").read_text()
    ways = [
        (
            "open_outcry-*.whl",
            ["pip", "install", "--quiet", "--no-index", "--break-system-packages", "--root-user-action=ignore"],
            [
                "pip",
                "uninstall",
                "--quiet",
                "--yes",
                "--break-system-packages",
                "--root-user-action=ignore",
                "open-outcry",
            ],
        ),
        ("*.deb", ["dpkg", "--install"], ["dpkg", "--purge", "outcry"]),
    ]
    env = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LC_ALL": "C.UTF-8"}
    for pattern, install, remove in ways:
        (package,) = dist.glob(pattern)
        shutil.copy(package, debian / "tmp")
        chroot: list[str | Path] = [CHROOT, debian]
        run(*chroot, *install, f"/tmp/{package.name}", env=env, stdout=subprocess.DEVNULL)
        # A name that no file knows: the plug-in of another C library must not be asked.
        asked = subprocess.run(
            [*chroot, "outcry", "top", "--ready", "--url", "http://nobody.invalid:1"],
            env=env,
            capture_output=True,
            text=True,
        )
        assert asked.returncode == 1 and "no exchange answers" in asked.stdout, asked
        data = debian / "tmp/outcry-data"
        demo: harness.Command = [*chroot, "outcry", "serve", "--demo", "--listen", "0", "--data", "/tmp/outcry-data"]
        with serving(demo, data, env) as told:
            trade(told)
            run(
                *chroot,
                "outcry",
                "load",
                "--env",
                "/tmp/outcry-data/demo.env",
                "--rate",
                "100",
                "--seconds",
                "1",
                env=env,
                stdout=subprocess.DEVNULL,
            )
        shutil.rmtree(data)
        run(*chroot, *remove, env=env, stdout=subprocess.DEVNULL)
        assert not any(debian.glob("usr/**/bin/outcry")), "the program is still there"
        say(f"{package.name}: installed, traded, removed")


def from_image(scratch: Path, dist: Path) -> None:
    """The image as a container engine sees it: each checksum, then the command with its user and variables."""
    (archive,) = dist.glob("*-image.tar")
    layout, files = scratch / "layout", scratch / "image"
    with tarfile.open(archive) as tar:
        tar.extractall(layout)

    def blob(descriptor: dict[str, Any]) -> Path:
        path: Path = layout / "blobs" / descriptor["digest"].replace(":", "/")
        content = path.read_bytes()
        told = (f"sha256:{hashlib.sha256(content).hexdigest()}", len(content))
        assert told == (descriptor["digest"], descriptor["size"]), descriptor
        return path

    (found,) = json.loads((layout / "index.json").read_text())["manifests"]
    manifest = json.loads(blob(found).read_text())
    config = json.loads(blob(manifest["config"]).read_text())["config"]
    (layer,) = map(blob, manifest["layers"])
    files.mkdir(mode=0o755)
    run("tar", "--extract", "--same-owner", "--same-permissions", "--file", layer, "--directory", files)
    # An engine adds devices and memory.
    (files / "dev/shm").mkdir(parents=True)
    os.chmod(files / "dev/shm", 0o1777)
    for device, minor in [("random", 8), ("urandom", 9)]:
        try:
            os.mknod(files / "dev" / device, 0o666 | stat.S_IFCHR, os.makedev(1, minor))
        except PermissionError:
            harness.skip("device files", "they cannot be created here, and the image needs them")
            return
        os.chmod(files / "dev" / device, 0o666)

    env = dict(variable.split("=", 1) for variable in config["Env"])
    enter: harness.Command = [CHROOT, f"--userspec={config['User']}", files]
    start = [*enter, *config["Entrypoint"], *config["Cmd"]]
    with serving(start, files / "data", env | {"OUTCRY_SERVER_LISTEN": "0.0.0.0:0"}) as told:
        trade(told)
        # The health check knows the port of the image; here it is any.
        kind, *check = config["Healthcheck"]["Test"]
        assert kind == "CMD" and check[-1] == "http://127.0.0.1:8080", check
        run(*enter, *check[:-1], told["BASE_HTTP"], stdout=subprocess.DEVNULL)
    size = archive.stat().st_size / 1e6
    assert size < 15, f"{size} MB are more than 15"
    say(f"{archive.name}: {size:.1f} MB, traded, healthy")


def from_git(scratch: Path) -> None:
    """`cargo install --git`, without optimisation: packages of others may be built already."""
    # Cargo keeps what it has cloned, under the name of the folder: this one is nobody else's.
    clone, home = scratch / scratch.name, Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo"))
    target = ROOT / os.environ.get("CARGO_TARGET_DIR", "target")
    run("git", "clone", "--quiet", f"file://{ROOT}", clone)
    try:
        run(
            "cargo",
            "install",
            "--quiet",
            "--locked",
            "--debug",
            "--git",
            f"file://{clone}",
            "--target-dir",
            target,
            "--root",
            scratch,
            "outcry",
            cwd=scratch,
        )
    finally:
        for kept in home.glob(f"git/*/{scratch.name}-*"):
            shutil.rmtree(kept)
    demo: harness.Command = [scratch / "bin/outcry", "serve", "--demo", "--listen", "0", "--data", scratch / "data"]
    with serving(demo, scratch / "data", dict(os.environ)) as told:
        trade(told)
    say("from git: installed, traded")


def check(binary: Path, scratch: Path) -> bool:
    if os.geteuid() != 0:
        harness.skip("root", "only root can install packages into an empty system")
        return True
    # The image's user must be able to pass through it.
    os.chmod(scratch, 0o755)
    from_image(scratch, binary.parent)
    in_debian(scratch, binary.parent)
    return True


if __name__ == "__main__":
    if sys.argv[1:] == ["--git"]:
        with tempfile.TemporaryDirectory(prefix="outcry-install-") as folder:
            from_git(Path(folder))
    else:
        harness.main(empty_debian, check)
