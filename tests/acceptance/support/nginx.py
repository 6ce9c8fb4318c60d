"""Runs nginx in front of an exchange."""

import re
import shutil
import socket
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from support.commands import background
from support.exchange import reserved_port
from support.paths import CACHE, ROOT
from support.skips import skip
from support.wait import until


def balancer_of_the_manual(urls: Sequence[str]) -> str:
    """The manual's configuration for three nodes at these addresses."""
    text = (ROOT / "packages/deploy/nginx.conf").read_text()
    text = re.sub(r"10\.0\.0\.(\d):8080", lambda found: urls[int(found[1]) - 1].removeprefix("http://"), text)
    assert "10.0.0." not in text and text.count("max_fails") == len(urls)
    return text


@contextmanager
def nginx(folder: Path, configuration: str) -> Iterator[str]:
    """Returns its URL. A free loopback port replaces `listen 8080`."""
    program = shutil.which("nginx") or shutil.which(CACHE / "bin/nginx")
    if program is None:
        skip("nginx", "it is not installed; `.ci/tools --all` installs it")
    assert "listen 8080" in configuration
    kinds = ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"]
    with reserved_port() as port, socket.socket() as probe:
        (folder / "nginx.conf").write_text(f"""
            daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
            http {{
                access_log off; {" ".join(f"{kind}_temp_path {folder};" for kind in kinds)}
                {configuration.replace("listen 8080", f"listen 127.0.0.1:{port}")}
            }}""")
        with background([program, "-e", "stderr", "-c", folder / "nginx.conf"]):
            until(lambda: probe.connect_ex(("127.0.0.1", port)) == 0, "nginx")
            yield f"http://127.0.0.1:{port}"
