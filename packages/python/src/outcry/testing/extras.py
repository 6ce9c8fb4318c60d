"""The demo's features that a test exchange has only on request, TLS and the ITCH feed, and its FIX port."""

from __future__ import annotations

import shlex
import shutil
import tempfile
from pathlib import Path


class Extras:
    """The extras of one server. Each of its markets has a new data folder, but all have the same CA."""

    def __init__(self, *, tls: bool = False, itch: bool = False) -> None:
        self.setting = ",".join(name for name, is_on in [("tls", tls), ("itch", itch), ("fix", True)] if is_on)
        self.has_tls = False
        self.fix_order_entry: str | None = None
        self.itch: dict[str, str] = {}
        self._folder: Path | None = None

    @property
    def ca_file(self) -> Path | None:
        return self._folder and self._folder / "ca.pem"

    def prepare(self, data: Path) -> None:
        """Gives a new data folder the certificate of the earlier ones."""
        if self._folder and not data.exists():
            data.mkdir(mode=0o700)
            shutil.copytree(self._folder, data / "tls")

    def read(self, data: Path) -> None:
        """Reads what an exchange that has started offers."""
        variables = dict(it.split("=", 1) for it in shlex.split((data / "demo.env").read_text(encoding="utf-8")))
        self.has_tls = "BASE_HTTPS" in variables
        self.fix_order_entry = variables.get("FIX_OE")
        self.itch = {name: value for name, value in variables.items() if name.startswith("ITCH_")}
        if "CA_FILE" in variables and self._folder is None:
            self._folder = Path(tempfile.mkdtemp(prefix="outcry-tls-"))
            shutil.copytree(data / "tls", self._folder, dirs_exist_ok=True)

    def secure(self, url: str) -> str:
        """The same address with TLS."""
        if not self.has_tls:
            raise RuntimeError("TLS is off: pass tls=True to `Server` or to the marker `outcry`")
        return url.replace("://", "s://", 1)

    def environment(self, http: str, ws: str) -> dict[str, str]:
        """The variables for a bot that connects to these addresses."""
        secure = {"BASE_HTTPS": self.secure(http), "BASE_WSS": self.secure(ws)} if self.has_tls else {}
        return {**secure, **({"CA_FILE": str(self.ca_file)} if self.ca_file else {}), **self.itch}

    def remove(self) -> None:
        if self._folder:
            shutil.rmtree(self._folder, ignore_errors=True)
