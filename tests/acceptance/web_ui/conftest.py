import os
import shutil
from pathlib import Path

import pytest
from support.commands import run
from support.skips import skip

collect_ignore = (
    ["test_web_ui.py", "test_event_source.py"] if os.environ.get("OUTCRY_SCREENSHOT") else ["test_screenshot.py"]
)


@pytest.fixture
def run_in_browser(node_modules, tmp_path):
    """Runs one of the Playwright scripts of this folder, which must succeed."""
    if shutil.which("chromium") is None:
        skip("chromium", "it is not installed; `.ci/tools --all` installs it")
    # Node looks for modules beside the script.
    shutil.copytree(Path(__file__).parent, tmp_path, dirs_exist_ok=True)
    (tmp_path / "node_modules").symlink_to(node_modules)
    env = {name: value for name, value in os.environ.items() if name != "NODE_OPTIONS"}
    if pictures := env.get("OUTCRY_PAGE_PICTURES"):
        env["OUTCRY_PAGE_PICTURES"] = str(Path(pictures).resolve())
    return lambda script, *arguments: run("node", script, *arguments, cwd=tmp_path, env=env)
