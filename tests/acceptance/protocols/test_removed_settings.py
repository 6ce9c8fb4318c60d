"""What is deleted from the file but stays in force is named, until the operator follows the advice."""

import pytest
from support.commands import run
from support.exchange import serve
from support.rest import Admin

BASE = """
[admin]
generate_token = true
[[account]]
name = "alice"
{account}
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "20"
{instrument}
{tables}
"""
HOURS = '[{ days = "mon", time = "09:00", status = "TRADING" }, { days = "mon", time = "17:00", status = "CLOSED" }]'
DAYS = f"calendar = {{ trading_days = true, entries = {HOURS} }}\n"
RATES = 'maker = "0.1%"\ntaker = "0.1%"'
LIMIT = '[[rate_limit]]\nkind = "ORDERS"\ninterval = "DAY"\nlimit = '
# Its place in the file, the setting, what remains of it, its name, and the setting that ends it.
CASES = [
    ("tables", f"[fees]\n{RATES}", "", "[fees]", "[fees]\nmaker = 0\ntaker = 0"),
    ("tables", f"[fees.account.alice]\n{RATES}", "", "[fees.account.alice]", None),
    ("tables", f"[fees.instrument.ACME]\n{RATES}", "", "[fees.instrument.ACME]", None),
    ("tables", '[fees]\nasset = "quote"', "", "`asset` in [fees]", '[fees]\nasset = "received"'),
    ("tables", "[[risk]]\nopen_orders_max = 5", "", "[[risk]] of all accounts", "[[risk]]"),
    ("tables", LIMIT + "0", "", "ORDERS per 1 DAY with limit = 0", LIMIT + "200000"),
    ("tables", "[venue]\nopen_orders_max = 5", "", "[venue] open_orders_max", "[venue]\nopen_orders_max = 0"),
    ("tables", "[server]\nidempotency_window_s = 5", "", "idempotency_window_s", "[server]\nidempotency_window_s = 0"),
    ("tables", '[[account]]\nname = "bob"', "", "[[account]] bob", '[[account]]\nname = "bob"\npermissions = []'),
    ("tables", '[[instrument]]\nsymbols = ["BOLT"]\nquote = "USD"', "", "[[instrument]] BOLT", None),
    (
        "tables",
        '[[contract]]\nsymbol = "BTC.P"\nbase = "BTC"\nquote = "USD"\nreference_price = 5',
        "",
        "[[contract]] BTC.P",
        None,
    ),
    (
        "account",
        'key = [{ key = "a-key-that-is-long", kind = "hmac", secret = "secret" }]',
        "",
        "a-key-that-i… of alice",
        'key = [{ key = "a-key-that-is-long", remove = true }]',
    ),
    ("account", "bnb_burn = true", "", "`bnb_burn` of alice", "bnb_burn = false"),
    ("instrument", DAYS, "", "`calendar` of ACME", "calendar = []"),
    ("instrument", 'trading = { bid_limit_up = "2" }', "", "`trading` of ACME", "trading = {}"),
    ("instrument", 'status = "HALT"', "", "`status` of ACME", 'status = "TRADING"'),
    ("instrument", "generated = true", "", "`generated` of ACME", "generated = false"),
    (
        "instrument",
        DAYS + "generated = { intraday = true }",
        DAYS + "generated = true",
        "`generated.intraday` of ACME",
        DAYS + "generated = { intraday = false }",
    ),
    (
        "instrument",
        'generated = true\n[[mirror]]\nqueue = "front"',
        "generated = true",
        "[[mirror]] of ACME",
        "generated = true\n[[mirror]]",
    ),
]


def text_with(**parts):
    return BASE.format(**({"account": "", "instrument": "", "tables": ""} | parts))


@pytest.mark.parametrize("case", CASES, ids=lambda case: case[3])
def test_the_plan_and_the_start_name_a_deleted_setting(binary, tmp_path, capfd, case):
    def named_with(text):
        """The lines of the plan and of the start."""
        file.write_text(text_with(**{place: text}))
        plan = run(binary, "config", "plan", "--config", file, "--data", tmp_path / "data")
        capfd.readouterr()
        with serve(binary, tmp_path / "data", "--config", file):
            pass
        warnings = [line for line in capfd.readouterr().err.splitlines() if "still in force" in line]
        return plan.partition("still in force:\n")[2].splitlines(), warnings

    place, setting, rest, name, remedy = case
    file = tmp_path / "exchange.toml"
    assert named_with(setting) == ([], [])
    [planned], [warning] = named_with(rest)
    assert name in planned
    assert warning.endswith(planned.strip())
    assert named_with(remedy or setting) == ([], [])
    if remedy:
        assert named_with(rest) == ([], [])


@pytest.mark.parametrize("options", [[], ["--demo", "--no-bots"], ["--demo", "--stocks", "--symbols=BOLT"]])
def test_what_the_admin_api_or_the_demo_has_added_is_not_named(binary, tmp_path, capfd, options):
    file = tmp_path / "exchange.toml"
    file.write_text(text_with())
    with serve(binary, tmp_path / "data", "--config", file, *options) as exchange:
        admin = Admin.of_demo(exchange.env)
        admin.call("POST", "accounts", {"name": "carol"})
        admin.call("PUT", "risk", {"account": "carol", "openOrdersMax": 1})
        admin.call("PUT", "instruments/ACME/rules", {"bidLimitMultUp": "1.1"})
        exchange.restart()
    assert "still in force" not in capfd.readouterr().err
    assert "still in force" not in run(binary, "config", "plan", "--config", file, "--data", tmp_path / "data")


def test_a_deleted_instrument_in_a_break_is_named_until_it_is_delisted(binary, tmp_path, capfd):
    def is_named_after(*request):
        """In the plan, and at the start."""
        with serve(binary, tmp_path / "data", "--config", file) as exchange:
            admin = Admin.of_demo(exchange.env)
            admin.call(*request)
            admin.call("POST", "snapshot")
        plan = run(binary, "config", "plan", "--config", file, "--data", tmp_path / "data")
        capfd.readouterr()
        with serve(binary, tmp_path / "data", "--config", file):
            pass
        return ["[[instrument]] BOLT" in text for text in (plan, capfd.readouterr().err)]

    file = tmp_path / "exchange.toml"
    file.write_text(text_with(tables='[[instrument]]\nsymbols = ["BOLT"]\nquote = "USD"'))
    with serve(binary, tmp_path / "data", "--config", file):
        file.write_text(text_with())
    assert is_named_after("PUT", "instruments/BOLT/status", {"status": "BREAK"}) == [True, True]
    assert is_named_after("POST", "instruments/BOLT/delist", {}) == [False, False]
    assert is_named_after("PUT", "instruments/BOLT/status", {"status": "TRADING"}) == [True, True]
