"""The order-by-order feed: ITCH 5.0 over MoldUDP64, with snapshots over SoupBinTCP."""

import random
import shutil
import socket
import struct
import subprocess

import pytest
from connections import host_and_port
from itch_feed import Book, Feed, load_snapshot, of_type, parse
from itch_receiver import HEADER, Receiver, join, parse_packet
from support.exchange import demo
from support.quiet_market import QuietMarket
from support.rest import Admin
from support.skips import skip
from support.spot import PRICE, QUANTITY, SYMBOL, TICK_SIZE
from support.wait import TIMEOUT_SECONDS, until

PACKET_BYTES_MAX = 1472
DAY_MS = 86_400_000
LOW_BID = PRICE - 10 * TICK_SIZE


def line_a(env, loss=0.0):
    return Receiver(host_and_port(env["ITCH_GROUP"]), host_and_port(env["ITCH_REQUEST"]), loss)


@pytest.fixture(scope="module")
def lossy_receiver(env):
    with line_a(env, loss=0.4) as receiver:
        receiver.wait_for_first_packet()
        yield receiver


@pytest.fixture(scope="module")
def line_b(env):
    with Receiver(host_and_port(env["ITCH_GROUP_B"])) as receiver:
        receiver.wait_for_first_packet()
        yield receiver


@pytest.fixture(scope="module")
def feed(env, lossy_receiver, line_b):
    """All receivers join before the first snapshot. One more member of the group never reads its packets."""
    with line_a(env) as receiver, join(host_and_port(env["ITCH_GROUP"])):
        receiver.wait_for_first_packet()
        QuietMarket(env).buy(price=LOW_BID)
        yield Feed(env, receiver)


@pytest.fixture(scope="module")
def random_orders(feed):
    market, generator = feed.market, random.Random(11)
    for _ in range(80):
        account, place, tick = generator.choice(
            [(market.seller, market.sell, TICK_SIZE), (market.buyer, market.buy, -TICK_SIZE)]
        )
        iceberg = {"icebergQty": QUANTITY} if generator.random() < 0.25 else {}
        order = place(generator.randint(2, 4) * QUANTITY, PRICE + generator.randint(-2, 5) * tick, **iceberg)
        if generator.random() < 0.2:
            account.request("DELETE", "/api/v3/order", symbol=SYMBOL, orderId=order["orderId"])
    feed.catch_up()


@pytest.fixture
def set_status(env, market):
    def set_status(status):
        Admin.of_demo(env).call("PUT", f"instruments/{SYMBOL}/status", {"status": status})

    yield set_status
    if market.public.call("GET", "/api/v3/exchangeInfo", symbol=SYMBOL)["symbols"][0]["status"] != "TRADING":
        set_status("TRADING")


def types(messages):
    return b"".join(message.message_type for message in messages).decode()


def test_a_snapshot_has_system_events_the_trading_state_and_orders(feed):
    session, messages, _ = feed.first_snapshot
    assert session.encode() == feed.receiver.session.strip()
    assert [parse(message).event_code for message in messages[:3]] == [b"O", b"S", b"Q"]
    assert [action.trading_state for action in of_type(b"H", feed.of_symbol(messages))] == [b"T"]
    assert [quantity for _, quantity in feed.build_book(messages).bids[LOW_BID]] == [QUANTITY]


def test_a_snapshot_of_another_session_is_rejected(env):
    with pytest.raises(ConnectionRefusedError, match="SESSION_NOT_AVAILABLE"):
        load_snapshot(env, "OTHER")


def test_an_order_is_added_with_its_id_and_time(feed, market):
    with feed.capture() as messages:
        order = market.sell(4 * QUANTITY)
    assert types(messages) == "A"
    (added,) = messages
    assert (added.order_reference_number, added.buy_sell_indicator) == (order["orderId"], b"S")
    assert (feed.quantity(added.shares), feed.price(added.price)) == (4 * QUANTITY, PRICE)
    assert added.timestamp // 10**6 == order["transactTime"] % DAY_MS


