"""A market maker on ccxt compares its 5,000 open orders with `openOrders` each second, on three nodes. Another client
loads the daily candles of 100 stocks at once, and the leader is killed."""

import asyncio
import itertools
import random
import time
from concurrent.futures import ThreadPoolExecutor

import ccxt
import pytest
from clients import ccxt_pro, ccxt_rest
from support.cluster import leader_of, three_nodes
from support.loopback import only_loopback

OPEN_ORDERS = 5000
STOCKS = [f"STK{number:03}" for number in range(1, 101)]
CCXT_DEFAULT_TIMEOUT_MS = 10_000
CONFIGURATION = f"""
admin.generate_token = true
server.stop_notice_ms = 0
[[instrument]]
symbols = {STOCKS}
quote = "USD"
reference_price = "50"
generated = true
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "20"
price_filter = {{ min_price = "0.01", max_price = "1000", tick_size = "0.01" }}
lot_size = {{ min_qty = 1, max_qty = 1000, step_size = 1 }}
[[account]]
name = "maker"
balances = {{ USD = "100000000" }}
key = [{{ key = "maker", kind = "hmac", generate_secret = true, permissions = ["TRADE", "USER_DATA", "UNLIMITED"] }}]
"""


class Maker:
    """Keeps its own record from the responses alone. After a network error it goes on with the next node."""

    def __init__(self, nodes):
        env = nodes[0].env
        self.clients = [ccxt_rest(node.env, env["KEY_A"], env["SECRET_A"]) for node in nodes]
        for client in self.clients:
            client.timeout = CCXT_DEFAULT_TIMEOUT_MS
            client.load_markets()
        self.symbol = self.clients[0].market("ACME")["symbol"]
        self.open = []
        self.numbers = itertools.count()
        self.random = random.Random(1)
        self.failovers = 0

    def retry(self, request):
        for _ in range(100):
            try:
                return request(self.clients[self.failovers % len(self.clients)])
            except ccxt.OperationFailed:
                self.failovers += 1
                time.sleep(0.1)
        raise AssertionError("no node responds")

    def place(self):
        name = f"order-{next(self.numbers)}"
        price = self.random.randrange(1000, 2000) / 100

        def create(client):
            try:
                client.create_order(self.symbol, "limit", "buy", 1, price, {"clientOrderId": name})
            except ccxt.ExchangeError as error:
                # An earlier try was executed.
                assert "Duplicate order" in str(error)

        self.retry(create)
        self.open.append(name)

    def replace(self):
        name = self.open.pop(self.random.randrange(len(self.open)))
        failovers = self.failovers
        try:
            self.retry(lambda client: client.cancel_order(None, self.symbol, {"origClientOrderId": name}))
        except ccxt.OrderNotFound:
            assert self.failovers > failovers
        self.place()

    def reconcile(self):
        listed = self.retry(lambda client: client.fetch_open_orders(self.symbol))
        assert sorted(order["clientOrderId"] for order in listed) == sorted(self.open)


async def load_candles(nodes, candles):
    clients = [ccxt_pro(node.env, "", "") for node in nodes]

    async def load(stock):
        for client in itertools.islice(itertools.cycle(clients), 30):
            try:
                candles[stock] = await client.fetch_ohlcv(stock, "1d", limit=1000)
                return
            except ccxt.OperationFailed:
                await asyncio.sleep(0.5)

    try:
        for client in clients:
            client.timeout = CCXT_DEFAULT_TIMEOUT_MS
            await client.load_markets()
        await asyncio.gather(*map(load, STOCKS))
    finally:
        for client in clients:
            await client.close()


@pytest.mark.soak
def test_a_makers_record_never_differs_beside_long_queries_and_a_failover(binary, tmp_path):
    with three_nodes(binary, tmp_path, CONFIGURATION) as nodes, only_loopback(), ThreadPoolExecutor(1) as pool:
        leader = leader_of(nodes)
        nodes.sort(key=lambda node: node is not leader)
        maker = Maker(nodes)
        for _ in range(OPEN_ORDERS):
            maker.place()
        candles = {}
        loading = pool.submit(asyncio.run, load_candles(nodes, candles))
        comparisons = 0
        while not loading.done() or comparisons < 10:
            next_second = time.monotonic() + 1
            maker.reconcile()
            comparisons += 1
            if len(candles) >= 5 and leader.process.poll() is None:
                assert len(candles) < len(STOCKS), "the candles came before the kill"
                leader.kill()
            maker.replace()
            while time.monotonic() < next_second:
                maker.replace()
        loading.result()
        leader.start()
        maker.reconcile()
        print(f"{comparisons} comparisons, {next(maker.numbers)} orders, {maker.failovers} changes of the node")
        assert maker.failovers > 0
        assert {stock: len(rows) for stock, rows in candles.items()} == dict.fromkeys(STOCKS, 1000)
