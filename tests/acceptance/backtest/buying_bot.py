"""Buys SIZE at half past hour ENTRY, and fails with a SIZE of 0."""

import hmac
import json
import os
from http.client import HTTPConnection

connection = HTTPConnection(os.environ["BASE_HTTP"].removeprefix("http://"))


def post(path, body):
    headers = {"X-MBX-APIKEY": os.environ["KEY_A"], "Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
    connection.request("POST", path, body.encode(), headers)
    return json.load(connection.getresponse())


post("/admin/v1/clock", json.dumps({"action": "run", "for": (int(os.environ["ENTRY"]) * 60 + 30) * 60_000}))
order = f"symbol=ABCUSDT&side=BUY&type=MARKET&quantity={os.environ['SIZE']}&timestamp=1"
signature = hmac.digest(os.environ["SECRET_A"].encode(), order.encode(), "sha256").hex()
response = post("/api/v3/order", f"{order}&signature={signature}")
if "code" in response:
    raise SystemExit(f"no order: {response['code']}")
post("/admin/v1/clock", '{"action": "run", "until": "end"}')
