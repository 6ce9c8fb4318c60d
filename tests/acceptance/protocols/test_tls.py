"""TLS on the port of the APIs, with clients that use OpenSSL."""

import asyncio
import contextlib
import http.client
import json
import select
import socket
import ssl
import struct
from decimal import Decimal
from pathlib import Path

import aiohttp
import binance
import ccxt.pro
import pytest
import websocket
from binance_sdk_spot.spot import ConfigurationWebSocketAPI, Spot
from connections import STREAM_SYMBOL, host_and_port, open_socket, signed_parameters
from support.commands import client_environment, run
from support.exchange import demo
from support.rest import RECV_WINDOW_MS
from support.spot import PRICE, QUANTITY, SYMBOL, limit_order
from support.wait import TIMEOUT_SECONDS, until
from websockets.sync.client import connect

pytestmark = pytest.mark.usefixtures("trusted_ca")

BINANCE_WEBSOCKET_API = "wss://ws-api.binance.com:443/ws-api/v3"


@pytest.fixture(scope="module")
def exchange(binary, tmp_path_factory):
    """Neither side sends pings here: they would flush data that the server has wrongly left in its TLS buffer."""
    options = ["--set", "server.ping_interval_ms=3600000", "--set", "server.idle_timeout_ms=3600000"]
    with demo(binary, tmp_path_factory.mktemp("demo") / "data", *options) as exchange:
        yield exchange


@pytest.fixture
def binance_names(env, monkeypatch):
    """Resolves Binance's host names to the demo, as a hosts file would. The loopback guard refuses other names."""
    resolve = socket.getaddrinfo

    def resolve_to_demo(host, port, *arguments, **options):
        if str(host).endswith(".binance.com"):
            host, port = host_and_port(env["BASE_HTTPS"])
        return resolve(host, port, *arguments, **options)

    monkeypatch.setattr(socket, "getaddrinfo", resolve_to_demo)
    # aiohttp prefers c-ares where it is installed, which would bypass both this fixture and the guard.
    monkeypatch.setattr("aiohttp.connector.DefaultResolver", aiohttp.ThreadedResolver)


def handshake(env, name="localhost", version=None):
    context = ssl.create_default_context(cafile=env["CA_FILE"])
    # This is the default since Python 3.13.
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    context.set_alpn_protocols(["h2", "http/1.1"])
    if version:
        context.minimum_version = context.maximum_version = version
    return context.wrap_socket(open_socket(env["BASE_HTTPS"]), server_hostname=name)


def get(connection, target):
    connection.sendall(f"GET {target} HTTP/1.1\r\nHost: {connection.server_hostname}\r\n\r\n".encode())
    response = http.client.HTTPResponse(connection)
    response.begin()
    assert response.status == 200
    return json.loads(response.read())


def open_websocket(url, **options):
    return connect(url, open_timeout=TIMEOUT_SECONDS, ping_interval=None, **options)


def wait_until_subscribed(stream):
    stream.send(json.dumps({"id": 1, "method": "LIST_SUBSCRIPTIONS"}))
    assert json.loads(stream.recv(TIMEOUT_SECONDS))["result"]


def test_the_tls_port_also_serves_plain_http(env, market):
    assert host_and_port(env["BASE_HTTPS"]) == host_and_port(env["BASE_HTTP"])
    assert market.public.call("GET", "/api/v3/ping") == {}


@pytest.mark.parametrize(("name", "version"), [("localhost", "TLSv1_3"), ("127.0.0.1", "TLSv1_2")])
def test_the_certificate_passes_strict_verification(env, name, version):
    with handshake(env, name, ssl.TLSVersion[version]) as connection:
        assert connection.selected_alpn_protocol() != "h2"
        assert "serverTime" in get(connection, "/api/v3/time")
        assert get(connection, "/api/v3/ping") == {}


def test_the_certificate_is_not_trusted_without_the_ca(env):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    with pytest.raises(ssl.SSLCertVerificationError):
        context.wrap_socket(open_socket(env["BASE_HTTPS"]), server_hostname="localhost")


def test_the_certificate_is_not_valid_for_other_names(env):
    with pytest.raises(ssl.SSLCertVerificationError):
        handshake(env, "example.org")


@pytest.mark.parametrize(
    "name",
    [
        "api.binance.com",
        "stream.binance.com",
        "fix-oe.binance.com",
        "testnet.binancefuture.com",
        "testnet.binance.vision",
        "ws-api.testnet.binance.vision",
    ],
)
def test_the_certificate_has_binances_names(env, name):
    with handshake(env, name) as connection:
        assert "serverTime" in get(connection, "/api/v3/time")


def test_curl_gets_a_response(env):
    url = env["BASE_HTTPS"] + "/api/v3/time"
    assert "serverTime" in run("curl", "-sS", "--cacert", env["CA_FILE"], url, env=client_environment())


def test_a_query_may_contain_quotation_marks(env):
    with handshake(env) as connection:
        assert get(connection, f'/api/v3/exchangeInfo?symbols=["{SYMBOL}"]')["symbols"][0]["symbol"] == SYMBOL


