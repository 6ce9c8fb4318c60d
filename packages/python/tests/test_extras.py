"""Tests of the options `tls` and `itch`, and of the FIX port."""

import contextlib
import json
import socket
import ssl
import time
import urllib.request

import pytest

from outcry.testing import Server


def server_time(base, context):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with opener.open(f"{base}/api/v3/time") as response:
        return json.load(response)["serverTime"]


def test_extras_are_off_by_default(exchange):
    assert not (exchange.server.data / "tls").exists()
    assert not any(name.startswith(("BASE_HTTPS", "ITCH_")) for name in exchange.environment)
    with pytest.raises(RuntimeError, match="pass tls=True"):
        _ = exchange.https
    with pytest.raises(RuntimeError, match="pass itch=True"):
        _ = exchange.server.itch


def test_one_ca_is_valid_for_all_markets_and_lanes_of_a_server():
    with Server(tls=True) as server:
        context = ssl.create_default_context(cafile=server.ca_file)
        for _ in range(2):
            with server.exchange() as exchange:
                assert server_time(exchange.https, context) > 0
                assert [it["method"] for it in exchange.requests()] == ["time"]
                assert exchange.environment["CA_FILE"] == str(server.ca_file)
                assert exchange.environment["BASE_WSS"] == exchange.wss == exchange.ws.replace("ws", "wss")
        assert server_time(server.https, context) > 0
        ca_file = server.ca_file
    assert not ca_file.exists()


def test_the_itch_feed_serves_a_snapshot():
    with Server(itch=True) as server, server.exchange():
        host, port = server.itch["ITCH_SNAPSHOT"].rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=60) as connection:
            connection.sendall(b"\x00\x2fL" + b" " * 45 + b"1")
            assert connection.makefile("rb").read(3) == b"\x00\x1fA"


def test_a_fix_engine_logs_on_without_a_password_also_after_a_restart():
    with Server() as server, server.exchange() as exchange:
        variables = exchange.environment
        for _ in range(2):
            now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
            body = f"35=A|49={variables['FIX_SENDER_A']}|56=OUTCRY|34=1|52={now}|98=0|108=0|141=Y|"
            logon = f"8=FIX.4.2|9={len(body)}|{body}".replace("|", "\x01").encode()
            host, port = variables["FIX_OE"].split(":")
            with socket.create_connection((host, int(port)), timeout=30) as connection:
                connection.sendall(logon + b"10=%03d\x01" % (sum(logon) % 256))
                assert b"\x0135=A\x01" in connection.recv(4096)
            server.restart()


def test_a_restart_keeps_the_fix_port_while_the_next_port_is_in_use():
    with Server() as server, server.exchange() as exchange, socket.socket() as neighbor:
        address = exchange.environment["FIX_OE"]
        host, port = address.split(":")
        # If this fails, another socket has the port, which serves as well.
        with contextlib.suppress(OSError):
            neighbor.bind((host, int(port) + 1))
        server.restart()
        assert exchange.environment["FIX_OE"] == address
        socket.create_connection((host, int(port)), timeout=30).close()


def test_a_restart_opens_no_new_port_that_another_exchange_could_need():
    def addresses():
        return {address for lane in server.admin("GET", "lanes") for address in [lane["http"], *lane["fix"].values()]}

    with Server() as server, server.exchange(), server.exchange():
        before = addresses()
        server.restart()
        after = addresses()
        assert len(after) >= 4 and after <= before
