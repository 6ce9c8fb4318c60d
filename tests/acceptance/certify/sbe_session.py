"""A small client of the WebSocket API with SBE responses, for the bots and the tests in this folder."""

import hashlib
import hmac
import json
import os
import struct
import time
from typing import NamedTuple

import websocket

RESPONSE, ERROR, SERVER_TIME, EXECUTION_REPORT = 50, 100, 102, 603


class Message(NamedTuple):
    template: int
    block: bytes
    rest: bytes

    @staticmethod
    def of(data):
        assert isinstance(data, bytes), f"a text message: {data}"
        length, template = struct.unpack_from("<HH", data)
        return Message(template, data[8 : 8 + length], data[8 + length :])

    def number(self, form, offset=0):
        return struct.unpack_from(form, self.block, offset)[0]

    def unwrap(self):
        """The id and the result of a response."""
        length, count = struct.unpack_from("<HH", self.rest)
        rest = self.rest[4 + length * count :]
        request_id, rest = rest[1 : 1 + rest[0]], rest[1 + rest[0] :]
        assert struct.unpack_from("<I", rest)[0] == len(rest) - 4
        return request_id.decode(), Message.of(rest[4:])


def signed(params, ahead=0.0):
    params = params | {"timestamp": int((time.time() + ahead) * 1000)}
    payload = "&".join(f"{name}={params[name]}" for name in sorted(params))
    signature = hmac.new(os.environ["SECRET_A"].encode(), payload.encode(), hashlib.sha256).hexdigest()
    return dict(sorted(params.items())) | {"signature": signature}


def open_socket(url, **options):
    return websocket.create_connection(url, suppress_origin=True, http_no_proxy=["127.0.0.1"], **options)


def read(socket, seconds):
    """The next message, or None after the time."""
    socket.settimeout(seconds)
    try:
        if not (data := socket.recv()):
            raise ConnectionError("the connection was closed")
    except websocket.WebSocketTimeoutException:
        return None
    except websocket.WebSocketException as error:
        raise ConnectionError(str(error)) from error
    return Message.of(data)


class SbeSession:
    def __init__(self, base):
        self.socket = open_socket(f"{base}/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=5")
        self.sent = 0

    def send(self, method, params=None, ahead=0.0):
        """Returns its id. A request with parameters is signed."""
        self.sent += 1
        params = {} if params is None else signed(params | {"apiKey": os.environ["KEY_A"]}, ahead)
        self.socket.send(json.dumps({"id": self.sent, "method": method, "params": params}))
        return str(self.sent)
