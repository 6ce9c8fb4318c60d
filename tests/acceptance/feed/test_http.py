"""Server-Sent Events of futures, and behind a proxy."""

from urllib.request import urlopen

from clients import events, source
from outcry import feed
from support.nginx import nginx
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
    exchange = start("--set=feed.sources=binance:BTCUSDT")
    until(lambda: source(exchange)["state"] == "synced", "the book")
    server = f"server {{ listen 8080; location / {{ proxy_pass {exchange.env['BASE_HTTP']}; }} }}"
    with nginx(tmp_path, server) as url:
        updates = feed.updates("binance:BTCUSDT", url=url)
        assert next(updates).state == "synced"
        assert venue.update({100: "3"}) == next(updates).update_id


def test_a_comment_names_a_parameter_that_is_ignored(start):
    url = start().env["BASE_HTTP"] + "/stream/sse?streams=btcusdt@obi&timeUnit=microsecond&depth=3"
    with urlopen(url) as response:
        comment = response.readline().decode()
    assert comment.startswith(": the parameter depth is ignored") and "@obi3" in comment
    assert next(events(url))[1]["e"] == "obi"
