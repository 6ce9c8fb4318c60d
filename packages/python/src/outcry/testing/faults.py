"""Fault rules: from a test's arguments to the admin API, and the hits of a rule."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Mapping, Sequence
from http.client import responses
from types import TracebackType
from typing import Any

from outcry.testing.account import Account
from outcry.testing.connection import Refused, escaped
from outcry.testing.names import check_names
from outcry.testing.report import READ_ERRORS, Reporter

Hit = dict[str, Any]

POLL_SECONDS = 0.25
HITS_SHOWN = 10

# Each action, and the field that takes its value.
_ACTIONS = {
    "fail": "as", "cut": "how", "delay": "after", "lag": "by", "clock": "by",
    "drop": None, "repeat": None, "swap": None, "silence": None, "novelty": None,
}
_FIELDS = (
    "symbol", "via", "account", "nth", "every", "chance", "times", "duration", "executed", "hold",
    "status", "code", "msg", "body", "before", "after", "pings", "escalate",
)


def rule_of(on: str | Sequence[str], options: Mapping[str, Any]) -> dict[str, Any]:
    """The admin API's form of a rule. The exchange checks the values."""
    check_names("fault()", options, [*_ACTIONS, *_FIELDS])
    actions = [name for name in _ACTIONS if options.get(name) not in (None, False)]
    if len(actions) != 1:
        raise TypeError(f"fault() takes exactly one of {', '.join(_ACTIONS)}: call it once for each action")
    (action,) = actions
    fields = {name: options[name] for name in _FIELDS if options.get(name) is not None}
    if "duration" in fields:
        fields["for"] = fields.pop("duration")
    if "chance" in fields:
        fields["chance"] = str(fields["chance"])
    value, field = options[action], _ACTIONS[action]
    if value is True:
        implied = {"how": "reset"} if action == "cut" else {}
    elif action == "fail" and isinstance(value, int):
        implied = _failure(value, fields)
    elif field is None:
        raise TypeError(f"{action} is {value!r}: pass {action}=True, and limit the rule with `times` or `duration`")
    else:
        implied = {field: value}
    return {"on": on if isinstance(on, str) else list(on), "do": action, **implied, **fields}


def _failure(number: int, fields: Mapping[str, Any]) -> dict[str, Any]:
    """The response for an HTTP status or, if the number is negative, an error code."""
    if number > 0:
        return {"status": number, **({} if "code" in fields else {"body": responses.get(number, "Error")})}
    return {"code": number}


class Fault:
    """A rule that is in force. Leaving its `with` block removes it, and fails the test if it never hit."""

    def __init__(
        self,
        account: Account,
        reporter: Reporter,
        name: str,
        rule: Mapping[str, Any],
        required: bool,
        on_hit: Callable[[Hit], object] | None,
    ) -> None:
        self.name = name
        self._account = account
        self._reporter = reporter
        self._path = f"faults/{escaped(name)}"
        self._is_required = required
        self._state: dict[str, Any] = account._admin("PUT", self._path, rule)
        self._final_hits: list[Hit] | None = None
        self._last_awaited = 0
        self._is_ending = False
        self._error: BaseException | None = None
        self._watcher = threading.Thread(target=self._watch, args=(on_hit,), daemon=True) if on_hit else None
        if self._watcher:
            self._watcher.start()

    def hits(self) -> list[Hit]:
        """The hits so far, also after the rule was removed."""
        return self._hits_after(0, 0)

    def wait(self, timeout: float = 10) -> Hit:
        """Returns the first hit that no earlier call has returned, and waits for it for up to `timeout` seconds."""
        __tracebackhide__ = True
        end = time.monotonic() + timeout
        while not (hits := self._hits_after(self._last_awaited, POLL_SECONDS)):
            if time.monotonic() > end or self._final_hits is not None or self._reporter.has_failed_bot():
                raise AssertionError(f"no hit came for {self._describe()}\n{self._reporter.activity()}")
        self._last_awaited = hits[0]["number"]
        return hits[0]

    def remove(self) -> None:
        """Removes the rule. Raises what `on_hit` raised, or AssertionError if a required rule never hit."""
        __tracebackhide__ = True
        self._end()
        error, self._error = self._error, None
        is_required, self._is_required = self._is_required, False
        if error is not None:
            raise error
        if is_required and not self._state["hit"]:
            raise AssertionError(
                f"{self._describe()} never hit: make the bot do what it matches, or pass required=False\n"
                + self._reporter.activity()
            )

    def _end(self) -> None:
        if self._is_ending:
            return
        self._is_ending = True
        if self._watcher:
            self._watcher.join()
        hits = self.hits()
        if self._final_hits is not None:
            return
        try:
            self._state = self._account._admin("DELETE", self._path)
        except Refused as refused:
            # 404 means that it was deleted through the admin API or the web UI.
            if refused.status != 404:
                raise
        self._final_hits = hits

    def _end_with_node(self) -> None:
        """Keeps the hits of a rule whose node is about to fail. `on_hit` may be the caller.

        Removing the rule could release a response that it holds back.
        """
        if self._final_hits is None:
            hits = self.hits()
            self._read_state()
            self._final_hits = hits

    def _dismiss(self) -> None:
        """Prevents a second failure in a test that has already failed."""
        self._is_required = False

    def _describe(self) -> str:
        if self._final_hits is None:
            self._read_state()
        state = self._state
        return f"rule {self.name} ({state['summary']}; {state['matched']} matched, {state['hit']} hit)"

    def _read_state(self) -> None:
        rules = self._account._admin("GET", "faults")
        self._state = next((rule for rule in rules if rule["name"] == self.name), self._state)

    def _hits_after(self, number: int, seconds: float) -> list[Hit]:
        if self._final_hits is not None:
            return [it for it in self._final_hits if it["number"] > number]
        try:
            hits: list[Hit] = self._account._admin("GET", f"{self._path}/hits?after={number}&wait={seconds}")
        except READ_ERRORS as error:
            # Its node has failed during the request.
            if self._final_hits is not None:
                return self._hits_after(number, 0)
            if not isinstance(error, Refused) or error.status != 404:
                raise
            self._final_hits = hits = []
        return hits

    def _watch(self, on_hit: Callable[[Hit], object]) -> None:
        number, is_last_round = 0, False
        try:
            while not is_last_round:
                is_last_round = self._is_ending or self._final_hits is not None
                for hit in self._hits_after(number, 0 if is_last_round else POLL_SECONDS):
                    number = hit["number"]
                    on_hit(hit)
        except BaseException as error:
            self._error = error
        finally:
            self._account.server._connection.close()

    def __enter__(self) -> Fault:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        __tracebackhide__ = True
        if error is not None:
            self._dismiss()
        self.remove()


def report_lines(faults: Sequence[Fault]) -> list[str]:
    """Each rule with its last hits, for the report of a failed test."""
    lines = []
    for fault in faults:
        try:
            lines += [fault._describe(), *(f"  {hit['summary']}" for hit in fault.hits()[-HITS_SHOWN:])]
        except READ_ERRORS as error:
            lines.append(f"cannot read the rule {fault.name}: {error}")
    return lines
