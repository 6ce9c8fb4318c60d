"""Puts an empty Debian with Python into the cache."""

import os
import shutil

from support.debian import empty_debian

if os.geteuid() == 0 and shutil.which("mmdebstrap"):
    empty_debian()
