"""Server-Sent Events of futures, and behind a proxy."""

import shutil
import socket

from clients import events, source
from outcry import feed
from support.commands import background
from support.exchange import reserved_port
from support.paths import CACHE
from support.skips import skip
from support.wait import until


def test_futures_streams_are_served(start, venue):
    with venue.trading():
        url = start("--futures", "--mirror=binance-usdm:BTCUSDT").env["BASE_HTTP"]
        assert next(events(f"{url}/stream/sse?streams=btcusdt@markPrice@1s"))[1]["e"] == "markPriceUpdate"
        missing = {("markPriceUpdate", None), ("depthUpdate", None), ("obi", "outcry"), ("obi", "binance")}
        stream = events(f"{url}/market/stream/sse?streams=btcusdt@markPrice@1s/btcusdt@depth/btcusdt@obi3")
        while missing:
            _, message = next(stream)
            missing.discard((message["e"], message.get("v")))
        assert next(it for it in feed.updates("outcry-usdm:BTCUSDT") if it.ofi).bid == 100


def test_each_event_passes_a_default_nginx(start, venue, tmp_path):
    nginx = shutil.which("nginx") or shutil.which(CACHE / "bin/nginx")
    if nginx is None:
        skip("nginx", "it is not installed; `.ci/tools --all` installs it")
    exchange = start("--set=feed.sources=binance:BTCUSDT")
    until(lambda: source(exchange)["state"] == "synced", "the book")
    kinds = ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"]
    with reserved_port() as port, socket.socket() as probe:
        (tmp_path / "nginx.conf").write_text(f"""
            daemon off; master_process off; pid {tmp_path}/nginx.pid; events {{}}
            http {{
                access_log off; {" ".join(f"{it}_temp_path {tmp_path};" for it in kinds)}
                server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {exchange.env["BASE_HTTP"]}; }} }}
            }}""")
        with background([nginx, "-e", "stderr", "-c", tmp_path / "nginx.conf"]):
            until(lambda: probe.connect_ex(("127.0.0.1", port)) == 0, "nginx")
            updates = feed.updates("binance:BTCUSDT", url=f"http://127.0.0.1:{port}")
            assert next(updates).state == "synced"
            assert venue.update({100: "3"}) == next(updates).update_id