def test_a_client_that_reads_late_gets_all_long_responses(env, market):
    with open_websocket(env["BASE_WSS"] + "/ws-api/v3", max_queue=1) as api:
        for number in range(40):
            api.send(json.dumps({"id": number, "method": "exchangeInfo"}))
        order = signed_parameters(env, **limit_order("SELL", QUANTITY, PRICE))
        api.send(json.dumps({"id": 40, "method": "order.place", "params": order}))
        until(market.open_orders, "the server to reach the last request")
        assert sorted(json.loads(api.recv(TIMEOUT_SECONDS))["id"] for _ in range(41)) == list(range(41))


def test_a_stream_sends_a_single_trade_without_waiting_for_more(env, market):
    with open_websocket(f"{env['BASE_WSS']}/ws/{STREAM_SYMBOL}@trade") as stream:
        wait_until_subscribed(stream)
        market.trade()
        assert Decimal(json.loads(stream.recv(TIMEOUT_SECONDS))["p"]) == PRICE


def test_a_client_is_served_while_100_handshakes_are_stalled(env):
    with contextlib.ExitStack() as stack:
        stalled = [stack.enter_context(open_socket(env["BASE_HTTPS"])) for _ in range(100)]
        for connection in stalled:
            # Only the first byte of a handshake record of 512 bytes.
            connection.sendall(b"\x16\x03\x01\x02\x00\x01")
        with handshake(env) as connection:
            assert get(connection, "/api/v3/ping") == {}
        closed, _, _ = select.select(stalled, [], [], 0)
        assert not closed, "the response came only after stalled handshakes had timed out"


def test_a_malformed_handshake_closes_the_connection(env):
    with open_socket(env["BASE_HTTPS"]) as connection, contextlib.suppress(ConnectionResetError):
        connection.sendall(b"\x16\x03\x01\x00\x08nonsense")
        until(lambda: connection.recv(4096) == b"", "the end of the connection")


def test_websocket_client_may_send_binances_name_as_its_origin(binance_names):
    with contextlib.closing(websocket.create_connection(BINANCE_WEBSOCKET_API, TIMEOUT_SECONDS)) as api:
        api.send(json.dumps({"id": 1, "method": "time"}))
        assert json.loads(api.recv())["status"] == 200


def test_binances_host_name_for_sbe_streams_selects_sbe(env, market, binance_names):
    url = f"wss://stream-sbe.binance.com:9443/ws/{STREAM_SYMBOL}@trade"
    with open_websocket(url, additional_headers={"X-MBX-APIKEY": env["KEY_ED"]}) as stream:
        wait_until_subscribed(stream)
        market.trade()
        _, template_id, schema_id = struct.unpack_from("<3H", stream.recv(TIMEOUT_SECONDS))
        assert (template_id, schema_id) == (10000, 1)


def test_python_binance_works_with_its_default_addresses(env, market, binance_names):
    # The client leaves a task in the current event loop, which the runner cancels.
    with asyncio.Runner():
        client = binance.Client(env["KEY_A"], env["SECRET_A"])
        order = client.order_limit_sell(symbol=SYMBOL, quantity=str(QUANTITY), price=str(PRICE))
        assert client.ws_cancel_order(symbol=SYMBOL, orderId=order["orderId"])["status"] == "CANCELED"


def test_the_official_sdk_works_with_binances_address(env, binance_names, monkeypatch):
    # aiohttp read SSL_CERT_FILE when it was imported, before the demo's CA existed.
    monkeypatch.setattr("aiohttp.connector._SSL_CONTEXT_VERIFIED", ssl.create_default_context())

    async def balances():
        configuration = ConfigurationWebSocketAPI(
            api_key=env["KEY_A"],
            api_secret=env["SECRET_A"],
            stream_url=BINANCE_WEBSOCKET_API,
            timeout=TIMEOUT_SECONDS * 1000,
        )
        connection = await Spot(config_ws_api=configuration).websocket_api.create_connection()
        try:
            return (await connection.account_status(recv_window=RECV_WINDOW_MS)).data().result.balances
        finally:
            await connection.close_connection(close_session=True)

    assert asyncio.run(asyncio.wait_for(balances(), TIMEOUT_SECONDS))


def test_ccxt_pro_needs_only_the_ca_file(env, market, binance_names):
    async def best_ask():
        settings = {"cafile": env["CA_FILE"], "options": {"fetchMarkets": {"types": ["spot"]}}}
        async with ccxt.pro.binance(settings) as client:
            tickers = asyncio.ensure_future(client.watch_bids_asks(["LTC/USDT"]))
            # The stream sends only changes, and ccxt does not report when it has subscribed.
            while not tickers.done():
                market.sell()
                await asyncio.wait([tickers], timeout=0.5)
            return tickers.result()["LTC/USDT"]["ask"]

    assert asyncio.run(asyncio.wait_for(best_ask(), TIMEOUT_SECONDS)) == PRICE


def test_the_ca_is_the_same_after_a_crash(exchange, env):
    before = Path(env["CA_FILE"]).read_bytes()
    exchange.restart()
    assert Path(env["CA_FILE"]).read_bytes() == before
    with handshake(env) as connection:
        assert get(connection, "/api/v3/ping") == {}
