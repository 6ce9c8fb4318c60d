"""Both packages sell short on a node of a cluster that is not its leader, and leave no loan behind."""

import sys

import pytest
from support.cluster import leader_of, three_nodes
from support.commands import client_environment, run
from support.paths import ROOT
from support.rest import Admin

CONFIGURATION = """
admin.generate_token = true

[[instrument]]
symbols = ["ACME"]
quote = "EUR"
reference_price = "20"
price_filter = { min_price = "0.01", max_price = "1000", tick_size = "0.01" }
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
"""
PYTHON = """
import os
from outcry.testing import Running

with Running(os.environ["BASE_HTTP"], os.environ["ADMIN_TOKEN"], short_sales=True).exchange() as exchange:
    cash = exchange.balance("EUR")
    exchange.set_price("ACME/EUR", 20)
    exchange.set_lending("ACME", borrowable=100)
    exchange.order("ACME", "SELL", 19, 100)
    exchange.recall("ACME", 40)
    print(int(cash), int(exchange.position("ACME")["quantity"]))
"""
NODE = """
import { Running } from './testing.js';

const exchange = await new Running(process.env.BASE_HTTP, process.env.ADMIN_TOKEN, { shortSales: true }).exchange();
const cash = await exchange.balance('EUR');
await exchange.setPrice('ACME/EUR', 20);
await exchange.setLending('ACME', { borrowable: 100 });
await exchange.order('ACME', 'SELL', 19, 100);
await exchange.recall('ACME', 40);
console.log(`${Number(cash)} ${Number((await exchange.position('ACME')).quantity)}`);
await exchange.close();
"""


@pytest.fixture(scope="module")
def follower(binary, tmp_path_factory):
    with three_nodes(binary, tmp_path_factory.mktemp("cluster"), CONFIGURATION) as nodes:
        leader = leader_of(nodes)
        yield next(node for node in nodes if node is not leader)


@pytest.mark.parametrize(
    ("folder", "command"),
    [("python/src", [sys.executable, "-c", PYTHON]), ("npm", ["node", "--input-type=module", "--eval", NODE])],
    ids=["python", "node"],
)
def test_an_account_on_a_follower_sells_short(follower, folder, command):
    output = run(*command, cwd=ROOT / "packages" / folder, env=client_environment() | follower.env)
    assert output.split() == ["1000000", "-60"]
    lending = Admin.of_demo(follower.env).call("GET", "instruments/ACME/lending")
    assert (lending["loans"], lending["borrowable"]) == ([], "unlimited")
