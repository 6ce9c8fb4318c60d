"""What came from the configuration file ends with it. `app/config` tests every kind of setting on its own."""

import subprocess
from contextlib import contextmanager

import pytest
from support.cluster import copy_key, leader_of, three_nodes
from support.commands import run
from support.exchange import reserved_port, serve
from support.rest import Admin, Rest
from support.wait import TIMEOUT_SECONDS, until

ADMIN = "[admin]\ngenerate_token = true\n"
ACME = '[[instrument]]\nsymbols = ["ACME"]\nquote = "USD"\nreference_price = "20"\n'
BOLT = ACME.replace("ACME", "BOLT")
CONTRACT = '[[contract]]\nsymbol = "BTCUSD.P"\nbase = "BTC"\nquote = "USD"\nreference_price = 20\n'
HOURS = '[{ days = "mon", time = "09:00", status = "TRADING" }, { days = "mon", time = "17:00", status = "CLOSED" }]'
DAYS = f"calendar = {{ trading_days = true, entries = {HOURS} }}\n"


def account(name, *keys, more=""):
    text = f'[[account]]\nname = "{name}"\n{more}\n'
    if "balances" not in more:
        text += 'balances = { USD = "100000", ACME = "100" }\n'
    return text + "".join(f'[[account.key]]\nkey = "{key}"\nkind = "hmac"\nsecret = "secret"\n' for key in keys)


BASE = ADMIN + ACME + account("alice", "alice")


class Site:
    """A data folder with a file that each step replaces."""

    def __init__(self, binary, folder):
        self.binary = binary
        self.file = folder / "exchange.toml"
        self.data = folder / "data"

    @contextmanager
    def serving(self, text, *options):
        self.file.write_text(text)
        with serve(self.binary, self.data, "--config", self.file, *options) as exchange:
            yield exchange

    def plan(self, text):
        self.file.write_text(text)
        return run(self.binary, "config", "plan", "--config", self.file, "--data", self.data)

    def assert_refused(self, text, *words):
        self.file.write_text(text)
        for command in [["config", "plan"], ["serve", "--listen=0"]]:
            line = [self.binary, *command, "--config", self.file, "--data", self.data]
            done = subprocess.run(line, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, check=False)
            assert done.returncode != 0
            assert all(word in done.stderr for word in words), done.stderr


@pytest.fixture
def site(binary, tmp_path):
    return Site(binary, tmp_path)


def client(exchange, key):
    return Rest(exchange.env["BASE_HTTP"], key, "secret")


def works(exchange, key):
    return client(exchange, key).request("GET", "/api/v3/account").status == 200


def order(exchange, key, side, symbol="ACME", path="/api/v3/order", time_in_force="GTC"):
    terms = {"type": "LIMIT", "timeInForce": time_in_force, "quantity": 1, "price": 20}
    return client(exchange, key).call("POST", path, symbol=symbol, side=side, **terms)


def admin(exchange, *request):
    return Admin.of_demo(exchange.env).call(*request)


def test_a_deleted_account_is_disabled_and_returns_with_its_balances(site):
    full = BASE + account("bob", "bob")
    with site.serving(full) as exchange:
        admin(exchange, "POST", "accounts/bob/keys", {"key": "by-admin", "secret": "secret"})
        balances = admin(exchange, "GET", "accounts/bob")["balances"]
    plan = site.plan(BASE)
    assert "- key bob of account bob" in plan
    assert "~ account bob  [TRADE DEPOSIT WITHDRAW] → []" in plan
    with site.serving(BASE) as exchange:
        assert [works(exchange, key) for key in ["alice", "bob", "by-admin"]] == [True, False, True]
        disabled = admin(exchange, "GET", "accounts/bob")
        assert (disabled["permissions"], disabled["balances"]) == ([], balances)
    assert site.plan(BASE).startswith("nothing to propose")
    with site.serving(full) as exchange:
        assert order(exchange, "bob", "BUY")["status"] == "NEW"


def test_an_account_without_its_own_fees_follows_the_general_ones(site):
    def taker_rate(exchange):
        return float(client(exchange, "alice").call("GET", "/api/v3/account")["commissionRates"]["taker"])

    general = BASE + '[fees]\nmaker = 0\ntaker = "0.001"\n'
    with site.serving(general + '[fees.account.alice]\nmaker = 0\ntaker = "0.005"\n') as exchange:
        assert taker_rate(exchange) == 0.005
    assert "- fees of account alice" in site.plan(general)
    with site.serving(general) as exchange:
        assert taker_rate(exchange) == 0.001
        admin(exchange, "PUT", "fees", {"maker": "0", "taker": "0.002"})
        assert taker_rate(exchange) == 0.002


@pytest.mark.parametrize(
    ("setting", "rest", "planned"),
    [
        ("generated = true\n", "", "- generated prices of BOLT"),
        (DAYS + "generated = { intraday = true }\n", DAYS + "generated = true\n", "~ generated prices of BOLT"),
        ('generated = true\n[[mirror]]\nqueue = "front"\n', "generated = true\n", "- fill policies of mirror BOLT"),
    ],
    ids=["generated", "intraday", "mirror"],
)
def test_a_deleted_setting_of_generated_prices_ends(site, setting, rest, planned):
    for _ in range(2):
        with site.serving(BASE + BOLT + setting):
            pass
        assert planned in site.plan(BASE + BOLT + rest)
        with site.serving(BASE + BOLT + rest) as exchange:
            if "mirror" in planned:
                assert admin(exchange, "GET", "instruments/BOLT/mirror")["queue"] == "back"
            instruments = admin(exchange, "GET", "instruments")
            generated = [listed["symbol"] for listed in instruments if "generatedPrice" in listed]
            assert generated == (["BOLT"] if rest else [])
        assert site.plan(BASE + BOLT + rest).startswith("nothing to propose")


