"""The ITCH feed through AF_XDP, from one network namespace to another over a veth pair."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

import pytest
from support.commands import background
from support.exchange import launch
from support.skips import skip
from support.wait import TIMEOUT_SECONDS, until

SENDER = "192.0.2.1"
RECEIVER = "192.0.2.2"
GROUPS = ["239.255.77.1:9100", "239.255.77.2:9100"]
REQUEST_PORT = 9101
SNAPSHOT_PORT = 9102
HEADER_BYTES = 20
GET = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1]).read().decode())"
REQUEST = f"""
import socket, sys
client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
client.sendto(bytes.fromhex(sys.argv[1]), ("{SENDER}", {REQUEST_PORT}))
print(client.recv(65536).hex())
"""


class Namespace:
    def __init__(self, pid):
        self.pid = pid
        self.enter = ["nsenter", f"--target={pid}", "--user", "--net", "--preserve-credentials"]

    def output(self, *command):
        env = os.environ | {"no_proxy": "*", "PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin"}
        return subprocess.check_output([*self.enter, *command], env=env, text=True, timeout=TIMEOUT_SECONDS)

    def ip(self, words):
        self.output("ip", *words.split())

    def get(self, path):
        return self.output(sys.executable, "-c", GET, f"http://127.0.0.1:8080{path}")

    def feed_problems(self):
        return [text for text in json.loads(self.get("/readyz")).get("problems", []) if "AF_XDP" in text]

    def wait_for_problem(self, words):
        until(lambda: any(words in text for text in self.feed_problems()), words)

    def packets(self, result):
        line = next(line for line in self.get("/metrics").splitlines() if "itch_packets" in line and result in line)
        return float(line.split()[-1])

    def assert_trading(self):
        def last_update():
            return json.loads(self.get("/api/v3/depth?symbol=BTCUSDT"))["lastUpdateId"]

        before = last_update()
        until(lambda: last_update() > before, "the demo's bots to change the book")


@contextmanager
def namespace(*command):
    holder = [*command, "sh", "-c", "echo; exec cat"]
    with background(holder, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline()
        yield Namespace(process.pid)


@pytest.fixture
def hosts():
    """The exchange's host and the receiver's."""
    unshare = ["unshare", "--map-root-user", "--net"]
    probe = [*unshare, sys.executable, "-c", "import socket; socket.socket(44, socket.SOCK_RAW)"]
    if subprocess.run(probe, capture_output=True, check=False).returncode != 0:
        skip("AF_XDP", "no such socket can be opened in a user namespace")
    with namespace(*unshare) as sender, namespace(*sender.enter, "unshare", "--net") as receiver:
        sender.ip("link set lo up")
        sender.ip(f"link add feed type veth peer name wire netns {receiver.pid}")
        for host, interface, address in [(sender, "feed", SENDER), (receiver, "wire", RECEIVER)]:
            host.ip(f"address add {address}/24 dev {interface}")
            host.ip(f"link set {interface} up")
        yield sender, receiver


@contextmanager
def exchange_in(launcher, binary, interface):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        settings = [
            f"data.runtime_directory={folder}",
            "demo.extras=none",
            f"itch.xdp_interface={interface}",
            f"itch.groups={','.join(GROUPS)}",
            f"itch.requests={SENDER}:{REQUEST_PORT}",
            f"itch.snapshots={SENDER}:{SNAPSHOT_PORT}",
        ]
        data = Path(folder, "data")
        ready_file = Path(folder, "ready.json")
        command = [*launcher, binary, "serve", "--demo", "--with-parent", "--listen", "127.0.0.1:8080"]
        command += ["--data", data, "--ready-file", ready_file, *(f"--set={setting}" for setting in settings)]
        with launch(command, data, ready_file):
            yield


def listen(receiver, binary, *options):
    """Runs our receiver, which fails unless it ends with complete books."""
    servers = ["--requests", f"{SENDER}:{REQUEST_PORT}", "--snapshots", f"{SENDER}:{SNAPSHOT_PORT}"]
    command = [binary, "itch", "listen", "--group", GROUPS[0], "--interface", RECEIVER, "--seconds", "2", "--json"]
    return json.loads(receiver.output(*command, *servers, *options))


def test_our_receiver_builds_the_books_and_recovers_lost_packets(binary, hosts):
    sender, receiver = hosts
    with exchange_in(sender.enter, binary, "feed"):
        until(lambda: sender.packets("sent"), "the first packet")
        result = until(
            lambda: (found := listen(receiver, binary, "--drop-percent", "40"))["recoveredMessages"] and found,
            "a retransmission",
        )
        assert any(book["bids"] and book["asks"] for book in result["books"])
        assert sender.feed_problems() == []


def test_tshark_reads_valid_datagrams_that_equal_the_retransmitted_ones(binary, hosts):
    if not shutil.which("tshark"):
        skip("tshark", "it is not installed; `.ci/tools --all` installs it")
    sender, receiver = hosts
    fields = ["eth.dst", "ip.src", "ip.dst", "ip.ttl", "ip.checksum.status", "udp.checksum.status", "_ws.malformed"]
    fields += ["moldudp64.sequence", "moldudp64.count", "udp.payload"]
    tshark = ["tshark", "-n", "-i", "wire", "-f", "udp port 9100", "-c", "100", "-d", "udp.port==9100,moldudp64"]
    tshark += ["-o", "ip.check_checksum:TRUE", "-o", "udp.check_checksum:TRUE", "-T", "fields"]
    with exchange_in(sender.enter, binary, "feed"):
        rows = [row.split("\t") for row in receiver.output(*tshark, *(f"-e{name}" for name in fields)).splitlines()]
        assert {tuple(row[:7]) for row in rows} == {
            (f"01:00:5e:7f:4d:0{line}", SENDER, f"239.255.77.{line}", "1", "1", "1", "") for line in (1, 2)
        }
        line_a = [row[7:] for row in rows if row[2] == "239.255.77.1"]
        firsts = [int(first) for first, _, _ in line_a]
        assert firsts[1:] == [int(first) + int(count) for first, count, _ in line_a[:-1]]
        payloads = [payload for _, count, payload in line_a if count != "0"]
        for payload in payloads[:5]:
            assert receiver.output(sys.executable, "-c", REQUEST, payload[: 2 * HEADER_BYTES]).strip() == payload


def test_a_wrong_interface_and_a_link_that_goes_down_are_named_and_trading_goes_on(binary, hosts):
    sender, receiver = hosts
    with exchange_in(sender.enter, binary, "renamed"):
        sender.wait_for_problem("no such interface")
        sender.assert_trading()
        assert sender.packets("sent") == 0
        sender.ip("link set feed down")
        sender.ip("link set feed name renamed")
        sender.wait_for_problem("ip link set renamed up")
        sender.ip("link set renamed up")
        until(lambda: not sender.feed_problems(), "the feed to start")

        receiver.ip("link set wire down")
        sender.wait_for_problem("its link is down")
        sender.assert_trading()
        receiver.ip("link set wire up")
        until(lambda: not sender.feed_problems(), "the feed to resume")
        assert listen(receiver, binary)["books"]


def test_missing_rights_are_named_by_the_exchange_and_by_doctor(binary, hosts, tmp_path):
    sender, _ = hosts
    as_user = [*sender.enter, "unshare", "--map-user=1000", "--map-group=1000"]
    with exchange_in(as_user, binary, "feed"):
        sender.wait_for_problem("CAP_NET_RAW")
        sender.assert_trading()
        assert sender.packets("sent") == 0

    def finding(launcher):
        doctor = [*launcher, binary, "doctor", "--json", "--data", tmp_path, "--set", "itch.xdp_interface=feed"]
        checks = json.loads(subprocess.run(doctor, capture_output=True, check=False).stdout)["checks"]
        return next(check for check in checks if check["check"] == "AF_XDP")

    assert "CAP_NET_RAW" in finding(as_user)["advice"]
    assert finding(sender.enter)["state"] == "fine"
