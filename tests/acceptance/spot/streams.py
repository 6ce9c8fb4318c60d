"""Collects the messages of a client's streams."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import asynccontextmanager
from typing import Any

from support.wait import until_async


class Stream:
    """The messages received so far, and the error that ended the stream, if any."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.messages: list[Any] = []
        self.error: Exception | None = None

    async def first(self, matches: Callable[[Any], Any], after: Any = None) -> Any:
        """Waits for the first message that matches. With `after`, only messages later than that one count."""
        start = 0 if after is None else self.messages.index(after) + 1

        def matching() -> list[Any]:
            if self.error:
                raise self.error
            return [message for message in self.messages[start:] if matches(message)]

        try:
            return (await until_async(matching, f"a message of {self.name}"))[0]
        except AssertionError:
            print(f"the last messages of {self.name}: {self.messages[-3:]}")
            raise


@asynccontextmanager
async def receiving(sources: Mapping[str, Callable[[], Awaitable[Any]]]) -> AsyncIterator[dict[str, Stream]]:
    """Calls each source in a loop in the background, as a bot does. A source returns a message or a list of them."""

    async def receive(stream: Stream) -> None:
        try:
            while True:
                received = await sources[stream.name]()
                stream.messages += received if isinstance(received, list) else [received]
        except Exception as error:
            stream.error = error

    streams = {name: Stream(name) for name in sources}
    tasks = [asyncio.create_task(receive(stream)) for stream in streams.values()]
    try:
        yield streams
    finally:
        # Before Python 3.12, a client's asyncio.wait_for can lose a cancellation.
        await until_async(lambda: not [task for task in tasks if task.cancel()], "the receiving tasks to end")
