import re
import shutil
import subprocess

import pytest
from support.commands import run
from support.dist import IMAGE, package
from support.manual import blocks
from support.paths import ROOT
from support.skips import skip


@pytest.fixture(scope="session")
def has_docker(binary):
    """Whether a Docker engine runs. If so, it is given the image."""
    image = package(binary, IMAGE)
    try:
        subprocess.run(["docker", "version"], check=True, capture_output=True, timeout=20)
    except (OSError, subprocess.SubprocessError):
        return False
    run("docker", "load", "--quiet", "--input", image)
    return True


@pytest.fixture
def docker(has_docker):
    if not has_docker:
        skip("Docker", "no Docker engine runs, so the tests of containers do not")


@pytest.fixture
def read_examples(project, has_docker):
    """Reads a page's examples as one source file, and returns a name for it and its text.

    A block with the label `docker` needs Docker. Any other label is a file name, and the block is saved in the project.
    """
    shutil.copy(ROOT / "clients/examples/BTCUSDT_1h.csv", project)

    def read(page, language):
        sources = []
        for label, source in blocks(page, language):
            if label not in ["", "docker"]:
                (project / label).write_text(source)
            elif has_docker or not label:
                sources.append(source)
        assert sources, f"{page} has no example in {language}"
        return re.sub(r"\W", "_", page.lower()), "\n\n".join(sources)

    return read
