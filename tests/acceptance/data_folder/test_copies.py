"""A backup has the history database. What users pass on has no API key."""

import sqlite3
import zipfile
from contextlib import closing
from pathlib import Path

import pytest
from support.commands import run
from support.exchange import Exchange, demo, serve
from support.rest import Admin, Rest
from support.wait import until

REPORTING = ["--no-bots", "--set=report.enabled=true"]


def place(exchange: Exchange, name: str) -> None:
    order = {"symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": 1, "price": 90}
    Rest.of_demo(exchange.env, "A").call("POST", "/api/v3/order", newClientOrderId=name, **order)


def reported(data: Path) -> list[str]:
    with closing(sqlite3.connect(f"file:{data}/report.db?mode=ro", uri=True)) as database:
        if not database.execute("SELECT 1 FROM sqlite_schema WHERE name = 'orders'").fetchall():
            return []
        return [name for (name,) in database.execute("SELECT client_order_id FROM orders ORDER BY order_id")]


def report(exchange: Exchange, name: str) -> None:
    place(exchange, name)
    until(lambda: (exchange.data / "report.db").exists() and name in reported(exchange.data), "the order's row")


def test_a_restored_exchange_goes_on_with_the_history_database_of_its_backup(binary, tmp_path):
    with demo(binary, tmp_path / "data", *REPORTING) as exchange:
        report(exchange, "before")
        run(binary, "backup", "data", "backup", cwd=tmp_path)
        report(exchange, "lost")
    files = set((tmp_path / "backup").rglob("*"))
    assert "report.db belongs to this log" in run(binary, "verify", "backup", cwd=tmp_path)
    run(binary, "restore", "backup", "restored", cwd=tmp_path)
    assert set((tmp_path / "backup").rglob("*")) == files
    assert (tmp_path / "restored/report.db").stat().st_mode & 0o077 == 0
    assert reported(tmp_path / "restored") == ["before"]
    with demo(binary, tmp_path / "restored", *REPORTING) as exchange:
        report(exchange, "after")
        assert reported(exchange.data) == ["before", "after"]


def test_a_database_that_is_ahead_of_the_log_or_damaged_is_not_restored(binary, tmp_path):
    with demo(binary, tmp_path / "data", *REPORTING) as exchange:
        run(binary, "backup", "data", "early", cwd=tmp_path)
        report(exchange, "later")
    (tmp_path / "data/report.db").replace(tmp_path / "early/report.db")
    assert "is not restored" in run(binary, "backup", "early", "ahead", cwd=tmp_path)
    assert (tmp_path / "ahead/report.db.unmatched").exists()
    (tmp_path / "early/report.db").write_text("no database")
    assert "not copied" in run(binary, "backup", "early", "damaged", cwd=tmp_path)
    for name in ["ahead", "damaged"]:
        assert not (tmp_path / name / "report.db").exists()
        run(binary, "verify", name, cwd=tmp_path)


@pytest.mark.parametrize("from_snapshot", [False, True])
def test_a_bundle_and_a_story_have_no_key_and_still_work(binary, tmp_path, from_snapshot):
    with demo(binary, tmp_path / "data", "--no-bots") as exchange:
        admin = Admin.of_demo(exchange.env)
        keys = [exchange.env["KEY_A"], exchange.env["KEY_B"], "deleted-key", "added-later"]
        admin.call("POST", "accounts/demo-a/keys", {"key": "deleted-key"})
        place(exchange, "first")
        admin.call("POST", "snapshot")
        snapshot = until(lambda: max((tmp_path / "data/views").glob("snapshot-*"), default=None), "a snapshot")
        admin.call("DELETE", "keys/deleted-key")
        admin.call("POST", "accounts/demo-a/keys", {"key": "added-later"})
        place(exchange, "second")
    first = int(snapshot.name.removeprefix("snapshot-")) + 1 if from_snapshot else 1
    run(binary, "bundle", "data", f"--from={first}", "moment.zip", cwd=tmp_path)
    with zipfile.ZipFile(tmp_path / "moment.zip") as bundle:
        assert any(name.startswith("snapshots/") for name in bundle.namelist()) == from_snapshot
        packed = b"".join(bundle.read(name) for name in bundle.namelist())
    story = run(binary, "replay", "data", "--story", cwd=tmp_path)
    assert [key for key in keys if key.encode() in packed or key in story] == []

    run(binary, "replay", "moment.zip", cwd=tmp_path)
    run(binary, "verify", "moment.zip", cwd=tmp_path)
    run(binary, "fork", "moment.zip", "--out", "fork", cwd=tmp_path)
    with serve(binary, tmp_path / "fork", "--set=admin.token=token-of-the-fork") as fork:
        url = fork.ready["http"]
        key = Admin(url, "token-of-the-fork").call("POST", "accounts/demo-a/keys", {})
        orders = Rest(url, key["key"], key["secret"]).call("GET", "/api/v3/openOrders")
        assert [order["clientOrderId"] for order in orders] == ["first", "second"]
