"""Buys once, unless `state.json` in the current folder says that it has. Then it polls the exchange.

With the argument `lockstep`, it moves the clock to the end instead.
"""

import hmac
import os
import sys
import time
from pathlib import Path
from urllib.request import Request, urlopen

URL = os.environ["BASE_HTTP"] + "/api/v3"
STATE = Path("state.json")


def signed(method: str, route: str, query: str = "") -> None:
    query += f"timestamp={int(time.time() * 1000)}"
    signature = hmac.new(os.environ["SECRET_A"].encode(), query.encode(), "sha256").hexdigest()
    headers = {"X-MBX-APIKEY": os.environ["KEY_A"]}
    urlopen(Request(f"{URL}/{route}?{query}&signature={signature}", headers=headers, method=method)).close()


if not STATE.exists():
    size = os.environ.get("SIZE", "0.01")
    STATE.write_text(size)
    signed("POST", "order", f"symbol=BTCUSDT&side=BUY&type=MARKET&quantity={size}&")
if sys.argv[1:] == ["lockstep"]:
    token = {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
    urlopen(Request(os.environ["BASE_HTTP"] + "/admin/v1/clock", b'{"action": "run", "until": "end"}', token)).close()
    sys.exit()
while True:
    signed("GET", "account")
    time.sleep(20)
