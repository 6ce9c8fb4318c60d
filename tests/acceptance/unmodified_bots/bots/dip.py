"""One strategy that trades after each minute, with many ways to wait for it. Usage: dip.py FUNCTION"""

import asyncio
import hmac
import json
import multiprocessing
import os
import queue
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from urllib.parse import urlencode
from urllib.request import Request, urlopen

import websockets

IS_ISOLATED = "outcry-exec" in os.environ.get("SSL_CERT_FILE", "")
STREAMS = "wss://stream.binance.com:9443" if IS_ISOLATED else os.environ["BASE_WS"]
API = "wss://ws-api.binance.com" if IS_ISOLATED else os.environ["BASE_WS"]


def call(path, body=None, **headers):
    return json.load(urlopen(Request(os.environ["BASE_HTTP"] + path, body and body.encode(), headers), timeout=10))


def signed(**parameters):
    parameters = dict(sorted({**parameters, "timestamp": time.time_ns() // 10**6}.items()))
    signature = hmac.digest(os.environ["SECRET_A"].encode(), urlencode(parameters).encode(), "sha256")
    return parameters | {"signature": signature.hex()}


def order_after(opened, closed):
    order = {"symbol": "BTCUSDT", "side": "BUY", "quantity": "0.001", "type": "MARKET"}
    resting = {"type": "LIMIT", "timeInForce": "GTC", "price": f"{float(closed) - 15:.2f}"}
    return order if float(closed) < float(opened) else order | resting


def trade():
    _, opened, _, _, closed, *_ = call("/api/v3/klines?symbol=BTCUSDT&interval=1m&limit=2")[0]
    call("/api/v3/order", urlencode(signed(**order_after(opened, closed))), **{"X-MBX-APIKEY": os.environ["KEY_A"]})


def lockstep():
    def run(body):
        return call("/admin/v1/clock", json.dumps(body), Authorization="Bearer " + os.environ["ADMIN_TOKEN"])

    for _ in range(59):
        run({"action": "run", "for": 60_000})
        trade()
    run({"action": "run", "until": "end"})


def sleep():
    while True:
        time.sleep(60)
        trade()


def alarms():
    signal.signal(signal.SIGALRM, lambda *_: trade())
    signal.setitimer(signal.ITIMER_REAL, 60, 60)
    while True:
        signal.pause()


def socket_timeout():
    silent, _other_end = socket.socketpair()
    silent.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 60, 0))
    while True:
        try:
            silent.recv(1)
        except BlockingIOError:
            trade()


def threads():
    """A second timer is due earlier than the first one, and the main thread's timeout must never expire."""
    due = queue.Queue()

    def every(seconds, work):
        while not threading.Event().wait(seconds):
            work()

    threading.Thread(target=every, args=(60, lambda: due.put(sum(range(100_000))))).start()
    threading.Thread(target=every, args=(7, lambda: call("/api/v3/ping"))).start()
    while due.get(timeout=61):
        trade()


def processes():
    while True:
        subprocess.run(["sh", "-c", "sleep 20; sleep 10"], check=True)
        select.select([], [], [], 30)
        worker = multiprocessing.Process(target=trade)
        worker.start()
        worker.join()


def database():
    with socket.create_connection(("localhost", 5432), timeout=10) as server:
        while True:
            time.sleep(60)
            server.send(b"?")
            assert server.recv(1) == b"!"
            trade()


def events():
    for line in urlopen(os.environ["BASE_HTTP"] + "/stream/sse?streams=btcusdt@kline_1m"):
        if b'"x":true' in line:
            trade()


async def stream():
    """Orders go through the WebSocket API. Each message must arrive at the time that it names."""

    async def check_messages():
        async for message in api:
            message = json.loads(message)
            assert message.get("status") == 200 or message["event"]["E"] == time.time_ns() // 10**6, message

    async def send(method, **parameters):
        parameters = signed(apiKey=os.environ["KEY_A"], **parameters)
        await api.send(json.dumps({"id": 1, "method": method, "params": parameters}))

    api = await websockets.connect(API + "/ws-api/v3")
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(check_messages())
        await send("userDataStream.subscribe.signature")
        async for message in await websockets.connect(STREAMS + "/ws/" + "/".join(["btcusdt@kline_1m", *sys.argv[2:]])):
            message = json.loads(message)
            assert message["E"] == time.time_ns() // 10**6, message
            if message.get("k", {}).get("x"):
                await send("order.place", **order_after(message["k"]["o"], message["k"]["c"]))


def polling():
    while True:
        call("/api/v3/ping")


def spinning():
    end = time.time() + 60
    while time.time() < end:
        pass


if __name__ == "__main__" and (coroutine := globals()[sys.argv[1]]()):
    asyncio.run(coroutine)
