"""Installs the npm package outside of this tree, and runs its tests and the manual's examples for vitest."""

import json
import shutil

import pytest
from support.commands import client_environment, run
from support.dist import NPM, package
from support.paths import ROOT

SOURCE = ROOT / "packages/npm"
IMBALANCE_PAGE = "docs/guides/order-book-imbalance.md"
PAGES = ["docs/guides/test-a-bot.md", IMBALANCE_PAGE, "docs/reference/fixtures.md", "packages/npm/README.md"]
# An example may use this in place of the reader's bot.
IMPORT_BOT = "import { myBot } from './sample-bots.js';\n"


@pytest.fixture(scope="module")
def project(binary, node_modules, tmp_path_factory):
    """A new project with the package. Its peer dependencies are links to the suite's cached ones."""
    folder = tmp_path_factory.mktemp("node")
    (folder / "package.json").write_text('{"type": "module"}')
    peers = [node_modules / name for name in json.loads((SOURCE / "package.json").read_text())["peerDependencies"]]
    options = ["--offline", "--no-audit", "--no-fund", "--ignore-scripts", "--install-links=false", "--cache=.npm"]
    run("npm", "install", *options, *peers, package(binary, NPM), cwd=folder)
    shutil.copytree(SOURCE / "tests", folder / "tests")
    return folder


def vitest(project, *arguments):
    options = ["--dir", "tests", "--testTimeout", "60000", *arguments]
    run(project / "node_modules/.bin/vitest", "run", *options, cwd=project, env=client_environment())


def test_the_source_has_no_type_errors_and_its_declarations_are_current(node_modules, tmp_path):
    copy = shutil.copytree(SOURCE, tmp_path / "source", ignore=shutil.ignore_patterns("*.d.ts", "tests"))
    (tmp_path / "node_modules").symlink_to(node_modules)
    run(node_modules / ".bin/tsc", "-p", copy)
    generated = list(copy.glob("*.d.ts"))
    assert generated
    for file in generated:
        run("diff", "--unified", SOURCE / file.name, file)


def test_the_testcontainers_module_can_be_imported(project):
    run("node", "--input-type=module", "--eval", "import 'outcry/testcontainers'", cwd=project)


def test_the_tests_and_the_examples_of_the_manual_pass(project, read_examples):
    for page in PAGES:
        name, source = read_examples(page, "js")
        (project / f"tests/{name}.test.js").write_text(IMPORT_BOT + source)
    vitest(project, "--exclude", "**/testcontainers.test.js")


def test_the_test_of_imbalance_fails_for_a_bot_that_ignores_the_state(project, read_examples, capsys):
    _, source = read_examples(IMBALANCE_PAGE, "js")
    careless = project / "tests/careless.test.js"
    careless.write_text(source.replace("book.state === 'synced' &&", "!book.obi[0] ||"))
    with pytest.raises(AssertionError):
        vitest(project, careless.name)
    careless.unlink()
    assert "to be undefined" in capsys.readouterr().out


def test_the_tests_of_containers_pass(project, docker):
    vitest(project, "testcontainers.test.js")
