"""`outcry.feed` on a live feed, from shared memory and over HTTP."""

import asyncio

import pytest
from clients import source
from outcry import feed
from support.wait import until

BOOK = "binance:BTCUSDT"


@pytest.fixture
def exchange(start):
    small_log = "--set=feed.log_segment_bytes=1048576", "--set=feed.log_bytes_max=2097152"
    exchange = start(f"--set=feed.sources={BOOK}", "--set=feed.delay_max_ms=60000", *small_log)
    until(lambda: source(exchange)["state"] == "synced", "the book")
    return exchange


@pytest.fixture(params=["shared memory", "HTTP"])
def data(request, exchange):
    return None if request.param == "HTTP" else exchange.data


def change_all_levels(venue):
    quantity = str(venue.update_id)
    return venue.update(dict.fromkeys(venue.bids, quantity), dict.fromkeys(venue.asks, "7"))


def test_each_update_comes_once_across_segments_and_a_restart(exchange, venue, data):
    with feed.updates(BOOK, data=data) as updates:
        assert next(updates).obi == 0
        with feed.updates(BOOK, data=data) as other:
            next(other)
        change_all_levels(venue)
        next(updates)
        for _ in range(800):
            update_id, update = change_all_levels(venue), next(updates)
            assert (update.update_id, update.ofi, update.missed, update.after_gap) == (update_id, 1, 0, False)
        assert not (exchange.data / "feed/feed-00000000000000000001.seg").exists()
        exchange.kill()
        assert next(updates).state == "down"
        update_id = change_all_levels(venue)
        exchange.start()
        update = next(it for it in updates if it.state == "synced")
        assert (update.update_id, update.ofi, update.after_gap) == (update_id, None, True)


def test_a_reader_that_fell_behind_is_told_what_it_missed(exchange, venue):
    with feed.updates(BOOK, data=exchange.data) as updates:
        before, missed = next(updates), 0
        last = [change_all_levels(venue) for _ in range(3000)][-1]
        until(lambda: source(exchange)["lastUpdateId"] == last, "the last update")
        while before.update_id < last:
            update = next(updates)
            assert update.missed == update.update_id - before.update_id - 1
            assert update.after_gap == (update.missed > 0)
            before, missed = update, missed + update.missed
    assert missed > 0


def trade(venue, number):
    venue.publish("aggTrade", e="aggTrade", a=number, p="100.01", q=str(number), T=venue.now(), m=False)


def test_an_update_has_the_levels_and_each_trade_once(venue, data):
    with feed.updates(BOOK, data=data, levels=3, trades=True) as updates:
        assert [float(level.price) for level in next(updates).asks] == [100.01, 100.02, 100.03]
        for number in (1, 2, 2):
            trade(venue, number)
        change_all_levels(venue)
        assert [(one.id, one.quantity, one.side) for one in next(updates).trades] == [(1, 1, "BUY"), (2, 2, "BUY")]
        for number in range(3, 4_103):
            trade(venue, number)
        change_all_levels(venue)
        update = next(updates)
        assert (update.missed_trades, len(update.trades), update.trades[-1].id) == (4, 4_096, 4_102)


def test_a_reader_that_fell_behind_is_told_how_many_trades_it_missed(exchange, venue):
    with feed.updates(BOOK, data=exchange.data, trades=True) as updates:
        seen = [next(updates)]
        for number in range(1, 3_001):
            trade(venue, number)
            last = change_all_levels(venue)
        until(lambda: source(exchange)["lastUpdateId"] == last, "the last update")
        while seen[-1].update_id < last:
            seen.append(next(updates))
    missed = sum(update.missed_trades for update in seen)
    assert 0 < missed == 3_000 - sum(len(update.trades) for update in seen)


def test_a_timeout_in_asyncio_loses_no_update(venue, data):
    async def read():
        with feed.updates(BOOK, data=data) as updates:
            await anext(updates)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(updates), 0.05)
            sent = change_all_levels(venue)
            assert (await anext(updates)).update_id == sent
            asyncio.get_running_loop().call_later(0.05, updates.close)
            assert [it async for it in updates] == []

    asyncio.run(read())


def test_an_error_is_one_line_with_the_next_step(data, tmp_path):
    for name, options, step in [
        ("kraken:BTCUSDT", {}, "binance"),
        ("binance:NONE", {}, "--feed|feed.sources"),
        ("BTCUSDT", {}, "VENUE:SYMBOL"),
        (BOOK, {"depth": 1001}, "feed.levels_max"),
        (BOOK, {"depth": "deep"}, "number of levels"),
        (BOOK, {"data": tmp_path}, "has no feed: name the data folder"),
    ]:
        with pytest.raises(feed.FeedError, match=step) as error:
            next(feed.updates(name, **{"data": data} | options))
        assert "\n" not in str(error.value)
