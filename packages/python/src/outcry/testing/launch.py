"""Asks the program for the arguments and the configuration of a test's exchange."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import date, timedelta
from typing import Any, Union

from outcry.testing.amounts import Number, text
from outcry.testing.clock import duration_ms, time_ms

Paths = Union[str, "os.PathLike[str]", Sequence[Union[str, "os.PathLike[str]"]]]
"""A file or a folder, or several."""

Symbols = Mapping[str, Mapping[str, Number]]


@dataclass
class Launch:
    """`configuration` is TOML, or empty."""

    program: str
    arguments: list[str]
    configuration: str
    steers_venues: bool
    is_cluster: bool


def launch_of(program: str, options: Mapping[str, Any]) -> Launch:
    """`options` are the input of `outcry fixture-options`."""
    given = json.dumps({"language": "python", **options}).encode()
    done = subprocess.run([program, "fixture-options"], input=given, capture_output=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{program} cannot start a test's exchange: {done.stderr.decode(errors='replace').strip()}")
    output = json.loads(done.stdout)
    if "error" in output:
        raise ValueError(output["error"])
    return Launch(program, output["arguments"], output["configuration"], output["steersVenues"], output["isCluster"])


def texts(amounts: Mapping[str, Number]) -> dict[str, str]:
    return {name: text(amount) for name, amount in amounts.items()}


def names(given: str | Sequence[str] | None) -> list[str]:
    return [given] if isinstance(given, str) else list(given or [])


def recordings(market: Paths) -> list[str]:
    if market == "generated":
        return ["generated"]
    paths = [market] if isinstance(market, (str, os.PathLike)) else market
    return [os.path.abspath(path) for path in paths]


def flags(options: Mapping[str, Any]) -> dict[str, str]:
    """The values of the options that are given. They are named as the flags of `outcry serve`."""
    return {name: _text(name, value) for name, value in options.items() if value is not None}


def _text(name: str, value: Any) -> str:
    if isinstance(value, date):
        return str(time_ms(value))
    if isinstance(value, timedelta):
        return f"{duration_ms(value)}ms"
    if name == "mark":
        return str(os.path.abspath(value))
    return str(value) if name in ("speed", "hours", "timezone", "dated-by") else text(value)