def test_a_trade_executes_the_maker_and_does_not_show_the_taker(feed, market):
    maker = market.sell(4 * QUANTITY)
    with feed.capture() as messages:
        taker = market.buy()
    assert types(messages) == "E"
    (executed,) = messages
    assert executed.order_reference_number == maker["orderId"]
    assert feed.quantity(executed.executed_shares) == QUANTITY
    assert executed.match_number % 2**48 == taker["fills"][0]["tradeId"]


def test_an_amended_order_keeps_its_priority_and_a_canceled_one_is_deleted(feed, market):
    first = market.sell(4 * QUANTITY)["orderId"]
    market.buy()
    second = market.sell()["orderId"]
    with feed.capture() as messages:
        market.seller.call("PUT", "/api/v3/order/amend/keepPriority", symbol=SYMBOL, orderId=first, newQty=3 * QUANTITY)
    assert types(messages) == "X"
    assert feed.quantity(messages[0].cancelled_shares) == QUANTITY
    assert feed.verified_book().asks[PRICE] == [(first, 2 * QUANTITY), (second, QUANTITY)]

    with feed.capture() as messages:
        market.cancel_open_orders()
    assert types(messages) == "DD"


def test_the_next_part_of_an_iceberg_is_queued_last_with_a_new_reference(feed, market):
    iceberg = market.sell(3 * QUANTITY, icebergQty=QUANTITY)["orderId"]
    plain = market.sell()["orderId"]
    assert feed.verified_book().asks[PRICE] == [(iceberg, QUANTITY), (plain, QUANTITY)]
    with feed.capture() as messages:
        market.buy()
    assert types(messages) == "EA"
    (first, _), (second, displayed) = feed.verified_book().asks[PRICE]
    assert first == plain
    assert second != iceberg
    assert displayed == QUANTITY


def test_a_stop_order_appears_only_when_it_rests(feed, market):
    market.trade()
    market.buy(price=LOW_BID)
    with feed.capture() as messages:
        stop = market.sell(price=PRICE + 9 * TICK_SIZE, type="STOP_LOSS_LIMIT", stopPrice=PRICE - 5 * TICK_SIZE)
    assert messages == []
    with feed.capture() as messages:
        market.sell(price=LOW_BID)
    assert types(messages) == "EA"
    assert messages[-1].order_reference_number == stop["orderId"]


def test_an_auction_after_a_halt_hides_the_orders_until_its_cross(env, feed, market, set_status):
    market.sell(price=PRICE + 9 * TICK_SIZE)
    with feed.capture() as messages:
        set_status("HALT")
    assert [action.trading_state for action in messages] == [b"H"]
    first = feed.receiver.next_number

    def imbalances():
        return [
            (feed.quantity(message.paired_shares), feed.quantity(message.imbalance_shares), message.imbalance_direction)
            for message in of_type(b"I", feed.of_symbol(feed.since(first)))
        ]

    with feed.capture() as messages:
        set_status("OPENING_AUCTION")
        market.sell(3 * QUANTITY)
        market.buy()
        until(lambda: (QUANTITY, 2 * QUANTITY, b"S") in imbalances(), "the imbalance message")
        assert feed.build_book(load_snapshot(env).messages) == Book({}, {})
        set_status("TRADING")
    assert [quantity for _, quantity in feed.verified_book().asks[PRICE]] == [2 * QUANTITY]
    (cross,) = of_type(b"Q", messages)
    assert (feed.quantity(cross.shares), feed.price(cross.cross_price), cross.cross_type) == (QUANTITY, PRICE, b"O")
    assert [action.trading_state for action in of_type(b"H", messages)] == [b"Q", b"T"]


def test_the_book_is_exact_when_40_percent_of_the_packets_are_lost(feed, lossy_receiver, random_orders):
    assert feed.verified_book(lossy_receiver) == feed.verified_book()
    assert lossy_receiver.recovered_count > 0


def test_line_b_has_every_message_without_retransmissions(feed, line_b, random_orders):
    assert feed.verified_book(line_b) == feed.verified_book()


