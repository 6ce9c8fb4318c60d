"""The manual's nginx in front of three nodes: its connections, long URLs and a failover."""

import http.client
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from support.cluster import leader_of, three_nodes
from support.nginx import balancer_of_the_manual, nginx
from support.rest import Rest
from support.wait import TIMEOUT_SECONDS, until
from test_beside_orders import CONFIGURATION, bid

REQUESTS = 100


@pytest.fixture
def cluster(binary, tmp_path):
    with (
        three_nodes(binary, tmp_path, "cluster.election_timeout_ms = 2000" + CONFIGURATION) as nodes,
        nginx(tmp_path, balancer_of_the_manual([node.env["BASE_HTTP"] for node in nodes])) as url,
    ):
        until(lambda: all(Rest(node.env["BASE_HTTP"]).request("GET", "/readyz").status == 200 for node in nodes), "all")
        yield nodes, url


def connections_of(nodes):
    """The open and the recently closed ones."""
    ports = {f"0100007F:{urlsplit(node.env['BASE_HTTP']).port:04X}" for node in nodes}
    rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
    return {frozenset(row[1:3]) for row in rows if ports & {*row[1:3]}}


def handshake_status(url, target):
    headers = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13"}
    with closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("GET", target, headers=headers | {"Sec-WebSocket-Key": "A" * 22 + "=="})
        return connection.getresponse().status


def test_requests_share_connections_and_websockets_may_have_long_urls(cluster):
    nodes, url = cluster
    before = connections_of(nodes)
    assert {bid(url).status for _ in range(REQUESTS)} == {200}
    assert len(connections_of(nodes) - before) < REQUESTS / 10
    streams = "/".join(f"symbol{number}usdt@depth20@100ms" for number in range(1_000))
    assert handshake_status(url, f"/stream?streams={streams}") == 101


def test_clients_go_on_after_each_node_was_killed(cluster):
    nodes, url = cluster
    for node in nodes:
        until(lambda: all(bid(each.env["BASE_HTTP"]).status == 200 for each in nodes), "all nodes")
        assert bid(url).status == 200
        node.kill()
        try:
            assert Rest(url).request("GET", "/api/v3/ping").status != 502
            leader_of(nodes)
            until(lambda: bid(url).status == 200, "an order")
            assert handshake_status(url, "/ws-api/v3") == 101
        finally:
            node.start()
