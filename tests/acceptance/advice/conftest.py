import ctypes
import os
import shutil
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

import pytest
from support.skips import skip
from user import User

CLONE_NEWUSER = 0x10000000
CLONE_NEWNET = 0x40000000


@pytest.fixture(scope="session", autouse=True)
def only_loopback():
    """Moves this process into a network of its own. Advice names real venues and the default port."""
    maps = {"setgroups": "deny", "uid_map": f"0 {os.getuid()} 1", "gid_map": f"0 {os.getgid()} 1"}
    if subprocess.call(["unshare", "--map-root-user", "--net", "true"]) != 0:
        skip("user namespaces", "this system does not allow them")
    assert ctypes.CDLL(None).unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0
    for name, text in maps.items():
        Path("/proc/self", name).write_text(text)
    subprocess.run("PATH=$PATH:/usr/sbin:/sbin ip link set lo up", shell=True, check=True)


@pytest.fixture
def user(binary, tmp_path):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as shared_memory, ExitStack() as servers:
        (tmp_path / "home").mkdir()
        yield User(binary, tmp_path / "home", shared_memory, servers)
    # Each demo reserves a quarter of a gigabyte.
    shutil.rmtree(tmp_path)
