"""A small FIX initiator for both dialects, for the bots and the tests in this folder."""

import base64
import os
import re
import socket
import ssl
import time
from datetime import UTC, datetime
from pathlib import Path

from cryptography.hazmat.primitives.serialization import load_pem_private_key

HEARTBEAT_SECONDS = 5
MESSAGE = re.compile(rb"8=FIX\.4\.4\x01.*?\x0110=\d{3}\x01", re.S)


def sending_time(ahead=0.0):
    return datetime.fromtimestamp(time.time() + ahead, UTC).strftime("%Y%m%d-%H:%M:%S.%f")[:-3]


def parse(message):
    """The first value of each tag."""
    assert int(message[-4:-1]) == sum(message[:-7]) % 256, message
    pairs = [field.split("=", 1) for field in message.decode().split("\x01")[:-1]]
    return {int(tag): value for tag, value in reversed(pairs)}


class Session:
    """A session that survives its connections. `receive` returns application messages and rejects in order."""

    target = ""

    def __init__(self, address, name):
        self.address, self.name = address, name
        self.socket, self.input = None, b""
        self.sent, self.expected, self.last_sent = 0, 1, 0.0
        self.clock_ahead = 0.0

    def connect(self):
        host, port = self.address.rsplit(":", 1)
        self.socket, self.input = self.wrap(socket.create_connection((host, int(port))), host), b""
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.log_on()
        if (response := self.read(30)) is None or response[35] != "A":
            self.close()
            raise ConnectionError(f"the Logon got {response}")
        self.accept(response)
        return self

    def wrap(self, plain, host):
        return plain

    def close(self):
        if self.socket:
            self.socket.close()
        self.socket = None

    def encode(self, kind, fields, number, sent_at=None):
        header = [(35, kind), (49, self.name), (56, self.target), (34, number)]
        header.append((52, sent_at or sending_time(self.clock_ahead)))
        body = "".join(f"{tag}={value}\x01" for tag, value in [*header, *fields]).encode()
        message = b"8=FIX.4.4\x019=%d\x01" % len(body) + body
        return message + b"10=%03d\x01" % (sum(message) % 256)

    def send(self, kind, fields=(), sent_at=None):
        """Returns its MsgSeqNum."""
        self.sent, self.last_sent = self.sent + 1, time.monotonic()
        self.socket.sendall(self.encode(kind, fields, self.sent, sent_at))
        return self.sent

    def read(self, seconds):
        """The next message as it is on the wire, or None after the time."""
        end = time.monotonic() + seconds
        while not (found := MESSAGE.match(self.input)):
            self.socket.settimeout(max(end - time.monotonic(), 0.001))
            try:
                data = self.socket.recv(65536)
            except TimeoutError:
                return None
            if not data:
                raise ConnectionError("the connection was closed")
            self.input += data
        self.input = self.input[found.end() :]
        return parse(found[0])

    def receive(self, seconds):
        if time.monotonic() > self.last_sent + HEARTBEAT_SECONDS - 1:
            self.send("0")
        message = self.read(seconds)
        if message is None or not self.accept(message):
            return None
        if message[35] == "1":
            self.send("0", [(112, message[112])])
        if message[35] == "5":
            raise ConnectionError(f"logged out: {message.get(58)}")
        return None if message[35] in ("0", "1", "2", "4") else message


class BinanceSession(Session):
    target = "SPOT"

    def wrap(self, plain, host):
        return ssl.create_default_context(cafile=os.environ["CA_FILE"]).wrap_socket(plain, server_hostname=host)

    def log_on(self, more=()):
        self.sent, self.expected, sent_at = 0, 1, sending_time()
        key = load_pem_private_key(Path(os.environ["PEM_ED"]).read_bytes(), None)
        signature = base64.b64encode(key.sign("\x01".join(["A", self.name, "SPOT", "1", sent_at]).encode())).decode()
        fields = [(95, len(signature)), (96, signature), (98, 0), (108, HEARTBEAT_SECONDS), (141, "Y")]
        self.send("A", [*fields, (553, os.environ["KEY_ED"]), (25035, 2), *more], sent_at)

    def accept(self, message):
        assert int(message[34]) == self.expected, f"Binance FIX has no gaps, but {self.expected} is missing"
        self.expected += 1
        return True


class StandardSession(Session):
    target = "OUTCRY"
    resets = False

    def log_on(self):
        if self.resets:
            self.sent, self.expected = 0, 1
        self.asked_from = None
        fields = [(98, 0), (108, HEARTBEAT_SECONDS), (141, "Y" if self.resets else "N")]
        self.send("A", [*fields, (553, os.environ["KEY_A"]), (554, os.environ["SECRET_A"])])

    def accept(self, message):
        """Whether it is the next message. One that comes too early is resent with those that are missing."""
        number = int(message[34])
        if message[35] == "2":
            # An order that has not arrived is too old by now.
            skip = [(43, "Y"), (122, sending_time()), (123, "Y"), (36, self.sent + 1)]
            self.socket.sendall(self.encode("4", skip, message[7]))
        if number > self.expected:
            self.handle_gap(number)
        if number != self.expected:
            return False
        self.expected = int(message[36]) if message[35] == "4" else number + 1
        return True

    def handle_gap(self, number):
        if self.asked_from != self.expected:
            self.asked_from = self.expected
            self.send("2", [(7, self.expected), (16, 0)])
