"""Programs written for a release keep working: no route, metric, setting, flag or exported name is removed."""

import functools
import re
import subprocess

import pytest
from api_names import read_metrics, read_routes
from releases import FOLDER, RELEASES, read, since
from support.paths import ROOT


@pytest.mark.parametrize("release", since("0.2"))
def test_routes_and_metrics_remain(serve_archive, release):
    with serve_archive(release, "serve") as exchange:
        routes = read_routes(exchange.env["BASE_HTTP"])
        metrics = read_metrics(exchange.env["BASE_HTTP"])
    assert [route for route in read(release, "routes.txt").splitlines() if route not in routes] == []
    assert [metric for metric in read(release, "metrics.txt").splitlines() if metric not in metrics] == []


@pytest.mark.parametrize("release", RELEASES)
def test_the_example_configuration_loads_and_settings_remain(outcry, release):
    def settings(text):
        return {line.split(" = ")[0] for line in text.splitlines()}

    shown = outcry("config", "show", "--config", FOLDER / release / "example.toml").stdout
    removed = settings(read(release, "config.show.txt")) - settings(shown)
    assert not removed


@pytest.mark.parametrize("release", RELEASES)
def test_commands_and_flags_remain(outcry, release):
    @functools.cache
    def help_of(*arguments):
        return outcry(*arguments, "--help", check=False)

    for line in read(release, "cli.txt").splitlines():
        command, word = line.split(": ")
        arguments = [] if command == "outcry" else command.split()
        assert help_of(*arguments).returncode == 0, line
        # A command or flag may be hidden from the help, as long as it is still accepted.
        if word not in help_of(*arguments).stdout:
            assert not re.search("unexpected argument|unrecognized subcommand", help_of(*arguments, word).stderr), line


@pytest.mark.parametrize("release", since("0.2"))
def test_public_names_of_the_packages_remain(release):
    files = subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines()
    for line in read(release, "names.txt").splitlines():
        file_pattern, names = line.split(": ")
        source = "\n".join((ROOT / file).read_text() for file in files if re.search(file_pattern, file))
        removed = set(names.split()) - set(re.findall(r"\w+", source))
        assert not removed, file_pattern