def test_only_a_valid_retransmission_request_gets_a_response_of_one_full_packet(env, feed, random_orders):
    session, first = feed.receiver.session, feed.first_snapshot.next_number
    valid = HEADER.pack(session, first, 0xFFFE)
    invalid = [HEADER.pack(session, 2**63, 5), HEADER.pack(b"OTHER     ", first, 0xFFFE), valid[:-1], b""]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(TIMEOUT_SECONDS)
        client.connect(host_and_port(env["ITCH_REQUEST"]))
        for request in [*invalid, valid]:
            client.send(request)
        packet = parse_packet(client.recv(65536))
        assert packet.first == first
        assert len(packet.messages) > 20
        assert len(packet.data) <= PACKET_BYTES_MAX
        assert packet.messages == feed.receiver.between(first, first + len(packet.messages))

        # Any further response to those requests would arrive before the response to this one.
        client.send(HEADER.pack(session, first + 1, 1))
        following = parse_packet(client.recv(65536))
        assert (following.first, following.messages) == (first + 1, packet.messages[1:2])


def test_an_idle_feed_sends_heartbeats(binary, tmp_path):
    with demo(binary, tmp_path / "data", "--no-bots") as idle, line_a(idle.env) as receiver:
        until(lambda: sum(not packet.messages for packet in receiver.packets) >= 3, "three heartbeats")


def test_every_packet_fits_in_an_ethernet_frame(feed, random_orders):
    assert max(len(packet.data) for packet in feed.receiver.packets) <= PACKET_BYTES_MAX


def test_references_and_match_numbers_are_unique_and_timestamps_are_times_of_day(feed, random_orders):
    messages = list(map(parse, feed.since(feed.first_snapshot.next_number)))
    references = [added.order_reference_number for added in of_type(b"A", messages)]
    match_numbers = [executed.match_number for executed in of_type(b"E", messages)]
    assert len(set(references)) == len(references) > 0
    assert len(set(match_numbers)) == len(match_numbers) > 0
    assert max(message.timestamp for message in messages) < DAY_MS * 10**6


def pcap(payloads, port):
    """A capture file of raw IP packets with these UDP payloads."""
    host = socket.inet_aton("127.0.0.1")
    data = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 101)
    for payload in payloads:
        udp = struct.pack(">4H", port, port, 8 + len(payload), 0) + payload
        ip = struct.pack(">BBHIBBH4s4s", 0x45, 0, 20 + len(udp), 0, 0, socket.IPPROTO_UDP, 0, host, host) + udp
        data += struct.pack("<4I", 0, 0, len(ip), len(ip)) + ip
    return data


def test_tshark_reads_the_same_sequence_numbers_and_counts(feed, random_orders, tmp_path):
    if not shutil.which("tshark"):
        skip("tshark", "it is not installed; `.ci/tools --all` installs it")
    packets = list(feed.receiver.packets)
    file = tmp_path / "feed.pcap"
    file.write_bytes(pcap([packet.data for packet in packets], port=9))
    fields = ["-e", "moldudp64.sequence", "-e", "moldudp64.count", "-e", "_ws.malformed"]
    command = ["tshark", "-n", "-r", file, "-d", "udp.port==9,moldudp64", "-T", "fields", *fields]
    rows = subprocess.check_output(command, text=True, timeout=TIMEOUT_SECONDS).splitlines()
    assert [row.split() for row in rows] == [[str(packet.first), str(len(packet.messages))] for packet in packets]


def test_the_session_and_its_numbers_continue_after_a_crash(exchange, env, feed, lossy_receiver, random_orders):
    # This test comes last: a crash can leave a gap in the multicast, and `line_b` requests nothing.
    exchange.restart()
    feed.market.sell(price=PRICE + 8 * TICK_SIZE)
    book = feed.verified_book()
    assert feed.verified_book(lossy_receiver) == book
    # A new receiver has to request every message from before the crash.
    with line_a(env) as late_receiver:
        assert feed.verified_book(late_receiver) == book
