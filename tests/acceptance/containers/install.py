"""Puts the file system of a bot's image into the cache: Debian, with ccxt from `pip install --user`."""

import os
import shutil
from pathlib import Path

from support.debian import PYTHON_VERSION, empty_debian
from support.packages import cached, python_packages, run_installer

CCXT = "ccxt==4.5.90"
USERS = {"root": "/root", "bot": "/home/bot"}


def bot_system() -> Path:
    """A tar file of the system. Each of the users has its own ccxt."""

    def fill(folder: Path) -> None:
        root = folder / "root"
        root.mkdir()
        run_installer("tar", "--extract", "--file", empty_debian(), "--directory", root)
        # An engine provides this file. The copy of the host's would send lookups elsewhere.
        (root / "etc/resolv.conf").write_text("nameserver 192.0.2.1\n")
        wheels = ["--only-binary=:all:", f"--python-version={PYTHON_VERSION}", f"--dest={root}/wheels"]
        run_installer(python_packages("pip") / "pip", "download", *wheels, CCXT)
        chroot = shutil.which("chroot", path=f"{os.environ['PATH']}:/usr/sbin") or "chroot"
        run_installer(chroot, root, "/usr/sbin/useradd", "--create-home", "--uid=1234", "bot")
        options = ["--user", "--break-system-packages", "--no-index", "--find-links=/wheels"]
        for user, home in USERS.items():
            as_user = [chroot, f"--userspec={user}:{user}", root, "/usr/bin/env", "-i", f"HOME={home}"]
            run_installer(*as_user, "/usr/bin/pip", "install", *options, CCXT)
        shutil.rmtree(root / "wheels")
        run_installer("tar", "--create", "--file", folder / "root.tar", "--directory", root, ".")
        shutil.rmtree(root)

    return cached("debian", [str(empty_debian()), CCXT], fill) / "root.tar"


if __name__ == "__main__" and os.geteuid() == 0 and shutil.which("mmdebstrap"):
    bot_system()
