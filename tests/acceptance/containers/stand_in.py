#!/usr/bin/env python3
"""A stand-in for the commands `image inspect`, `run`, `stop` and `volume rm` of a container engine. It needs root.

An image is a JSON file as `image inspect` prints it, beside a folder `root`. Its container has Docker's default limits:
only loopback, 64 MB of shared memory, and no right to mount, to trace other users or to change the network. It cannot
make user namespaces either, because the kernel denies them after chroot.
"""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

DROPPED = ["sys_admin", "net_admin", "sys_ptrace", "sys_resource", "sys_nice"]
PATH = "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin"


def options_of(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for flag in ["--rm", "--tty", "--interactive"]:
        parser.add_argument(flag, action="store_true")
    for option in ["--name", "--user", "--workdir", "--entrypoint", "--shm-size", "--dns", "--security-opt"]:
        parser.add_argument(option)
    for option in ["--volume", "--env", "--sysctl", "--cap-add"]:
        parser.add_argument(option, action="append", default=[])
    parser.add_argument("--pid")
    parser.add_argument("--network", choices=["none", "bridge"], default="bridge")
    parser.add_argument("image", type=Path)
    options, _ = parser.parse_known_args(words[: words.index("--")] if "--" in words else words)
    options.arguments = words[words.index(str(options.image)) + 1 :]
    return options


def call(*command: str | Path) -> None:
    subprocess.run(command, check=True, env={"PATH": PATH})


def bind(source: Path, target: Path, mode: str = "rw") -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    if not target.exists():
        target.mkdir() if source.is_dir() else target.touch()
    call("mount", "--bind", "-o", mode, source, target)


def writable_copy(files: Path) -> Path:
    own = files.with_name("container")
    own.mkdir(exist_ok=True)
    call("mount", "-t", "tmpfs", "tmpfs", own)
    for name in ["upper", "work", "root"]:
        (own / name).mkdir()
    layers = f"lowerdir={files},upperdir={own}/upper,workdir={own}/work"
    call("mount", "-t", "overlay", "-o", layers, "overlay", own / "root")
    return own / "root"


def named_volume(name: str) -> Path:
    folder = Path(os.environ["TMPDIR"], f"{name}.volume")
    folder.mkdir(exist_ok=True)
    folder.chmod(0o1777)
    return folder


def enter(options: argparse.Namespace) -> None:
    """Runs as the first process of the new namespaces, and becomes the container's command."""
    root = writable_copy(options.image.with_name("root"))
    config = json.loads(options.image.read_text())[0]["Config"]
    call("ip", "link", "set", "lo", "up")
    if options.network == "bridge":
        # Both ends stay inside.
        call("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth1")
    Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0")
    call("mount", "-t", "proc", "proc", root / "proc")
    for folder, size in [("tmp", "4g"), ("run", "1m"), ("dev/shm", "64m")]:
        call("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", root / folder)
    resolver_file = root / "run/resolv.conf"
    resolver_file.write_text(f"nameserver {options.dns or '192.0.2.1'}\nsearch home.test\n")
    bind(resolver_file, root / "etc/resolv.conf")
    for volume in options.volume:
        source, target, *mode = volume.split(":")
        bind(Path(source) if "/" in source else named_volume(source), root / target.lstrip("/"), *mode)
    # Other containers must see its files under the same paths. With the second mount, it still counts as a chroot.
    os.chdir(root)
    call("mount", "--no-canonicalize", "--move", ".", "/")
    call("mount", "--no-canonicalize", "--rbind", ".", "/")
    user = options.user or config["User"]
    env = {"PATH": PATH, "HOME": "/root" if user == "root" else f"/home/{user}"}
    for name, is_set, value in (variable.partition("=") for variable in options.env):
        env[name] = value if is_set else os.environ[name]
    inside = ["/usr/bin/env", f"--chdir={options.workdir or config['WorkingDir']}", options.entrypoint]
    dropped = ",".join(f"-{name}" for name in DROPPED if name.upper() not in options.cap_add)
    command = ["setpriv", f"--bounding-set={dropped}", "chroot", f"--userspec={user}:{user}", ".", *inside]
    os.execvpe(command[0], command + options.arguments, env)


def pid_file(name: str) -> Path:
    return Path(os.environ["TMPDIR"], f"{name}.pid")


def first_process(name: str) -> int:
    client = pid_file(name).read_text()
    return int(Path(f"/proc/{client}/task/{client}/children").read_text())


match sys.argv[1:]:
    case ["image", "inspect", image]:
        print(Path(image).read_text())
    case ["run", *words] if shared := options_of(words).pid:
        joined = ["nsenter", "--pid", f"--target={first_process(shared.removeprefix('container:'))}"]
        os.execvp("nsenter", [*joined, "unshare", "--net", "--mount", sys.executable, __file__, "enter", *words])
    case ["run", *words]:
        pid_file(options_of(words).name or "unnamed").write_text(str(os.getpid()))
        namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, __file__, "enter", *words])
    case ["enter", *words]:
        enter(options_of(words))
    case ["stop", name]:
        os.kill(first_process(name), signal.SIGTERM)
        pid_file(name).unlink()
    case ["volume", "rm", name]:
        shutil.rmtree(named_volume(name))
    case _:
        sys.exit(f"the stand-in has no command {sys.argv[1:]}")
