"""Installs the wheel outside of this tree, and runs its tests and the manual's examples for pytest."""

import re
import shutil
import sys
import sysconfig

import pytest
from support.commands import client_environment, run
from support.dist import WHEEL, package
from support.packages import uv
from support.paths import CACHE, ROOT

IMBALANCE_PAGE = "docs/guides/order-book-imbalance.md"
PAGES = [
    "README.md",
    "docs/guides/test-a-bot.md",
    "docs/guides/recipes.md",
    "docs/guides/futures.md",
    IMBALANCE_PAGE,
    "docs/reference/fixtures.md",
    "packages/python/README.md",
]
# An example may use this in place of the reader's bot.
IMPORT_BOT = "from sample_bots import my_bot\n"


@pytest.fixture(scope="module")
def project(binary, tmp_path_factory):
    """A new virtual environment with the wheel. It imports the other packages from the suite's cached one."""
    folder = tmp_path_factory.mktemp("python")
    uv("venv", "--python", sys.executable, folder)
    uv("pip", "install", "--no-cache", "--no-index", "--python", folder / "bin/python", package(binary, WHEEL))
    (site_packages,) = folder.glob("lib/*/site-packages")
    (site_packages / "suite.pth").write_text(sysconfig.get_path("purelib"))
    shutil.copytree(ROOT / "packages/python/tests", folder / "tests")
    return folder


def python(project, *arguments):
    env = client_environment()
    run("python", *arguments, cwd=project, env=env | {"PATH": f"{project}/bin:{env['PATH']}"})


def test_the_source_has_no_type_errors(tmp_path):
    options = ["--strict", "--cache-dir", CACHE / "mypy-package"]
    run("mypy", *options, ROOT / "packages/python/src", cwd=tmp_path, env=client_environment())


def test_the_containers_module_can_be_imported(project):
    python(project, "-c", "import outcry.containers")


def test_the_tests_and_the_examples_of_the_manual_pass(project, read_examples):
    for page in PAGES:
        name, source = read_examples(page, "python")
        (project / f"tests/test_{name}.py").write_text(IMPORT_BOT + source)
    python(project, "-m", "pytest", "-q", "tests", "--ignore", "tests/test_containers.py")


def test_the_test_of_imbalance_fails_for_a_bot_that_ignores_the_state(project, read_examples, capsys):
    _, source = read_examples(IMBALANCE_PAGE, "python")
    careless = source.replace('book["state"] == "synced" and', 'not book["obi"] or')
    (project / "test_careless.py").write_text(careless)
    with pytest.raises(AssertionError):
        python(project, "-m", "pytest", "-q", "test_careless.py")
    assert re.search(r'"silence"\)\n>\s+assert not trade', capsys.readouterr().out)


def test_the_tests_of_containers_pass(project, docker):
    python(project, "-m", "pytest", "-q", "tests/test_containers.py")
