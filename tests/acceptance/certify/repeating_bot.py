"""A bot that buys once, and then sends the exit again in each step, whatever became of the earlier ones."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import Client, repeat

api = Client("/api/v3/")
api.call("POST", "order", side="BUY", type="MARKET", quantity=api.quantity(0.002))
repeat(lambda: api.call("POST", "order", **api.limit("SELL", 0.002, api.bid() * 1.02)))
