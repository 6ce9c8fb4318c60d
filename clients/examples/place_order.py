"""Places one limit order over REST, here with KEY_B. It needs no packages.

set -a; . stocks-data/exchange.env; set +a
python3 place_order.py B sell 10 STK001 20.05 [TIME_IN_FORCE]
"""

import hmac
import os
import re
import shlex
import sys
import time
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import Request, urlopen


def place(key_letter: str, side: str, quantity: str, symbol: str, price: str, time_in_force: str = "GTC") -> str:
    order = {"symbol": symbol, "side": side.upper(), "type": "LIMIT", "quantity": quantity, "price": price}
    query = urlencode(order | {"timeInForce": time_in_force.upper(), "timestamp": time.time_ns() // 1_000_000})
    signature = hmac.digest(os.environ[f"SECRET_{key_letter}"].encode(), query.encode(), "sha256").hex()
    url = f"{os.environ['BASE_HTTP']}/api/v3/order?{query}&signature={signature}"
    request = Request(url, method="POST", headers={"X-MBX-APIKEY": os.environ[f"KEY_{key_letter}"]})
    try:
        with urlopen(request, timeout=30) as response:
            return str(response.read().decode())
    except HTTPError as rejection:
        raise SystemExit(rejection.read().decode()) from None
    except OSError as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_HTTP']}: {error}. Is it running?") from None


if __name__ == "__main__":
    if len(sys.argv) not in (6, 7) or "BASE_HTTP" not in os.environ or "SECRET_A" not in os.environ:
        raise SystemExit(__doc__)
    letters = sorted(name.removeprefix("SECRET_") for name in os.environ if re.fullmatch("SECRET_[A-Z]{1,2}", name))
    if sys.argv[1].upper() not in letters:
        example = shlex.join(["python3", sys.argv[0], *letters[:1], *sys.argv[2:]])
        raise SystemExit(f"the first argument is the letter of a key, one of {', '.join(letters)}: try `{example}`")
    print(place(sys.argv[1].upper(), *sys.argv[2:]))
