"""The three nodes of the option `cluster`. The program kills, freezes and restarts them on request."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, Optional

Send = Callable[[str, str, Optional[Mapping[str, Any]]], Any]
"""Sends a request with this method, path and body to `outcry cluster --fixture`, and returns its result."""


class Cluster:
    """Nodes are numbered from 1. A call returns when the other nodes serve again, unless they are no majority.

    `before_failover` is called before the node behind the load balancer fails, and `after_change` after any change.
    """

    def __init__(self, send: Send, before_failover: Callable[[str], None], after_change: Callable[[], None]) -> None:
        self._send = send
        self._before_failover = before_failover
        self._after_change = after_change

    def wait_for_leader(self) -> int:
        """Returns the leader's number, once all running nodes follow it and are ready."""
        return int(self._send("GET", "leader", None))

    def kill(self, node: int | None = None) -> int:
        """Kills a node, by default the leader, and returns its number."""
        return self._fail("kill", node, "was killed")

    def freeze(self, node: int | None = None) -> int:
        """Suspends a node, by default the leader, and returns its number. Its ports stay open, but do not respond."""
        return self._fail("freeze", node, "was frozen")

    def thaw(self, node: int) -> None:
        """Lets a frozen node continue."""
        self._change("thaw", node)

    def restart(self, node: int) -> None:
        """Starts a node again. One that is running is first stopped cleanly, and one that is frozen is killed."""
        self._fail("restart", node, "was restarted")

    def _restore(self) -> None:
        """Thaws the nodes that are frozen, and starts those that are down."""
        self._change("restore", None)

    def _fail(self, action: str, node: int | None, event: str) -> int:
        number = self.wait_for_leader() if node is None else node
        if number == self._serving_node():
            self._before_failover(f"node {number} {event}")
        self._change(action, number)
        return number

    def _change(self, action: str, node: int | None) -> None:
        try:
            self._send("POST", action, {"node": node})
        finally:
            self._after_change()

    def _serving_node(self) -> int | None:
        """The node to which the load balancer sends all connections."""
        number: int | None = self._send("GET", "serving", None)
        return number
