"""The table of mistakes, for the command line, HTTP and WebSocket. user.py explains the steps.

A row has the mistake, a pattern for its advice, and the steps that follow the advice. In those, `\\1` is the text that
the pattern has found, and AGAIN is the first step.
A row with only a mistake runs the command that the message proposes.
"""

from typing import NamedTuple

COMMAND = r"`(outcry [^`]+)`"
SIMILAR = r"did you mean ([^?]+)\?"
CHOICE = r"one of ([\w.-]*\w)"
EXAMPLE = r"(?:as in|such as) ([^\s,]+)"
SYMBOL = r"write the symbol as (\w+)"
OTHER_PATH = r"connect to (/[\w/-]+)"
BOT_COMMAND = r"write `(-- [^`]+)`"

DEMO = "outcry serve --demo"
BACKTEST = "outcry backtest BTCUSDT_1h.csv --from 2024-03-20 --skip-idle"
SLEEPER = "sh -c 'python3 bot.py $0; exec sleep 999999'"
SHORT_RUN = f"--to 2025-01-01T01:00 --skip-idle -- {SLEEPER}"
LIMIT = "symbol=LTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=90"
# A later parameter replaces an earlier one.
ORDER = f"SIGNED POST /api/v3/order?{LIMIT}"
FUTURES_ORDER = f"SIGNED POST /fapi/v1/order?{LIMIT}"
STOCK_ORDER = "SIGNED POST /api/v3/order?symbol=STK001&side=BUY&type=MARKET&quantity=1"
SUBSCRIBE = "curl -sN $BASE_HTTP/stream/sse?streams="
ADMIN = 'curl -sf -H "Authorization: Bearer $ADMIN_TOKEN" $BASE_HTTP/admin/v1'
HALT = '{"status":"HALT"}'
NOW = "t=$(date +%s)000; "


class Mistake(NamedTuple):
    before: list[str]
    step: str
    advice: str
    then: list[str]


def after(before, *rows):
    rows = [(row, COMMAND, r"\1") if isinstance(row, str) else row for row in rows]
    return [Mistake(before, step, advice, then) for step, advice, *then in rows]


def signed_by_hand(sent, signed, key="$KEY_A", secret="$SECRET_A"):
    signature = f'$(printf %s "{signed}" | openssl dgst -sha256 -hmac {secret} -r | cut -c-64)'
    request = f'curl -sf -H "X-MBX-APIKEY: {key}" "$BASE_HTTP/api/v3/account?{sent}&signature={signature}"'
    return f"{request} || ! outcry requests --once"


QUERY = "timestamp=$t&recvWindow=60000"

