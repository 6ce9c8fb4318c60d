"""Takes the screenshot for README.md. With OUTCRY_SCREENSHOT=FILE this runs in place of the other tests."""

import os
from pathlib import Path


def test_the_screenshot_is_written(run_in_browser, binary):
    file = Path(os.environ["OUTCRY_SCREENSHOT"]).resolve()
    run_in_browser("screenshot.js", binary, file)
    assert file.stat().st_size > 0
