"""Reads the names that a running exchange offers, in the form of routes.txt and metrics.txt."""

import re

from support.rest import Rest

WEBSOCKET_METHOD = (
    r"\b(?:order|orderList|openOrders|session|account|userDataStream|ticker|trades|clock)\.[A-Za-z.0-9]*[a-z]"
)


def read_routes(base_url: str) -> set[str]:
    """The described REST routes, their parameters, and the methods of the WebSocket API."""
    routes = {f"socket {name}" for name in re.findall(WEBSOCKET_METHOD, get_text(base_url, "/asyncapi.yaml"))}
    path = route = ""
    for line in get_text(base_url, "/openapi.yaml").split("\ncomponents:")[0].splitlines():
        if found := re.match(r' {2}"?(/\S*?)"?:', line):
            path = found[1]
        elif found := re.match(r" {4}(get|put|post|delete):", line):
            route = f"{found[1].upper()} {path}"
            routes.add(route)
        elif found := re.match(r' {8}- \{ (?:name: |\$ref: "#/components/parameters/)(\w+)', line):
            routes.add(f"{route} {found[1].lower()}")
    return routes


def read_metrics(base_url: str) -> set[str]:
    return set(re.findall(r"^# TYPE (\S+)", get_text(base_url, "/metrics"), re.MULTILINE))


def get_text(base_url: str, path: str) -> str:
    response = Rest(base_url).request("GET", path)
    assert response.status == 200, f"{path}: HTTP {response.status}"
    return response.body.decode()
