"""A bot that trades over standard FIX in a backtest."""

import json
import sys

import pytest
from candles import walk, write
from support.commands import run

BOT = r"""
import os, socket, sys, time, urllib.request

def run(body):
    headers = {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
    urllib.request.urlopen(urllib.request.Request(os.environ["BASE_HTTP"] + "/admin/v1/clock", body, headers))

def ask(number, kind, fields, expected):
    now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
    body = f"35={kind}|49={os.environ['FIX_SENDER_A']}|56=OUTCRY|34={number}|52={now}|{fields}|"
    message = f"8=FIX.4.2|9={len(body)}|{body}".replace("|", "\x01").encode()
    connection.sendall(message + b"10=%03d\x01" % (sum(message) % 256))
    received = b""
    while expected not in received:
        received += connection.recv(4096) or exit(received)
    # Engines reject a SendingTime that is far from their clock.
    assert b"\x0152=" + now[:4].encode() in received, received

is_lockstep = sys.argv[1] == "--lockstep"
run(b'{"action": "run", "for": 5400000}') if is_lockstep else time.sleep(5400)
connection = socket.create_connection(tuple(os.environ["FIX_OE"].split(":")), timeout=30)
ask(1, "A", "98=0|108=0", b"35=A")
ask(2, "D", "11=a|55=ABCUSDT|54=1|38=1|40=1", b"150=2")
run(b'{"action": "run", "until": "end"}') if is_lockstep else time.sleep(86400)
"""


@pytest.mark.parametrize("mode", ["--lockstep", "--skip-idle"])
def test_a_bot_logs_on_without_a_password_and_its_fill_is_counted(binary, tmp_path, mode):
    file, result = write(tmp_path / "ABCUSDT_1h.csv", walk(8, 100)), tmp_path / "result.json"
    run(binary, "backtest", file, mode, "--json", result, "--", sys.executable, "-c", BOT, mode)
    assert json.loads(result.read_text())["fills"] == 1


@pytest.mark.parametrize("effective, expected", [("20260101-00:00:00", "150=8"), ("20100101-00:00:00", "150=2")])
def test_an_effective_time_must_have_passed_in_the_recording(binary, tmp_path, effective, expected):
    file = write(tmp_path / "ABCUSDT_1h.csv", walk(8, 100))
    bot = BOT.replace('40=1", b"150=2"', f'40=1|168={effective}", b"{expected}"')
    run(binary, "backtest", file, "--lockstep", "--", sys.executable, "-c", bot, "--lockstep")