# fmt: off
MISTAKES = [
    # Starts
    *after([],
        "outcry demo",
        "outcry start",
        "outcry start --demo --listen 9000",
        "outcry --demo",
        "outcry serve --demo -p 9000",
        "outcry sevre --demo",
        "outcry serve demo",
        "outcry serve --dmeo",
        "outcry serve --no-bots",
        "outcry serve --demo --cores 0",
        "outcry version",
        "outcry frobnicate",
        "outcry docs ccxt",
        "outcry completions",
        "outcry failover --runs 1 --nodes 1",
        "outcry drill failover --runs 1 --nodes 1 --load 1k",
        f"{DEMO} --symbols ARBUSDT OPUSDT",
        ("outcry cluster start", COMMAND, r"\1", "STOP"),
        ("outcry move BTCUSDT -5%", COMMAND, r"\1", "AGAIN"),
        ("outcry top", COMMAND, r"\1", "AGAIN"),
        ("outcry serve --symbols ARBUSDT", r"add (--\w+)", r"AGAIN \1"),
        (f"{DEMO} --symbols BTC", EXAMPLE, rf"{DEMO} --symbols \1"),
        (f"{DEMO} --funds 1000", EXAMPLE, rf"{DEMO} --funds \1"),
        (f"{DEMO} --fee 0.1", EXAMPLE, rf"{DEMO} --fee \1"),
        (f"{DEMO} --latency 30", EXAMPLE, rf"{DEMO} --latency \1"),
        (f"{DEMO} --scenario timeout", r"did you mean (\S+)", rf"{DEMO} --scenario \1"),
        (f"{DEMO} --set durability=sync", r"did you mean `(.*)`", rf"{DEMO} --set \1=sync"),
        (f"{DEMO} --set log.durability=fsync", r"allowed: .* (\w+)$", rf"{DEMO} --set log.durability=\1"),
        (f"{DEMO} --feed binance", r"write (--feed \S+)", rf"{DEMO} \1", "GET /feed/v1/status?symbol=BTCUSDT"),
        (f"{DEMO} --feed BTC/USDT", r"write (--feed \S+)", rf"{DEMO} \1", "GET /feed/v1/status?symbol=BTCUSDT"),
        (f"{DEMO} --feed bitget:eth", r"write (--feed \S+)", rf"{DEMO} \1", "GET /feed/v1/status?symbol=ETHUSDT"),
        (f"{DEMO} --feed BTCUSDT.P", EXAMPLE, rf"{DEMO} --feed \1"),
        (f"{DEMO} --feed kraken:BTCUSDT", CHOICE, rf"{DEMO} --feed \1:BTCUSDT"),
        (f"{DEMO} --mirror binance:BTCUSDT", r"start with (--mirror \S+)", rf"{DEMO} \1"),
    ),
    *after(["outcry serve --stocks", "STOP"],
        "outcry serve stocks.toml",
        "outcry serve -c stocks.toml",
    ),
    *after(["outcry serve --stocks", "outcry phase closed"],
        ("outcry load --data stocks-data --rate 10 --seconds 1", COMMAND, r"\1", "AGAIN"),
    ),
    *after([f"{DEMO} --feed BTCUSDT"],
        ("LOG without a network", r"start with (--feed \S+)", "STOP", rf"{DEMO} \1", "LISTEN /ws/btcusdt@obi"),
    ),
    *after([DEMO, "STOP"],
        ("outcry requests --once", COMMAND, r"\1", "AGAIN"),
        ("outcry report day", COMMAND, r"\1", "AGAIN"),
    ),
    *after([DEMO, "STOP", f"{DEMO} --data feed-data"],
        ("outcry deposit USDT=1 --data outcry-data", r"use (--data \S+)", r"outcry deposit USDT=1 \1"),
        ("outcry exec --data outcry-data -- true", r"use (--data \S+)", r"outcry exec \1 -- python3 bot.py"),
    ),
    # Bots and recordings
    *after([],
        "outcry exec python3 bot.py",
        "outcry exec bot.py",
        "outcry run -- python3 bot.py",
        "outcry exec --isolate -- python3 bot.py",
        "outcry test --list",
        "outcry market inspect BTCUSDT_1h.csv",
        f"{BACKTEST} {SLEEPER} BTCUSDT",
        ("outcry exec -- bot.py", BOT_COMMAND, r"outcry exec \1"),
        ("outcry exec -- ./bot.py SOLUSDT", BOT_COMMAND, r"outcry exec \1"),
        ("outcry exec -- 'python3 bot.py'", BOT_COMMAND, r"outcry exec \1"),
        ("outcry exec -- FAST=5 python3 bot.py", r"with `(\w+)`", r"outcry exec -- \1 FAST=5 python3 bot.py"),
        ("cp /bin/true mine; outcry exec -- mine", BOT_COMMAND, r"outcry exec \1"),
        ("cat /bin/true >mine; outcry exec -- ./mine", r"run `(.*)`", r"\1", "AGAIN"),
        ("outcry certify -- retry_bot.py", BOT_COMMAND, r"outcry certify --only timeout-lost \1"),
        ("outcry certify --scenario timeout-lost -- true", r"write (.*)", r"outcry certify \1 -- python3 retry_bot.py"),
        ("outcry exec -- python3 bot.py ARBUSDT SOLUSDT", r"add (--symbols \S+)",
            r"outcry exec \1 -- python3 bot.py ARBUSDT SOLUSDT"),
        ("outcry exec --symbols OPUSDT -- python3 bot.py ARBUSDT OPUSDT", r"add (--symbols \S+)",
            r"outcry exec \1 -- python3 bot.py ARBUSDT OPUSDT"),
        ("outcry backtest SOLUSDT -- true", r"takes `(.*)`", rf"outcry backtest \1 {SHORT_RUN} SOLUSDT"),
        ("cp BTCUSDT_1h.csv a.csv; outcry market info a.csv", r"`(--symbols [^`]+)`", r"AGAIN \1"),
        ("outcry market info missing.csv", COMMAND, r"\1"),
    ),
    # Commands for a running exchange
    *after([DEMO],
        "outcry status",
        "outcry logs --once",
        "outcry balance",
        "outcry fault clear",
        "outcry fault timeout",
        "outcry move BTCUSDT",
        "outcry move -5% SOLUSDT",
        "outcry deposit USDT 1000",
        "outcry deposit 1000 USDT",
        "outcry requests --once --follow",
        "outcry backup",
        ("outcry stop", "Ctrl-C", "STOP"),
        (DEMO, r"add (--listen 0 --data [\w-]+)", r"AGAIN \1"),
        (f"{DEMO} --data other", r"add (--listen \d+)", r"AGAIN \1"),
        ("outcry move BTC -5%", SIMILAR, r"outcry move \1 -5%"),
        ("outcry move SOLUSTD -5%", CHOICE, r"outcry move \1 -5%"),
        ("outcry move arb/usdt -5%", r"with (--symbols \S+)", r"RESTART \1", "AGAIN"),
        ("outcry move SOLUSDT -5", r"change such as (\S+)", r"outcry move SOLUSDT \1"),
        ("outcry move LTCUSDT +1%", r"add (--[\w-]+)", r"AGAIN \1"),
        ("outcry deposit LDBNB=5", r"(--new-asset)", r"AGAIN \1"),
        ("outcry deposit USDT=5 --account demo_b", CHOICE, r"outcry deposit USDT=5 --account \1"),
        ("outcry fault add slow on=order do=delay before=5ms", EXAMPLE,
            r"outcry fault add slow on=\1 do=delay before=5ms"),
        ("outcry fault add slow on=trade do=delay", r"needs `(\w+)`.* such as (\S+)", r"AGAIN \1=\2"),
        ("outcry requests --once --data missing", r"use (--data \S+)$", r"outcry requests --once \1"),
        ("outcry top --url 127.0.0.1:8080", r"write (.*)", r"outcry top \1"),
        ("outcry load --symbol BTC", CHOICE, r"outcry load --rate 20 --seconds 1 --symbol \1"),
        ("outcry state --account a", CHOICE, r"outcry state --account \1"),
        ("outcry state --symbol btcusdt", CHOICE, r"outcry state --symbol \1"),
    ),
    # Advice comes from the running exchange
    *after([],
        ("outcry start stocks", COMMAND, r"\1", "GET /api/v3/depth?symbol=STK001"),
        ("outcry stocks", COMMAND, r"\1", "GET /api/v3/depth?symbol=STK001"),
    ),
    *(row for start in [DEMO, f"{DEMO} --stocks"] for row in after([start],
        ("outcry halt", COMMAND, r"\1 | grep HALT"),
        "outcry move AAPL 5%",
        "outcry move",
        "outcry deposit EURO=100",
        "outcry deposit",
        "outcry cluster status",
        ("outcry cluster status", r"`(outcry cluster [^`]+)`", r"\1"),
        ("outcry feed watch", r"`([^`]+)`", r"\1"),
        ("python3 place_order.py alice buy 1 $SYMBOL $REF_PRICE", r"`([^`]+)`", r"\1"),
    )),
    *after([f"{DEMO} --stocks"],
        ("outcry deposit USDT=100", r"`(outcry deposit USD=100)`", r"\1"),
        (f"{STOCK_ORDER}&timeInForce=MOC", CHOICE, r"AGAIN&timeInForce=\1"),
        (f"{STOCK_ORDER}&type=MOC", r"type (MARKET) .* with (CLS)", rf"{STOCK_ORDER}&type=\1&timeInForce=\2"),
        ("GET /api/v3/depth?symbol=stk001", SYMBOL, r"GET /api/v3/depth?symbol=\1"),
        ("GET /api/v3/depth?symbol=AAPL", EXAMPLE, r"GET /api/v3/depth?symbol=\1"),
        ("GET /feed/v1/history?symbol=AAPL", EXAMPLE, r"GET /feed/v1/history?symbol=\1"),
        ("LISTEN /ws/STK001@obi", r"write (\S+)", r"LISTEN /ws/\1"),
        ("LISTEN /ws/aapl@obi", r"such as (\w+)", r"GET /feed/v1/obi?symbol=\1"),
        (f"! grep -m1 silent <({SUBSCRIBE}STK001@obi 2>&1)", r"write (\S+)", rf"grep -m1 data: <({SUBSCRIBE}\1 2>&1)"),
    ),
    *after(["outcry serve --stocks"],
        "outcry deposit USDT=100",
        "outcry balance",
        ("outcry halt", COMMAND, r"\1 | grep HALT"),
    ),
    # HTTP
    *after([DEMO],
        ("GET /api/v1/ping", r"use (/api/v\d)", r"GET \1/ping"),
        ("GET /api/v3/exchangeinfo", SIMILAR, r"\1"),
        ("GET /exchangeInfo", SIMILAR, r"\1"),
        ("GET /health", SIMILAR, r"\1"),
        ("GET /api/v3/obi?symbol=BTCUSDT", SIMILAR, r"\1?symbol=BTCUSDT"),
        ("POST /api/v3/time", SIMILAR, r"\1"),
        ("GET /api/v3/depth", r"send the parameter (\w+)", r"AGAIN?\1=BTCUSDT"),
        ("GET /api/v3/depth?symbol=BTC", SYMBOL, r"GET /api/v3/depth?symbol=\1"),
        ("GET /api/v3/depth?symbol=btc/usdt", SYMBOL, r"GET /api/v3/depth?symbol=\1"),
        ("GET /fapi/v1/depth?symbol=BTC-PERP", EXAMPLE, r"GET /fapi/v1/depth?symbol=\1"),
        ("GET /fapi/v1/depth?symbol=BTCUSDT.P", SYMBOL, r"GET /fapi/v1/depth?symbol=\1"),
        ("GET /fapi/v1/depth?symbol=ARBUSDT", r"add (--symbols \S+)", r"RESTART \1", "AGAIN"),
        ("GET /api/v3/depth?symbol=BTCUSDT&size=5", r"takes symbol, (\w+)", r"GET /api/v3/depth?symbol=BTCUSDT&\1=5"),
        ("GET /api/v3/klines?symbol=BTCUSDT&interval=1min", CHOICE, r"GET /api/v3/klines?symbol=BTCUSDT&interval=\1"),
        ("GET /feed/v1/obi?symbol=BTC/USDT", SYMBOL, r"GET /feed/v1/obi?symbol=\1"),
        ("GET /feed/v1/obi?symbol=ARBUSDT", r"with (--feed \S+)", r"RESTART \1", "AGAIN"),
        ("GET /feed/v1/obi?symbol=BTCUSDT&venue=generated-a", r"with (--feed \S+)", r"RESTART \1", "AGAIN"),
        ("SIGNED GET /fapi/v1/account", r"use (/\S+)", r"SIGNED GET \1"),
        (f"{ORDER}&side=LONG", CHOICE, r"AGAIN&side=\1"),
        (f"{ORDER}&type=LIMITED", CHOICE, r"AGAIN&type=\1"),
        (f"{ORDER}&timeInForce=DAY", CHOICE, r"AGAIN&timeInForce=\1"),
        (f"{ORDER}&stopPrice=80", "leave out the parameter stopPrice", ORDER),
        (f"{ORDER}&quoteNotionalLimit=80", "leave out the parameter quoteNotionalLimit", ORDER),
        (f"{ORDER}&icebergQty=1000", "lower icebergQty", ORDER),
        (f"{ORDER}&quantity=1e0", "plain decimals", ORDER),
        (f"{ORDER}&price=90.00001", "round the price", ORDER),
        (f"{ORDER}&quantity=0.01", "notional filter.*change the quantity", ORDER),
        (f"{ORDER}&symbol=BTCUSDT", r"near that of (GET \S+)", r"\1?symbol=BTCUSDT", "AGAIN&price=59000"),
        (f"{ORDER}&timestamp=1700000000", r"time of (GET \S+) in milliseconds", r"\1", ORDER),
        (f"{FUTURES_ORDER}&positionSide=LONG", r"(POST /\S+)", r"SIGNED \1?dualSidePosition=true", "AGAIN"),
        (NOW + signed_by_hand(QUERY, "recvWindow=60000&timestamp=$t"), r"this text: (\S+)",
            signed_by_hand(r"\1", r"\1")),
        (NOW + signed_by_hand(QUERY, QUERY, secret="$SECRET_B"), r"(\$SECRET_\w) for \$KEY_A",
            NOW + signed_by_hand(QUERY, QUERY, secret=r"\1")),
        (NOW + signed_by_hand(QUERY, QUERY, key="mine"), r"give it (\S+)",
            NOW + signed_by_hand(QUERY, QUERY, key=r"\1")),
    ),
    *after([f"{DEMO} --funds USDT=1,USDT.F=1"],
        (ORDER, COMMAND, r"\1", "AGAIN"),
        (FUTURES_ORDER, COMMAND, r"\1", "AGAIN"),
    ),
    *after([f"{DEMO} --feed generated"],
        ("GET /feed/v1/status?symbol=ETHUSDT", r"with (--feed \S+)", r"RESTART \1", "AGAIN"),
        ("GET /feed/v1/mirror?symbol=SOLUSDT", r"start with (--mirror \S+)", r"RESTART \1", "AGAIN"),
    ),
    *after([f"{DEMO} --mirror generated-a:BTCUSDT", ORDER],
        ("! outcry requests --once", r"add (--mirror \S+) and name a new folder", "STOP", "rm -r outcry-data",
            rf"{DEMO} --mirror generated-a:BTCUSDT \1", "GET /feed/v1/mirror?symbol=LTCUSDT"),
    ),
    *after([DEMO, f"{ADMIN}/instruments/LTCUSDT/status -X PUT -d '{HALT}'"],
        (ORDER, r"trading is halted; check its status in (\w+)",
         r"curl -s $BASE_HTTP/api/v3/\1?symbol=LTCUSDT | grep HALT"),
    ),
    # WebSocket
    *after([DEMO],
        (f"WS /ws order.place SIGNED {LIMIT}", OTHER_PATH, rf"WS \1 order.place SIGNED {LIMIT}"),
        (f"WS /market/ws order.place SIGNED {LIMIT}", OTHER_PATH, rf"WS \1 order.place SIGNED {LIMIT}"),
        ('WS /ws-api/v3 SUBSCRIBE ["btcusdt@trade"]', OTHER_PATH, r'WS \1 SUBSCRIBE ["btcusdt@trade"]'),
        ('WS /ws-fapi/v1 SUBSCRIBE ["btcusdt@markPrice"]', OTHER_PATH, r"LISTEN \1/btcusdt@markPrice"),
        ('WS /ws subscribe "btcusdt@trade"', r'like .*"method":"(\w+)","params":(.*)}', r"WS /ws \1 \2"),
        ("WS /ws-api/v3 userDataStream.subscribe {}", r"send (\S+) first, or use (\S+)",
            r"WS /ws-api/v3 \1 SIGNED ; userDataStream.subscribe {}", r"WS /ws-api/v3 \2 SIGNED"),
        ("WS /ws-api/v3 userDataStream.start {}", r"uses (\S+)\. ", r"WS /ws-api/v3 \1 SIGNED"),
        (f"WS /ws-api/v3 order.new SIGNED {LIMIT}", SIMILAR, rf"WS /ws-api/v3 \1 SIGNED {LIMIT}"),
        ("WS /ws-api/v3 account_status SIGNED", SIMILAR, r"WS /ws-api/v3 \1 SIGNED"),
        ("LISTEN /ws/BTCUSDT@trade", "lower case", "LISTEN /ws/btcusdt@trade"),
        ("LISTEN /ws/btcusdt@trades", SIMILAR, r"LISTEN /ws/\1"),
        ("LISTEN /ws/btc@trade", SYMBOL, r"LISTEN /ws/\1@trade"),
        ("LISTEN /ws/arbusdt@bookTicker", r"add (--symbols \S+)", r"RESTART \1", "AGAIN"),
        ("LISTEN /public/ws/btcusdt@markPrice", OTHER_PATH, r"LISTEN \1/btcusdt@markPrice"),
    ),
]
# fmt: on
