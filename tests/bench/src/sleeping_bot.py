"""The bot of `bench backtest`. Each minute it reads a candle, and it buys after a steep fall.

Usage: sleeping_bot.py --skip-idle|--lockstep CANDLES
"""

import hmac
import json
import os
import sys
import time
from http.client import HTTPConnection
from typing import Any

HEADERS = {"X-MBX-APIKEY": os.environ["KEY_A"], "Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
api, admin = (HTTPConnection(os.environ["BASE_HTTP"].removeprefix("http://")) for _ in range(2))


def call(connection: HTTPConnection, path: str, body: bytes = b"") -> Any:
    connection.request("POST" if body else "GET", path, body, HEADERS)
    return json.load(connection.getresponse())


def wait() -> None:
    if sys.argv[1] == "--lockstep":
        call(admin, "/admin/v1/clock", b'{"action": "run", "for": 60000}')
    else:
        time.sleep(60)


for _ in range(int(sys.argv[2])):
    wait()
    _, opened, _, _, closed, *_ = call(api, "/api/v3/klines?symbol=BTCUSDT&interval=1m&limit=2")[0]
    if float(closed) < float(opened) - 90:
        order = b"symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.001&timestamp=%d" % (time.time() * 1000)
        signature = hmac.digest(os.environ["SECRET_A"].encode(), order, "sha256").hex()
        call(api, "/api/v3/order", order + b"&signature=" + signature.encode())
wait()
