"""Installs the wheel and the Debian package on an empty Debian with only Python, and trades there."""

import shutil
import subprocess

import pytest
from first_trade import trade
from support.commands import run
from support.debian import empty_debian
from support.dist import DEB, WHEEL, package
from support.exchange import launch
from support.skips import skip

ENV = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LC_ALL": "C.UTF-8"}
PIP_OPTIONS = "--break-system-packages --root-user-action=ignore"


@pytest.fixture(scope="module")
def debian(chroot, tmp_path_factory):
    if shutil.which("mmdebstrap") is None:
        skip("mmdebstrap", "it is not installed; `.ci/tools --all` installs it")
    root = tmp_path_factory.mktemp("debian")
    run("tar", "--extract", "--file", empty_debian(), "--directory", root)
    assert "myhostname" in (root / "etc/nsswitch.conf").read_text()
    # Without this copy of the host's file, name lookups stay on loopback.
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    return root


@pytest.mark.parametrize(
    ("kind", "install", "remove"),
    [
        (WHEEL, f"pip install --no-index {PIP_OPTIONS}", f"pip uninstall --yes {PIP_OPTIONS} open-outcry"),
        (DEB, "dpkg --install", "dpkg --purge outcry"),
    ],
    ids=["pip", "dpkg"],
)
def test_a_package_installs_trades_and_is_removed(binary, chroot, debian, kind, install, remove):
    def inside(command):
        return [chroot, debian, *command.split()]

    file = package(binary, kind)
    shutil.copy(file, debian / "tmp")
    run(*inside(f"{install} /tmp/{file.name}"), env=ENV)

    # A name that no file knows: the plug-in of another C library must not be asked.
    command = inside("outcry top --ready --url http://nobody.invalid:1")
    lookup = subprocess.run(command, env=ENV, capture_output=True, text=True)
    assert lookup.returncode == 1
    assert "no exchange answers" in lookup.stdout

    data = debian / "tmp/outcry-data"
    command = inside("outcry serve --demo --listen 0 --data /tmp/outcry-data")
    with launch(command, data, data / "demo.env", env=ENV) as exchange:
        trade(exchange.env)
        run(*inside("outcry load --env /tmp/outcry-data/demo.env --rate 100 --seconds 1"), env=ENV)
    shutil.rmtree(data)

    run(*inside(remove), env=ENV)
    assert not list(debian.glob("usr/**/bin/outcry"))
