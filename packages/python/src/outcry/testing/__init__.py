"""Helpers for testing bots: start an exchange, move its market, inject faults and check the results.

    with Server() as server, server.exchange() as exchange:
        exchange.set_price("BTCUSDT", 60000)
        with exchange.fault("order.place", fail="timeout", executed=True, times=1):
            my_bot(exchange.ccxt()).run_once()
        assert len(exchange.orders("BTCUSDT")) == 1

With pytest, the fixture `exchange` replaces the first line. Only `exchange.ccxt()` needs more than the standard
library.
"""

from outcry.testing.account import FUNDS, Account
from outcry.testing.amounts import Number
from outcry.testing.backtest import connect
from outcry.testing.clock import Clock
from outcry.testing.cluster import Cluster
from outcry.testing.connection import Refused
from outcry.testing.exchange import Exchange, Running
from outcry.testing.faults import Fault
from outcry.testing.process import SETTINGS
from outcry.testing.server import Server
from outcry.testing.trader import Trader

__all__ = [
    "FUNDS", "SETTINGS", "Account", "Clock", "Cluster", "Exchange", "Fault", "Number", "Refused", "Running", "Server",
    "Trader", "connect",
]
