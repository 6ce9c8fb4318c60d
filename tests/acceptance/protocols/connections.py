"""Addresses, ids and signatures for the clients of this suite."""

import base64
import itertools
import socket
from pathlib import Path

from cryptography.hazmat.primitives.serialization import load_pem_private_key
from support.loopback import require_loopback
from support.rest import RECV_WINDOW_MS, now_ms, sign
from support.spot import SYMBOL
from support.wait import TIMEOUT_SECONDS

STREAM_SYMBOL = SYMBOL.lower()

_numbers = itertools.count(1)


def new_id():
    """A unique text that is short enough for a SenderCompID."""
    return f"T{next(_numbers)}"


def host_and_port(address):
    host, port = address.split("://")[-1].rsplit(":", 1)
    return host, int(port)


def open_socket(address):
    return socket.create_connection(host_and_port(require_loopback(address)), TIMEOUT_SECONDS)


def signed_parameters(env, **parameters):
    """The parameters of a WebSocket API request of account A."""
    parameters |= {"apiKey": env["KEY_A"], "timestamp": now_ms(), "recvWindow": RECV_WINDOW_MS}
    text = "&".join(f"{name}={value}" for name, value in sorted(parameters.items()))
    return parameters | {"signature": sign(env["SECRET_A"], text)}


def ed25519_key(env):
    return load_pem_private_key(Path(env["PEM_ED"]).read_bytes(), None)


def logon_signature(private_key, comp_id, sequence_number, sending_time):
    """RawData of a Logon in Binance's FIX dialect."""
    text = "\x01".join(["A", comp_id, "SPOT", str(sequence_number), sending_time])
    return base64.b64encode(private_key.sign(text.encode())).decode()
