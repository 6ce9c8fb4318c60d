"""Uses the image as a container engine would: checks each checksum, then runs its command as its user."""

import hashlib
import json
import os
import stat

import pytest
from first_trade import trade
from support.commands import run
from support.dist import IMAGE, package
from support.exchange import launch
from support.skips import skip

SIZE_MAX_BYTES = 30_000_000


@pytest.fixture
def image(binary, tmp_path_factory):
    """The image's configuration, and the file of its only layer."""
    layout = tmp_path_factory.mktemp("layout")
    run("tar", "--extract", "--file", package(binary, IMAGE), "--directory", layout)

    def blob(descriptor):
        path = layout / "blobs" / descriptor["digest"].replace(":", "/")
        content = path.read_bytes()
        assert f"sha256:{hashlib.sha256(content).hexdigest()}" == descriptor["digest"]
        assert len(content) == descriptor["size"]
        return path

    (found,) = json.loads((layout / "index.json").read_text())["manifests"]
    manifest = json.loads(blob(found).read_text())
    config = json.loads(blob(manifest["config"]).read_text())["config"]
    (layer,) = map(blob, manifest["layers"])
    return config, layer


def add_devices(root):
    """Adds the devices and the shared memory that a container engine provides."""
    (root / "dev/shm").mkdir(parents=True)
    os.chmod(root / "dev/shm", 0o1777)
    for device, minor in [("random", 8), ("urandom", 9)]:
        try:
            os.mknod(root / "dev" / device, 0o666 | stat.S_IFCHR, os.makedev(1, minor))
        except PermissionError:
            skip("device files", "they cannot be created here, and the image needs them")
        os.chmod(root / "dev" / device, 0o666)


def test_the_image_is_within_its_size_limit(binary):
    assert package(binary, IMAGE).stat().st_size < SIZE_MAX_BYTES


def test_the_image_trades_and_passes_its_health_check(image, chroot, tmp_path):
    config, layer = image
    root = tmp_path
    root.chmod(0o755)
    run("tar", "--extract", "--same-owner", "--same-permissions", "--file", layer, "--directory", root)
    add_devices(root)

    env = dict(variable.split("=", 1) for variable in config["Env"]) | {"OUTCRY_SERVER_LISTEN": "0.0.0.0:0"}
    enter = [chroot, f"--userspec={config['User']}", root]
    command = [*enter, *config["Entrypoint"], *config["Cmd"]]
    with launch(command, root / "data", root / "data/demo.env", env=env) as exchange:
        trade(exchange.env)
        # The health check names the image's port, but this demo has a random one.
        kind, *check, url = config["Healthcheck"]["Test"]
        assert (kind, url) == ("CMD", "http://127.0.0.1:8080")
        run(*enter, *check, exchange.env["BASE_HTTP"])
