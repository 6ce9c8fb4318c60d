"""Tests of the isolation of `start_bot`. They need Linux."""

import os
import shutil
import socket
import sys
import tempfile
from pathlib import Path

import pytest

from outcry.testing import Server

TRIES_A_PORT = """
import socket, sys
with socket.socket() as connection:
    print("connected" if connection.connect_ex(("127.0.0.1", int(sys.argv[1]))) == 0 else "refused")
"""
TRIES_A_SOCKET = "import socket, sys; socket.socket(socket.AF_UNIX).connect(sys.argv[1])"
COUNTS = """
import os, sys
for path in sys.argv[1:]:
    with open(os.path.expandvars(path), "a") as file:
        file.write("x")
        print(file.tell())
"""
GOES_ON_WITHOUT_A_HOST = """
import contextlib, socket
with contextlib.suppress(OSError):
    socket.gethostbyname("venue.test")
"""
ASKS_FOR_THE_TIME = """
import os, sys, urllib.request
print(os.environ[sys.argv[1]])
urllib.request.build_opener(urllib.request.ProxyHandler({})).open(os.environ[sys.argv[1]] + "/api/v3/time")
"""
LOGS_ON_TWICE = """
import os, socket, time
host, port = os.environ["FIX_OE"].split(":")
for _ in range(2):
    now = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime())
    body = f"35=A|49={os.environ['FIX_SENDER_A']}|56=OUTCRY|34=1|52={now}|98=0|108=0|141=Y|"
    logon = f"8=FIX.4.2|9={len(body)}|{body}".replace("|", "\\x01").encode()
    with socket.create_connection((host, int(port))) as connection:
        connection.sendall(logon + b"10=%03d\\x01" % (sum(logon) % 256))
        assert b"35=A" in connection.recv(4096)
    print("logged on")
    with open(os.environ["PIPE"]) as pipe:
        pipe.read()
"""