def test_a_deleted_instrument_with_a_generated_book_is_delisted_and_returns(site):
    for text, status in [(BOLT + "generated = true\n", "TRADING"), ("", "BREAK")] * 2:
        with site.serving(BASE + text) as exchange:
            until(lambda status=status: admin(exchange, "GET", "instruments/BOLT")["status"] == status, status)


def test_a_deletion_that_would_destroy_orders_is_refused_until_they_are_canceled(site):
    bob = account("bob", "bob")
    with site.serving(BASE + BOLT + DAYS + bob) as exchange:
        admin(exchange, "PUT", "instruments/BOLT/status", {"status": "TRADING"})
        order(exchange, "bob", "BUY", "BOLT", time_in_force="DAY")
    site.assert_refused(BASE + bob, "[[instrument]] BOLT", "open orders (1)")
    site.assert_refused(BASE + BOLT + bob, "`calendar` of BOLT", "open orders (1)")
    site.assert_refused(BASE + BOLT + DAYS + '[[account]]\nname = "bob"\nremove = true\n', "[[account]] bob")
    with site.serving(BASE + BOLT + DAYS + bob) as exchange:
        assert len(client(exchange, "bob").call("GET", "/api/v3/openOrders")) == 1
        admin(exchange, "DELETE", "orders?symbol=BOLT")
    assert "- instrument BOLT is delisted" in site.plan(BASE)
    with site.serving(BASE) as exchange:
        assert admin(exchange, "GET", "instruments/BOLT")["status"] == "BREAK"


def test_a_deletion_that_would_destroy_a_loan_is_refused(site):
    seller = account("bob", "bob", more='short_sales = true\nbalances = { USD = "100000" }')
    with site.serving(BASE + BOLT + seller) as exchange:
        order(exchange, "bob", "SELL", "BOLT")
        order(exchange, "alice", "BUY", "BOLT")
    site.assert_refused(BASE + BOLT, "[[account]] bob", "owes BOLT")
    site.assert_refused(BASE + BOLT + seller.replace("short_sales = true", ""), "`short_sales` of bob")
    site.assert_refused(BASE + seller, "[[instrument]] BOLT", "a loan to bob")


def test_a_deletion_that_would_close_a_position_is_refused(site):
    with site.serving(BASE + CONTRACT + account("bob", more='balances = { "USD.F" = "1000" }')) as exchange:
        admin(exchange, "PUT", "accounts/bob/positions/BTCUSD.P", {"quantity": "1"})
    site.assert_refused(BASE + CONTRACT, "[[account]] bob", "open positions (1)")
    site.assert_refused(BASE + '[[account]]\nname = "bob"\n', "[[contract]] BTCUSD.P", "open positions (1)")


def test_the_demo_keeps_its_own_and_takes_back_what_the_file_had_overridden(site):
    overrides = '[fees]\nmaker = 0\ntaker = 0\n[[instrument]]\nsymbol = "LTCUSDT"\nbase = "LTC"\nquote = "USDT"\n'
    with site.serving(BASE + BOLT + overrides, "--demo", "--no-bots", "--symbols=SOLUSDT"):
        pass
    plan = site.plan(BASE)
    assert "~ fees of the venue  maker 0 taker 0 → maker 0.001 taker 0.001" in plan
    assert [line for line in plan.splitlines() if "delisted" in line] == ["- instrument BOLT is delisted"]
    for options in [["--demo", "--no-bots"], []]:
        # A start without --demo would leave it, with the address and the token of the last demo.
        (site.data / "demo.env").unlink()
        with site.serving(BASE, *options) as exchange:
            statuses = {listed["symbol"]: listed["status"] for listed in admin(exchange, "GET", "instruments")}
            assert [statuses[symbol] for symbol in ["LTCUSDT", "SOLUSDT", "BOLT"]] == ["TRADING", "TRADING", "BREAK"]
            assert "TRADE" in admin(exchange, "GET", "accounts/demo-a")["permissions"]


def test_a_cluster_ends_a_key_only_when_no_node_has_it(binary, tmp_path):
    def restart(node, text):
        file.write_text(text)
        node.restart()

    settings = "cluster.election_timeout_ms = 2000\n"
    with three_nodes(binary, tmp_path, settings + BASE + account("bob", "bob")) as nodes:
        file = tmp_path / "outcry.toml"
        full = file.read_text()
        reduced = full.replace(account("bob", "bob"), "")
        for node in nodes:
            assert works(leader_of(nodes), "bob")
            restart(node, reduced)
        until(lambda: not works(leader_of(nodes), "bob"), "the key to end")
        restart(leader_of(nodes), full)
        assert not works(leader_of(nodes), "bob")


def test_a_promoted_standby_does_not_end_what_its_file_has_never_had(binary, tmp_path):
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    first, second = Site(binary, tmp_path / "a"), Site(binary, tmp_path / "b")
    full = BASE + account("bob", "bob")
    with reserved_port() as port, first.serving(full, f"--set=standby.listen={port}") as primary:
        copy_key(first.data, second.data)
        with second.serving(BASE, f"--set=standby.of=127.0.0.1:{port}") as standby:
            ready = Rest(standby.env["BASE_HTTP"])
            until(lambda: b"[[account]] bob" in ready.request("GET", "/readyz").body, "the difference")
            primary.kill()
            run(binary, "standby", "promote", "--force", "--data", second.data, "--config", second.file)
            until(lambda: works(standby, "bob"), "the promotion")
        primary.start()
    second.assert_refused(BASE, "[[account]] bob", "remove = true")
    with second.serving(full) as exchange:
        assert works(exchange, "bob")
