"""Starts three nodes without a demo."""

import json
import shutil
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from support.commands import run
from support.exchange import Exchange, reserved_port, serve
from support.rest import Admin, Rest
from support.wait import until


def together(function: Callable[[Any], Any], items: Sequence[Any]) -> list[Any]:
    """Calls the function for all items at once, because no node starts without a majority."""
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(function, items))


def copy_key(source: Path, new_folder: Path) -> None:
    new_folder.mkdir(0o700)
    shutil.copy2(source / "secret.key", new_folder)


@contextmanager
def three_nodes(binary: Path, folder: Path, configuration: str) -> Iterator[list[Exchange]]:
    with ExitStack() as stack:
        addresses = [f"127.0.0.1:{stack.enter_context(reserved_port())}" for _ in range(6)]
        file = folder / "outcry.toml"
        file.write_text(f"cluster.nodes = {json.dumps(addresses[:3])}\n{configuration}")
        run(binary, "cluster", "begin", "--config", file, "--set", "cluster.node=1", "--data", folder / "1")
        for name in "23":
            copy_key(folder / "1", folder / name)

        def start(number: int) -> Exchange:
            settings = ["--set", f"cluster.node={number}", "--set", f"fix.order_entry={addresses[2 + number]}"]
            return stack.enter_context(serve(binary, folder / str(number), "--config", file, *settings))

        yield together(start, [1, 2, 3])


def leader_of(nodes: Sequence[Exchange]) -> Exchange:
    def leaders() -> list[Exchange]:
        running = [node for node in nodes if node.process.poll() is None]
        ready = [node for node in running if Rest(node.env["BASE_HTTP"]).request("GET", "/readyz").status == 200]
        return [node for node in ready if Admin.of_demo(node.env).call("GET", "cluster")["role"] == "leader"]

    return until(leaders, "a leader")[0]
