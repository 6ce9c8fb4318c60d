"""Programs written for the last release keep working: none of its names is gone, unless the changelog says so."""

import functools
import re
import subprocess

import pytest
from api_names import read_metrics, read_routes
from differences import changelog_after
from releases import FOLDER, RELEASES, read
from support.paths import ROOT

LAST = RELEASES[-1]


def unannounced(removed):
    return [name for name in removed if f"`{name}`" not in changelog_after(LAST)]


def test_routes_and_metrics_remain(serve_archive):
    with serve_archive(LAST, "serve") as exchange:
        routes = read_routes(exchange.env["BASE_HTTP"])
        metrics = read_metrics(exchange.env["BASE_HTTP"])
    assert unannounced(route for route in read(LAST, "routes.txt").splitlines() if route not in routes) == []
    assert unannounced(metric for metric in read(LAST, "metrics.txt").splitlines() if metric not in metrics) == []


@pytest.mark.parametrize("release", RELEASES)
def test_the_example_configuration_loads(outcry, release):
    assert "data.directory = " in outcry("config", "show", "--config", FOLDER / release / "example.toml").stdout


def test_settings_remain(outcry):
    def settings(text):
        return {line.split(" = ")[0] for line in text.splitlines()}

    shown = outcry("config", "show", "--config", FOLDER / LAST / "example.toml").stdout
    assert unannounced(settings(read(LAST, "config.show.txt")) - settings(shown)) == []


def test_commands_and_flags_remain(outcry):
    @functools.cache
    def help_of(*arguments):
        return outcry(*arguments, "--help", check=False)

    for line in read(LAST, "cli.txt").splitlines():
        command, word = line.split(": ")
        arguments = [] if command == "outcry" else command.split()
        assert help_of(*arguments).returncode == 0, line
        # A command or flag may be hidden from the help, as long as it is still accepted.
        if word not in help_of(*arguments).stdout and unannounced([word]):
            assert not re.search("unexpected argument|unrecognized subcommand", help_of(*arguments, word).stderr), line


def test_public_names_of_the_packages_remain():
    files = subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines()
    for line in read(LAST, "names.txt").splitlines():
        file_pattern, names = line.split(": ")
        source = "\n".join((ROOT / file).read_text() for file in files if re.search(file_pattern, file))
        removed = set(names.split()) - set(re.findall(r"\w+", source))
        assert unannounced(removed) == [], file_pattern
