"""A change of the file that orders or loans prevent waits in a cluster, and at a site that continues its log."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest
from support.cluster import copy_key, leader_of, three_nodes
from support.commands import run
from support.exchange import Exchange, reserved_port, serve
from support.rest import ApiError, Rest
from support.wait import until
from test_removed_settings import BASE, BOLT, HOURS, Site, account, admin, client, order, works

BOB = account("bob", "bob")
SELLER = account("bob", "bob", more='short_sales = true\nbalances = { USD = "100000" }')
ZONE = 'time_zone = "Asia/Tokyo", '
# A day order must not expire because the test runs at the close, so the market's only weekday is days away.
WEEKDAY = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"][(time.gmtime().tm_wday + 3) % 7]
CALENDAR = f"calendar = {{ {ZONE}trading_days = true, entries = {HOURS.replace('mon', WEEKDAY)} }}\n"


class Cluster:
    def __init__(self, file: Path, nodes: Sequence[Exchange], venue: str) -> None:
        self.file = file
        self.nodes = nodes
        self.settings = file.read_text().removesuffix(venue)

    def write(self, venue: str) -> None:
        self.file.write_text(self.settings + venue)

    def restart_with(self, venue: str) -> None:
        self.write(venue)
        for node in self.nodes:
            node.restart()

    def wait_for_problem(self, words: str) -> None:
        for node in self.nodes:
            until(lambda node=node: words in problems(node), words)

    def wait_until_nothing_waits(self) -> None:
        for node in self.nodes:
            until(lambda node=node: "configuration" not in problems(node), "the changes")


@contextmanager
def cluster_of(binary: Path, folder: Path, venue: str) -> Iterator[Cluster]:
    with three_nodes(binary, folder, "cluster.election_timeout_ms = 2000\n" + venue) as nodes:
        leader_of(nodes)
        yield Cluster(folder / "outcry.toml", nodes, venue)


def problems(exchange: Exchange) -> str:
    """Those of a node that is ready."""
    try:
        return " ".join(Rest(exchange.env["BASE_HTTP"]).call("GET", "/readyz").get("problems", []))
    except (ApiError, OSError):
        return "configuration: not known, because the node is not ready"


def readiness(standby: Exchange) -> str:
    """A standby is never ready, but lists its problems."""
    return Rest(standby.env["BASE_HTTP"]).request("GET", "/readyz").body.decode()


def is_disabled(exchange: Exchange, name: str) -> bool:
    return admin(exchange, "GET", f"accounts/{name}")["permissions"] == []


def bids(exchange: Exchange, symbol: str) -> int:
    return len(Rest(exchange.env["BASE_HTTP"]).call("GET", "/api/v3/depth", symbol=symbol)["bids"])


def test_an_order_during_a_rolling_restart_makes_a_deletion_wait_through_a_failover(binary, tmp_path):
    fees = '[fees.account.bob]\nmaker = 0\ntaker = "0.005"\n'
    with cluster_of(binary, tmp_path, BASE + BOB + fees) as cluster:
        first, *others = cluster.nodes
        cluster.write(BASE + account("carol", "carol"))
        first.restart()
        order(leader_of(cluster.nodes), "bob", "BUY")
        for node in [*others, first]:
            node.restart()
        until(lambda: works(leader_of(cluster.nodes), "carol"), "the rest of the file")
        cluster.wait_for_problem("the deletion of [[account]] bob waits, because it has open orders (1)")
        leader = leader_of(cluster.nodes)
        assert not works(leader, "bob") and not is_disabled(leader, "bob") and bids(leader, "ACME") == 1
        plan = run(binary, "config", "plan", "--config", cluster.file, "--data", leader.data)
        assert plan.startswith("? the deletion of [[account]] bob waits") and "fees" not in plan

        leader.kill()
        successor = leader_of(cluster.nodes)
        admin(successor, "DELETE", "orders?account=bob")
        until(lambda: is_disabled(successor, "bob"), "the deletion, while a node is down")
        leader.start()
        cluster.wait_until_nothing_waits()


def test_edits_wait_for_loans_and_day_orders_and_a_rollback_ends_the_wait(binary, tmp_path):
    pair = '[[instrument]]\nsymbol = "BTCUSD"\nbase = "BTC"\nquote = "USD"\n'
    full = BASE + SELLER + BOLT + CALENDAR + pair
    edited = full.replace(ZONE, "").replace("short_sales = true", "short_sales = false") + "stock = true\n"
    with cluster_of(binary, tmp_path, full) as cluster:
        leader = leader_of(cluster.nodes)
        admin(leader, "PUT", "instruments/BOLT/status", {"status": "TRADING"})
        order(leader, "alice", "BUY", "BOLT", time_in_force="DAY")
        order(leader, "bob", "SELL")
        order(leader, "alice", "BUY")
        cluster.restart_with(edited + account("carol", "carol"))
        until(lambda: works(leader_of(cluster.nodes), "carol"), "the rest of the file")
        for subject in ["`calendar.time_zone` of BOLT", "`short_sales` of bob", "`stock` of BTCUSD"]:
            cluster.wait_for_problem(f"the change of {subject} waits")
        leader = leader_of(cluster.nodes)
        assert bids(leader, "BOLT") == 1

        admin(leader, "DELETE", "orders?symbol=BOLT")
        until(lambda: "Tokyo" not in str(admin(leader, "GET", "instruments/BOLT/calendar")), "the time zone")
        cluster.wait_for_problem("`short_sales` of bob")
        cluster.restart_with(full + account("carol", "carol"))
        cluster.wait_until_nothing_waits()


def test_a_delisting_cancels_no_order_that_arrives_beside_it(binary, tmp_path):
    unlimited = "[server]\nrate_limits = false\n" + BASE
    with cluster_of(binary, tmp_path, unlimited + BOLT) as cluster:
        first = order(leader_of(cluster.nodes), "alice", "BUY", "BOLT")
        cluster.restart_with(unlimited)
        cluster.wait_for_problem("the deletion of [[instrument]] BOLT waits")
        leader = leader_of(cluster.nodes)
        follower = next(node for node in cluster.nodes if node is not leader)
        order_id = first["orderId"]
        for _ in range(1_000):
            # It fails if the delisting has taken the order.
            client(follower, "alice").call("DELETE", "/api/v3/order", symbol="BOLT", orderId=order_id)
            try:
                order_id = order(follower, "alice", "BUY", "BOLT")["orderId"]
            except ApiError:
                break
        else:
            admin(leader, "DELETE", "orders?symbol=BOLT")
        until(lambda: admin(leader, "GET", "instruments/BOLT")["status"] == "BREAK", "the delisting")


def test_a_file_that_the_admin_api_has_made_invalid_stops_no_further_node(binary, tmp_path):
    deposit = '[[deposit]]\nid = "bonus"\naccount = "alice"\nasset = "USD"\namount = 5\n'
    with cluster_of(binary, tmp_path, BASE) as cluster:
        first, second, _ = cluster.nodes
        cluster.write(BASE + deposit)
        first.restart()
        admin(leader_of(cluster.nodes), "PUT", "accounts/alice", {"permissions": ["TRADE"]})
        second.restart()
        until(lambda: "may not deposit" in problems(second), "the reason")
        cluster.write(BASE + deposit.replace("bonus", "other"))
        with pytest.raises(AssertionError, match="did not start"):
            second.restart()
        cluster.write(BASE)
        second.start()


def test_a_promoted_standby_goes_on_with_a_deletion_that_waits(binary, tmp_path):
    with reserved_port() as peer, reserved_port() as port:
        file = tmp_path / "outcry.toml"
        file.write_text(BASE + BOB)
        data = tmp_path / "primary"
        member = ["--config", file, "--set=cluster.node=1", f"--set=cluster.nodes=127.0.0.1:{peer}"]
        run(binary, "cluster", "begin", "--data", data, *member)
        copy_key(data, tmp_path / "standby")
        with serve(binary, data, *member, f"--set=standby.listen={port}") as primary:
            order(primary, "bob", "BUY")
            file.write_text(BASE)
            primary.restart()
            with serve(binary, tmp_path / "standby", "--config", file, f"--set=standby.of=127.0.0.1:{port}") as standby:
                until(lambda: "[[account]] bob waits" in readiness(standby), "the waiting deletion")
                assert "differs" not in readiness(standby)
                run(binary, "standby", "promote", "--data", standby.data, "--config", file)
                until(lambda: "open orders (1)" in problems(standby), "the promotion")
                standby.restart()
                admin(standby, "DELETE", "orders?account=bob")
                until(lambda: is_disabled(standby, "bob"), "the deletion")
                until(lambda: "configuration" not in problems(standby), "the end of the problem")


def test_a_single_node_refuses_an_edit_that_would_expire_day_orders(binary, tmp_path):
    site = Site(binary, tmp_path)
    full = BASE + BOLT + CALENDAR
    with site.serving(full) as exchange:
        admin(exchange, "PUT", "instruments/BOLT/status", {"status": "TRADING"})
        order(exchange, "alice", "BUY", "BOLT", time_in_force="DAY")
    site.assert_refused(full.replace(ZONE, ""), "`calendar.time_zone` of BOLT", "open orders (1)")
    site.assert_refused(full.replace("trading_days = true", "trading_days = false"), "`calendar` of BOLT")
    site.assert_refused(BASE + BOLT + "calendar = { remove = true }\n", "`calendar` of BOLT")
    with site.serving(full) as exchange:
        assert bids(exchange, "BOLT") == 1