@pytest.fixture
def port():
    """That of a server beside the exchange."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield server.getsockname()[1]


def run(exchange, source, *arguments, **options):
    """Returns what the bot has printed."""
    status = exchange.start_bot([sys.executable, "-c", source, *map(str, arguments)], **options).wait(60)
    output = exchange._bots[-1].output()
    assert status == 0, output
    return output.splitlines()


@pytest.mark.parametrize("options", [{}, {"isolate": True}])
def test_a_bot_reaches_no_other_server_and_its_test_fails(exchange, port, options):
    assert "refused" in run(exchange, TRIES_A_PORT, port, **options)
    with pytest.raises(AssertionError, match=rf"localhost:{port}, .*forward=\[{port}\].*without=\[{port}\]"):
        exchange.close()


def test_a_test_may_go_on_without_a_server(exchange, port):
    assert "refused" in run(exchange, TRIES_A_PORT, port, without=port)
    with pytest.warns(UserWarning, match=rf"could not reach localhost:{port}, .*forward=\[PORT\]"):
        exchange.close()


def test_a_forwarded_port_and_the_way_out_reach_a_local_server(exchange, port):
    for options in [{"forward": [port]}, {"forward": port}, {"isolate": ["--forward", str(port)]}, {"isolate": False}]:
        assert "connected" in run(exchange, TRIES_A_PORT, port, **options), options
    with pytest.raises(ValueError, match=r"forward=\[5432\]"):
        exchange.start_bot(["true"], forward="5432")


def test_a_socket_is_hidden_unless_it_is_shared(exchange):
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        path = f"{folder}/db"
        with socket.create_server(path, family=socket.AF_UNIX) as server:
            server.setblocking(False)
            run(exchange, TRIES_A_SOCKET, path)
            with pytest.raises(BlockingIOError):
                server.accept()
            run(exchange, TRIES_A_SOCKET, path, share=path)
            server.accept()[0].close()
            with pytest.raises(AssertionError, match=rf"share=\['{path}'\]"):
                exchange.close()


def test_a_restarted_bot_finds_its_files_and_only_tmp_path_is_real(exchange, tmp_path, tmp_path_factory):
    folder = tmp_path_factory.mktemp("bot")
    (folder / "count").write_text("x")
    for starts in [1, 2]:
        printed = run(exchange, COUNTS, "count", "$BOT_DIR/count", tmp_path / "count", cwd=folder)
        assert printed == [str(1 + starts), str(starts), str(starts)]
    assert [(folder / "count").read_text(), (tmp_path / "count").read_text()] == ["x", "xx"]


@pytest.mark.parametrize("has_failed", [False, True])
def test_only_a_failed_test_keeps_what_its_bot_wrote(exchange, tmp_path_factory, has_failed):
    run(exchange, COUNTS, "count", cwd=tmp_path_factory.mktemp("bot"))
    kept = Path(exchange._bot_files.bot_dir).parent
    if has_failed:
        assert f"count) is in {kept}" in exchange._bot_files.keep()
    exchange.close()
    assert [file.read_text() for file in kept.rglob("count")] == (["x"] if has_failed else [])
    assert kept.exists() == has_failed
    shutil.rmtree(kept, ignore_errors=True)


def test_the_result_names_a_host_that_the_bot_went_on_without(exchange):
    run(exchange, GOES_ON_WITHOUT_A_HOST)
    assert "could not reach venue.test, " in exchange.report()
    with pytest.warns(UserWarning, match="could not reach venue.test, .*forward="):
        exchange.close()


def test_where_isolation_is_impossible_both_ways_on_are_named(exchange, monkeypatch, tmp_path):
    monkeypatch.setenv("OUTCRY_PLATFORM", "portable")
    with pytest.raises(RuntimeError, match="needs Linux.*--image.*; or pass isolate=False"):
        exchange.start_bot(["touch", tmp_path / "ran"])
    assert not (tmp_path / "ran").exists()
    assert exchange.start_bot(["touch", tmp_path / "ran"], isolate=False).wait(60) == 0


def test_a_program_is_found_as_without_isolation(exchange, tmp_path):
    (tmp_path / "bot").symlink_to(sys.executable)
    (tmp_path / "text").touch()
    assert exchange.start_bot(["./bot", "-V"], cwd=tmp_path).wait(60) == 0
    assert exchange.start_bot(["bot", "-V"], env={"PATH": str(tmp_path)}).wait(60) == 0
    with pytest.raises(FileNotFoundError, match="no-such-bot"):
        exchange.start_bot(["no-such-bot"])
    with pytest.raises(PermissionError, match="text"):
        exchange.start_bot([tmp_path / "text"])


def test_a_bot_keeps_the_urls_that_its_test_gives_it():
    with Server(tls=True) as server, server.exchange() as exchange:
        for url in [exchange.https, server.http]:
            assert url in run(exchange, ASKS_FOR_THE_TIME, "BASE_HTTP", env={"BASE_HTTP": url})


def test_a_bot_uses_fix_before_and_after_a_restart(exchange, tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    exchange.start_bot([sys.executable, "-c", LOGS_ON_TWICE], env={"PIPE": str(pipe)})
    exchange.wait_for(lambda: "logged on" in exchange._bots[-1].output(), timeout=60)
    exchange.restart()
    pipe.write_text("")
    exchange.wait_for(lambda: exchange._bots[-1].output().count("logged on") == 2, timeout=60)


def test_a_bot_moves_the_clock():
    with Server(market="generated") as server, server.exchange() as exchange:
        before = exchange.clock.now()
        run(exchange, "from outcry.testing import connect; connect().clock.run('1m')")
        assert exchange.clock.now() == before + 60_000


def test_a_bot_does_not_lose_the_itch_feed_unnoticed():
    with Server(itch=True) as server, server.exchange() as exchange:
        with pytest.raises(RuntimeError, match="ITCH feed .*isolate=True .*isolate=False"):
            exchange.start_bot(["true"])
        assert exchange.start_bot(["true"], isolate=True).wait(60) == 0
