import os
import shutil

import pytest
from support.skips import skip


def pytest_addoption(parser):
    parser.addoption("--git", action="store_true", help="only test `cargo install --git`, which builds the program")


def pytest_collection_modifyitems(config, items):
    items[:] = [item for item in items if (item.path.name == "test_git.py") == config.getoption("git")]


@pytest.fixture(scope="session")
def chroot():
    """The full path of `chroot`, because it is run with the PATH of another system."""
    if os.geteuid() != 0:
        skip("root", "only root can install packages into an empty system")
    return shutil.which("chroot", path=f"{os.environ['PATH']}:/usr/sbin")
