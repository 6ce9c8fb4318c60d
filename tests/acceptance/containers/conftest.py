import json
import os
import platform
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest
from install import bot_system
from support.commands import TIMEOUT_SECONDS, client_environment, run
from support.skips import skip

HERE = Path(__file__).parent
KEYS = ["--key-env", "BINANCE_API_KEY", "--secret-env", "BINANCE_SECRET"]
CONFIG = {"User": "bot", "WorkingDir": "/app", "Entrypoint": ["python3"], "Cmd": ["bot.py"]}


@dataclass
class Engine:
    program: str
    image: str


@pytest.fixture(scope="session")
def system(tmp_path_factory):
    """The image's file system."""
    if os.geteuid() != 0:
        skip("root", "only root can make a container's stand-in")
    if shutil.which("mmdebstrap") is None:
        skip("mmdebstrap", "it is not installed; `.ci/tools --all` installs it")
    root = tmp_path_factory.mktemp("image") / "root"
    root.mkdir()
    run("tar", "--extract", "--file", bot_system(), "--directory", root)
    shutil.copytree(HERE / "image", root / "app")
    return root


@pytest.fixture(scope="session")
def stand_in(system):
    architecture = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
    image = system.with_name("image.json")
    image.write_text(json.dumps([{"Os": "linux", "Architecture": architecture, "Config": CONFIG}]))
    return Engine(str(HERE / "stand_in.py"), str(image))


@pytest.fixture(scope="session")
def real(system):
    """Its image is imported, so no registry is asked."""
    program = os.environ.get("CONTAINER_ENGINE", "docker")
    try:
        subprocess.run([program, "version"], check=True, capture_output=True, timeout=20)
    except (OSError, subprocess.SubprocessError):
        skip("Docker", "no Docker engine runs, so the tests of containers run only on its stand-in")
    image, archive = "localhost/outcry-test-bot", system.with_name("image.tar")
    run("tar", "--create", "--file", archive, "--directory", system, ".")
    changes = ["USER bot", "WORKDIR /app", 'ENTRYPOINT ["python3"]', 'CMD ["bot.py"]', "ENV PATH=/usr/bin:/bin"]
    run(program, "import", *(f"--change={change}" for change in changes), archive, image)
    yield Engine(program, image)
    run(program, "rmi", image)


@pytest.fixture(params=["stand_in", "real"])
def engine(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def here(tmp_path):
    """The current folder. The image's user can read it, but not change it."""
    folder = tmp_path / "a project"
    folder.mkdir(mode=0o755)
    return folder


@pytest.fixture
def where(here, tmp_path):
    return {"cwd": here, "env": client_environment() | {"TMPDIR": str(tmp_path)}, "text": True}


@pytest.fixture
def call(where):
    def call(*command, status=0):
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "stdin": subprocess.DEVNULL}
        done = subprocess.run(command, timeout=TIMEOUT_SECONDS, check=False, **output, **where)
        assert done.returncode == status, done.stdout[-3000:]
        return done.stdout

    return call
