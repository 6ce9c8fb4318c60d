"""The Compose files are valid, and that for a bot leads its unchanged image to the demo."""

import json
import shutil
import subprocess
import tarfile

import pytest
from support.commands import run
from support.dist import IMAGE, package
from support.paths import ROOT
from support.skips import skip

FOLDER = ROOT / "packages/deploy"
VARIABLES = ["BOT_KEY=made-up-key", "BOT_SECRET=made-up-secret", "ADMIN_TOKEN=made-up-token"]


@pytest.fixture(scope="session")
def compose():
    for command in [["docker-compose"], ["docker", "compose"]]:
        if shutil.which(command[0]) and subprocess.run([*command, "version"], capture_output=True).returncode == 0:
            return command
    skip("Compose", "it is not installed; `.ci/tools --all` installs it")


@pytest.mark.parametrize("file", sorted(path.name for path in FOLDER.glob("compose*.yml")))
def test_a_file_is_valid(compose, file):
    run("env", "BOT_IMAGE=bot", *VARIABLES, *compose, "--file", FOLDER / file, "config", "--quiet")


def test_a_clone_builds_its_demo_and_publishes_it_on_loopback(compose):
    exchange = json.loads(run(*compose, "config", "--format", "json", cwd=ROOT))["services"]["exchange"]
    assert exchange["build"]["context"] == str(ROOT)
    assert [port["host_ip"] for port in exchange["ports"]] == ["127.0.0.1"]
    assert exchange["environment"]["OUTCRY_ADMIN_REMOTE"] == "true"


def test_the_dockerfile_has_the_settings_of_the_packaged_image(binary):
    with tarfile.open(package(binary, IMAGE)) as image:
        (manifest,) = json.load(image.extractfile("manifest.json"))
        config = json.load(image.extractfile(manifest["Config"]))["config"]
    health = config["Healthcheck"]
    times = f"--interval={health['Interval'] // 10**9}s --timeout={health['Timeout'] // 10**9}s"
    assert (ROOT / "Dockerfile").read_text().split("/files/ /\n")[1].splitlines() == [
        f"USER {config['User']}",
        f"ENV {' '.join(config['Env'])}",
        f"EXPOSE {' '.join(config['ExposedPorts'])}",
        f"VOLUME {' '.join(config['Volumes'])}",
        f"WORKDIR {config['WorkingDir']}",
        f"HEALTHCHECK {times} CMD {json.dumps(health['Test'][1:])}",
        f"ENTRYPOINT {json.dumps(config['Entrypoint'])}",
        f"CMD {json.dumps(config['Cmd'])}",
    ]


def test_the_settings_of_both_services_fit_together(binary, compose, stand_in, call, tmp_path):
    """Both run in one container of the stand-in, with the aliases as its hosts."""
    file = ["--file", FOLDER / "compose-bot.yml"]
    project = json.loads(run("env", "BOT_IMAGE=bot", *VARIABLES, *compose, *file, "config", "--format", "json"))
    exchange, bot = project["services"]["exchange"], project["services"]["bot"]
    assert [project["networks"][name]["internal"] for name in bot["networks"]] == [True]
    assert [port["host_ip"] for port in exchange["ports"]] == ["127.0.0.1"]
    (tmp_path / "outcry.toml").write_text(project["configs"]["exchange"]["content"])
    (tmp_path / "hosts").write_text(
        "".join(f"127.0.0.1 {name}\n" for name in exchange["networks"]["binance"]["aliases"])
    )
    (tmp_path / "trust").mkdir()
    (tmp_path / "trust").chmod(0o777)
    volumes = [f"{binary}:/outcry-program", f"{tmp_path}/trust:/trust"]
    volumes += [f"{tmp_path}/{name}:/etc/{name}" for name in ["hosts", "outcry.toml"]]
    options = [f"--volume={volume}" for volume in volumes] + [
        f"--env={'='.join(it)}" for it in bot["environment"].items()
    ]
    serve = f"/outcry-program {' '.join(exchange['command'])} --data /tmp/data --ready-file /tmp/ready"
    script = (
        f"OUTCRY_SERVER_DEMO_REMOTE=true {serve} & until [ -e /tmp/ready ]; do kill -0 $!; done; python3 bot.py once"
    )
    printed = call(stand_in.program, "run", *options, "--entrypoint", "sh", stand_in.image, "-ec", script)
    assert all(line in printed for line in ["status closed", "streamed bid"])


def test_a_bot_trades_beside_the_demo(binary, compose, real, call, tmp_path):
    run(real.program, "load", "--quiet", "--input", package(binary, IMAGE))
    (tmp_path / "own.yml").write_text("services: { bot: { command: [bot.py, once] } }")
    files = ["--project-name", "outcry-test", "--file", FOLDER / "compose-bot.yml", "--file", tmp_path / "own.yml"]
    command = ["env", f"BOT_IMAGE={real.image}", *VARIABLES, *compose, *files]
    try:
        printed = call(*command, "run", "--rm", "bot")
    finally:
        call(*command, "down", "--volumes", "--timeout", "5")
    assert all(line in printed for line in ["status closed", "streamed bid", "no other name"])
