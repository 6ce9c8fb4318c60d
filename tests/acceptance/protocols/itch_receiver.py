"""Receives MoldUDP64 multicast on the loopback interface, and requests the messages that it misses."""

import itertools
import random
import select
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from support.wait import until

# The session, the number of the first message, and the message count. A retransmission request is only this.
HEADER = struct.Struct(">10sQH")
END_OF_SESSION = 0xFFFF
REQUEST_INTERVAL_SECONDS = 0.05


class Packet(NamedTuple):
    session: bytes
    first: int
    messages: list[bytes]
    data: bytes


def parse_packet(data):
    session, first, count = HEADER.unpack_from(data)
    offset, messages = HEADER.size, []
    for _ in range(0 if count == END_OF_SESSION else count):
        (length,) = struct.unpack_from(">H", data, offset)
        messages.append(data[offset + 2 : offset + 2 + length])
        offset += 2 + length
    assert offset == len(data)
    return Packet(session, first, messages, data)


def join(group):
    line = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    line.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    line.bind(group)
    membership = socket.inet_aton(group[0]) + socket.inet_aton("127.0.0.1")
    line.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
    return line


class Receiver:
    """Discards the share `loss` of the multicast packets. Without a `request_address`, it requests nothing."""

    def __init__(self, group, request_address=None, loss=0.0):
        self.session = None
        self.packets = []
        self.next_number = 0
        self.recovered_count = 0
        self._first_number = None
        self._messages = {}
        self._request_address = request_address
        self._loss = loss
        self._line = join(group)
        self._requests = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._requests.bind(("127.0.0.1", 0))
        self._closed = threading.Event()
        self._task = ThreadPoolExecutor(1).submit(self._run)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._closed.set()
        self._task.result()

    def between(self, first, end):
        """Waits for the messages from number `first` up to, but not including, `end`."""
        self.wait_for_first_packet()
        self._first_number = min(self._first_number, first)
        numbers = range(first, end)
        self._wait(lambda: all(number in self._messages for number in numbers), f"messages {first} to {end - 1}")
        return [self._messages[number] for number in numbers]

    def wait_for_first_packet(self):
        self._wait(lambda: self.packets, "a multicast packet")

    def _wait(self, condition, what):
        until(lambda: self._task.done() or condition(), what)
        if self._task.done():
            raise self._task.exception()

    def _run(self):
        generator = random.Random(7)
        next_request = 0
        with self._line, self._requests:
            while not self._closed.is_set():
                for source in select.select([self._line, self._requests], [], [], REQUEST_INTERVAL_SECONDS)[0]:
                    packet = parse_packet(source.recv(65536))
                    if source is self._requests:
                        self.recovered_count += self._store(packet)
                    elif not self.packets or generator.random() >= self._loss:
                        self._store(packet)
                        self.packets.append(packet)
                if self._request_address and self.packets and time.monotonic() >= next_request:
                    self._request_missing()
                    next_request = time.monotonic() + REQUEST_INTERVAL_SECONDS

    def _store(self, packet):
        """Returns how many of the packet's messages are new."""
        if self.session is None:
            self.session, self._first_number = packet.session, packet.first
        assert packet.session == self.session
        count_before = len(self._messages)
        for number, message in enumerate(packet.messages, packet.first):
            assert self._messages.setdefault(number, message) == message, f"message {number} has changed"
        self.next_number = max(self.next_number, packet.first + len(packet.messages))
        return len(self._messages) - count_before

    def _request_missing(self):
        runs = itertools.groupby(range(self._first_number, self.next_number), self._messages.__contains__)
        gaps = [list(numbers) for is_present, numbers in runs if not is_present]
        # A response is one packet, which holds about 35 messages.
        parts = [gap[start : start + 35] for gap in gaps for start in range(0, len(gap), 35)]
        for part in parts[:20]:
            self._requests.sendto(HEADER.pack(self.session, part[0], len(part)), self._request_address)
