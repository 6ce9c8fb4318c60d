"""Places one bid below the venues' price and ends, as soon as both have a book near the exchange's own price.

With an argument, it then counts how many of that many readings, half a second apart, have both books synced.
"""

import hashlib
import hmac
import json
import os
import sys
import time
import uuid
from urllib.parse import urlencode
from urllib.request import Request, urlopen

BASE = os.environ["BASE_HTTP"]


def get(path):
    with urlopen(f"{BASE}{path}", timeout=10) as response:
        return json.load(response)


def venue_bids():
    books = [get(f"/feed/v1/obi?symbol=BTCUSDT&venue={venue}")[0] for venue in ["generated-a", "generated-b"]]
    return [float(book["bid"][0]) for book in books if book["state"] == "synced"]


def place_bid(price):
    order = {"symbol": "BTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001"}
    order |= {"price": f"{price:.2f}", "newClientOrderId": uuid.uuid4().hex, "timestamp": int(time.time() * 1000)}
    query = urlencode(order | {"recvWindow": 60_000})
    signature = hmac.new(os.environ["SECRET_A"].encode(), query.encode(), hashlib.sha256).hexdigest()
    headers = {"X-MBX-APIKEY": os.environ["KEY_A"]}
    urlopen(Request(f"{BASE}/api/v3/order?{query}&signature={signature}", method="POST", headers=headers)).close()


def try_to_bid():
    try:
        bids = venue_bids()
        own = float(get("/api/v3/ticker/price?symbol=BTCUSDT")["price"])
    except OSError:
        return False
    if len(bids) < 2 or any(abs(bid / own - 1) > 0.005 for bid in bids):
        return False
    place_bid(min(bids) * 0.99)
    return True


while not try_to_bid():
    time.sleep(0.5)
print("both venues are near the exchange", flush=True)
if sys.argv[1:]:
    synced = 0
    for _ in range(int(sys.argv[1])):
        time.sleep(0.5)
        synced += len(venue_bids()) == 2
    print(f"{synced} readings were synced", flush=True)
