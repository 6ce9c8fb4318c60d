"""A local server in place of Bitget. It responds to a subscription to `books` with one snapshot."""

import contextlib
import json
import threading
import time

from websockets.exceptions import ConnectionClosed
from websockets.sync.server import serve

BOOK = {
    "bids": [[str(59_999 - level), "2"] for level in range(20)],
    "asks": [[str(60_001 + level), "1"] for level in range(20)],
}


@contextlib.contextmanager
def mock_bitget():
    """Yields its WebSocket URL and its REST URL. It rejects all REST requests."""
    with serve(respond, "127.0.0.1", 0) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        port = server.socket.getsockname()[1]
        yield f"ws://127.0.0.1:{port}", f"http://127.0.0.1:{port}"


def respond(socket):
    with contextlib.suppress(ConnectionClosed):
        for text in socket:
            if text == "ping":
                socket.send("pong")
                continue
            request = json.loads(text)
            for channel in request["args"]:
                socket.send(json.dumps({"event": request["op"], "arg": channel}))
                if request["op"] == "subscribe" and "books" in channel.values():
                    now = time.time_ns() // 1_000_000
                    data = [BOOK | {"seq": 1, "ts": str(now)}]
                    socket.send(json.dumps({"action": "snapshot", "arg": channel, "data": data, "ts": now}))
