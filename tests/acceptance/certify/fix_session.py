"""A small FIX initiator for both dialects, for the bots and the tests in this folder."""

import base64
import os
import re
import socket
import ssl
import struct
import time
from datetime import UTC, datetime
from pathlib import Path

from cryptography.hazmat.primitives.serialization import load_pem_private_key

HEARTBEAT_SECONDS = 30
TIME_FORMAT = "%Y%m%d-%H:%M:%S.%f"
MESSAGE = re.compile(rb"8=FIX\.4\.[24]\x01.*?\x0110=\d{3}\x01", re.S)


def sending_time(ahead=0.0):
    return datetime.fromtimestamp(time.time() + ahead, UTC).strftime(TIME_FORMAT)[:-3]


def parse(message):
    """The first value of each tag."""
    assert int(message[-4:-1]) == sum(message[:-7]) % 256, message
    pairs = [field.split("=", 1) for field in message.decode().split("\x01")[:-1]]
    return {int(tag): value for tag, value in reversed(pairs)}


class Session:
    """A session that survives its connections. `receive` returns application messages and rejects in order."""

    target = ""
    version = b"FIX.4.4"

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
        message = b"8=%s\x019=%d\x01" % (self.version, len(body)) + body
        return message + b"10=%03d\x01" % (sum(message) % 256)

    def send(self, kind, fields=(), sent_at=None):
        """Returns its MsgSeqNum."""
        self.sent, self.last_sent = self.sent + 1, time.monotonic()
        self.socket.sendall(self.encode(kind, fields, self.sent, sent_at))
        return self.sent

    def read(self, seconds):
        """The next message as it is on the wire, or None after the time."""
        end = time.monotonic() + seconds
        while not (length := self.next_length()):
            self.socket.settimeout(max(end - time.monotonic(), 0.001))
            try:
                data = self.socket.recv(65536)
            except TimeoutError:
                return None
            if not data:
                raise ConnectionError("the connection was closed")
            self.input += data
        message, self.input = self.input[:length], self.input[length:]
        return self.decode(message)

    def next_length(self):
        return (found := MESSAGE.match(self.input)) and found.end()

    def decode(self, message):
        return parse(message)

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

    def log_on(self):
        self.sent, self.expected, sent_at = 0, 1, sending_time(self.clock_ahead) + "000"
        key = load_pem_private_key(Path(os.environ["PEM_ED"]).read_bytes(), None)
        signature = base64.b64encode(key.sign("\x01".join(["A", self.name, "SPOT", "1", sent_at]).encode())).decode()
        fields = [(95, len(signature)), (96, signature), (98, 0), (108, HEARTBEAT_SECONDS), (141, "Y")]
        self.send("A", [*fields, (553, os.environ["KEY_ED"]), (25035, 2)], sent_at)

    def accept(self, message):
        assert int(message[34]) == self.expected, f"Binance FIX has no gaps, but {self.expected} is missing"
        self.expected += 1
        return True


class BinanceSbeSession(BinanceSession):
    """FIX SBE for limit orders to buy. Its RecvWindow is 60 s."""

    def encode(self, kind, fields, number, sent_at=None):
        fields, null = dict(fields), -(2**63)
        if kind == "A":
            template, block = 20008, struct.pack("<BIBBBBBI", 0, fields[108], 1, 2, 255, 255, 255, 60_000_000)
            texts = [("B", self.name), ("B", self.target), ("H", fields[96]), ("H", fields[553])]
        elif kind == "D":
            quantity, price = (round(float(fields[tag]) * 1e8) for tag in (38, 44))
            block = struct.pack("<bbqcxq2xq2xqBxBx", -8, -8, quantity, b"2", price, null, -1, 255, 255)
            block += struct.pack("<2sqqiqxB", b"11", null, null, -(2**31), null, 255)
            template, texts = 99, [("B", fields[11]), ("B", fields[55])]
        else:
            template, block, texts = 20001, b"", [("B", fields.get(112, ""))]
        sent = datetime.strptime(sent_at or sending_time(), TIME_FORMAT).replace(tzinfo=UTC)
        body = struct.pack("<4HIq", len(block), template, 1, 1, number, round(sent.timestamp() * 1e6)) + block
        body += b"".join(struct.pack(f"<{form}", len(text)) + text.encode() for form, text in texts)
        return struct.pack("<IH", len(body) + 6, 0xEB50) + body

    def next_length(self):
        length = int.from_bytes(self.input[:4], "little")
        return len(self.input) >= max(length, 4) and length

    def decode(self, frame):
        """Only the fields that the tests read."""
        length, template, _, _, number = struct.unpack_from("<4HI", frame, 6)
        block, rest = frame[26 : 26 + length], frame[26 + length :]
        fields = {35: {98: "8", 20001: "0", 20002: "1", 20003: "3", 20004: "5", 20009: "A"}[template], 34: number}
        if template == 20003:
            reference, _, _, code = struct.unpack_from("<IIBi", block)
            fields |= {45: str(reference), 25016: str(code)}
        elif template in (98, 20002):
            # A report without a fill has an empty group before its ClOrdID.
            tag, rest = (11, rest[3:]) if template == 98 else (112, rest)
            fields[tag] = rest[1 : 1 + rest[0]].decode()
        return fields


class StandardSession(Session):
    target = "OUTCRY"
    resets = False

    def log_on(self):
        if self.resets:
            self.sent, self.expected = 0, 1
        self.asked_from = None
        fields = [(98, 0), (108, HEARTBEAT_SECONDS), (141, "Y" if self.resets else "N")]
        if self.name != os.environ.get("FIX_SENDER_A"):
            fields += [(553, os.environ["KEY_A"]), (554, os.environ["SECRET_A"])]
        self.send("A", fields)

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
