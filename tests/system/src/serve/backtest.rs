//! Tests of `outcry backtest`. The bot's process only publishes its environment and waits; the test sends the
//! bot's requests.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::until;

use super::api::{Trader, now_ms, units};
use super::child::{Process, Server};
use super::http::{Http, Reply, rest};

/// 2024-03-01, in milliseconds.
const START: u64 = 1_709_251_200_000;
const MINUTE: u64 = 60_000;
/// Each start writes `env`, and exits with the status in `exit`.
const BOT: &str = "(env; echo PID=$$; echo DATE=$(date +%s)) > $0/new; mv $0/new $0/env; echo the bot prints; \
                   until [ -s $0/exit ]; do sleep 0.02; done; exit $(cat $0/exit)";

/// Ten candles of a minute. Each closes 1 higher than it opens, from 100 to 110.
fn candles() -> String {
    let row = |at: u64| {
        let (time, open, close) = (START + at * MINUTE, 100 + at, 101 + at);
        let (low, closed) = (open - 1, time + MINUTE - 1);
        format!(
            "{time},{open}.00,{close}.51,{low}.49,{close}.00,9000.001,{closed},1,99,4500.001,1,0\n"
        )
    };
    (0..10).map(row).collect()
}

struct Backtest {
    /// Its process is that of `outcry backtest`.
    server: Server,
    folder: TempDir,
}

impl Backtest {
    fn spawn(name: &str, recording: &str, flags: &[&str]) -> Backtest {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let (file, json, html, own) =
            (path(name), path("result.json"), path("result.html"), path(""));
        fs::write(&file, recording).unwrap();
        let arguments = [
            &["backtest", &file, "--json", &json, "--report", &html],
            flags,
            &["--", "sh", "-c", BOT, &own],
        ];
        let process = Process::start(&arguments.concat(), &folder.path().join("log"));
        let [http, ws, token] = [(); 3].map(|()| String::new());
        Backtest {
            server: Server { process, ready: Value::Null, http, ws, token, env: BTreeMap::new() },
            folder,
        }
    }

    fn start(flags: &[&str]) -> Backtest {
        Backtest::spawn("BTCUSDT-1m-2024-03.csv", &candles(), flags).with_next_bot()
    }

    /// Waits for the next start of the bot.
    fn with_next_bot(mut self) -> Backtest {
        let (file, server) = (self.folder.path().join("env"), &mut self.server);
        until("the bot has started", || file.exists() || server.process.ended().is_some());
        let text = fs::read_to_string(&file).unwrap();
        fs::remove_file(file).unwrap();
        server.env = text
            .lines()
            .filter_map(|it| it.split_once('='))
            .map(|it| (it.0.into(), it.1.into()))
            .collect();
        [server.http, server.ws, server.token] =
            ["BASE_HTTP", "BASE_WS", "ADMIN_TOKEN"].map(|it| server.env[it].clone());
        self
    }

    /// The run is void from this request on, so it gets no response.
    fn started_again(self) -> Backtest {
        let admin = rest(&self.server.http).with_token(&self.server.token);
        drop(admin.admin("POST", "clock", &json!({"action": "step"})));
        self.with_next_bot()
    }

    fn time(&self) -> u64 {
        Http::new(&self.server.http).get("/api/v3/time").ok()["serverTime"].as_u64().unwrap()
    }

    fn run(&self, until: impl Into<Value>) {
        self.server.admin("POST", "clock", &json!({"action": "run", "until": until.into()})).ok();
    }

    fn order(&self, side: &str, quantity: &str) -> Reply {
        let order =
            [("symbol", "BTCUSDT"), ("side", side), ("type", "MARKET"), ("quantity", quantity)];
        Trader::new(&self.server, &self.server.demo_key("A")).call("POST", "/api/v3/order", &order)
    }

    fn exit(self, status: u8) -> (i32, Value, String) {
        fs::write(self.folder.path().join("exit"), status.to_string()).unwrap();
        self.finish()
    }

    /// Returns the exit code, the JSON and the output, and checks that nothing is left.
    fn finish(mut self) -> (i32, Value, String) {
        let code = self.server.process.wait().code().unwrap();
        let env = &self.server.env;
        let left = [
            Path::new("/proc").join(&env["PID"]),
            PathBuf::from(&env["BOT_DIR"]).with_file_name(""),
        ];
        assert!(left.iter().all(|it| !it.exists()), "{left:?}");
        let read = |name: &str| fs::read_to_string(self.folder.path().join(name)).unwrap();
        assert_eq!(read("result.html").contains(">Complete</p>"), code == 0);
        (code, serde_json::from_str(&read("result.json")).unwrap(), self.server.process.output())
    }
}

/// Trades before its first clock request, and at the end.
fn trade_in_lockstep(backtest: Backtest) -> Value {
    backtest.server.admin("GET", "clock", &Value::Null).ok();
    assert_eq!(backtest.order("BUY", "10").ok()["transactTime"], START + 30);
    assert_eq!(backtest.order("BUY", "1000").rejection(), (400, -2010));
    backtest.run("end");
    backtest.order("SELL", "9").ok();
    let route = backtest.server.admin("GET", "accounts/demo-a/performance", &Value::Null).ok();
    let (code, json, output) = backtest.exit(0);
    assert_eq!(code, 0, "{output}");
    route.as_object().unwrap().iter().for_each(|(name, it)| assert_eq!(&json[name], it, "{name}"));
    assert!(
        output.contains("Mode: lockstep, because the bot moves the clock")
            && output.contains("the bot prints")
    );
    json
}

#[test]
fn a_bot_that_moves_the_clock_gets_the_same_result_however_it_was_started() {
    let flags = ["--latency", "30ms", "--spread", "0", "--slippage", "0"];
    let json = trade_in_lockstep(Backtest::start(&flags).started_again());
    let expected = json!({
        "status": "complete", "mode": "lockstep", "from": START, "to": START + 10 * MINUTE - 1,
        "startValue": "10000.00000000", "buyAndHoldReturn": "0.10000000", "fills": 2, "trades": 1, "wins": 1,
        "rejectedOrders": 1, "warnings": [],
    });
    expected
        .as_object()
        .unwrap()
        .iter()
        .for_each(|(name, it)| assert_eq!(&json[name], it, "{name}"));

    let data = tempfile::tempdir().unwrap();
    let more = ["--speed", "1", "--data", data.path().to_str().unwrap()];
    let in_real_time = Backtest::start(&[&flags[..], &more].concat());
    in_real_time.order("BUY", "1").ok();
    assert_eq!(trade_in_lockstep(in_real_time.started_again()), json);
    let bytes = fs::read_dir(data.path().join("log"))
        .unwrap()
        .map(|it| it.unwrap().metadata().unwrap().len());
    assert!((1..20 << 20).contains(&bytes.sum::<u64>()));
}

#[test]
fn a_bot_in_lockstep_has_only_its_funds_and_the_recorded_symbol_and_is_not_banned() {
    let backtest = Backtest::start(&["--lockstep", "--funds", "USDT=500", "--funds", "btc=2"]);
    let mut bot = Trader::new(&backtest.server, &backtest.server.demo_key("A"));
    let balances =
        BTreeMap::from([("BTC".into(), (200_000_000, 0)), ("USDT".into(), (50_000_000_000, 0))]);
    // These weigh more than the limit of a minute.
    (0..400).for_each(|_| assert_eq!(bot.balances(), balances));
    let symbols = bot.http.get("/api/v3/exchangeInfo").ok()["symbols"].take();
    assert_eq!(
        (symbols.as_array().unwrap().len(), &*backtest.server.env["SYMBOL"]),
        (1, "BTCUSDT")
    );
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        (&json["holdingsProfit"], &json["tradingProfit"]),
        (&"20.00000000".into(), &"0.00000000".into())
    );
}

#[test]
fn a_partial_run_is_never_shown_as_a_whole_one() {
    for (until, status, expected) in [
        (json!(START + 5 * MINUTE), 0, "bot-exited"),
        (json!(START), 3, "bot-failed"),
        (json!("end"), 3, "bot-failed"),
    ] {
        let backtest = Backtest::start(&["--lockstep"]);
        backtest.run(until);
        let (code, json, output) = backtest.exit(status);
        assert_eq!(
            (code, &json["status"], &json["complete"]),
            (1, &expected.into(), &false.into())
        );
        assert!(output.contains("INCOMPLETE"), "{output}");
    }
    let mut backtest = Backtest::start(&[]);
    backtest.server.process.terminate();
    let (code, json, _) = backtest.finish();
    assert_eq!((code, &json["status"]), (130, &"interrupted".into()));
    let (code, json, _) = Backtest::start(&["--patience", "2"]).finish();
    assert_eq!((code, &json["status"]), (1, &"bot-stalled".into()));
}

#[test]
fn a_recording_that_ends_at_damage_gives_an_incomplete_result() {
    let damaged = candles().replacen(",105.00,106.51", ",105.00", 1);
    let backtest =
        Backtest::spawn("BTCUSDT-1m-2024-03.csv", &damaged, &["--lockstep"]).with_next_bot();
    backtest.run("end");
    let (code, json, _) = backtest.exit(0);
    assert_eq!((code, &json["status"]), (1, &"damaged".into()));
    assert!(json["problems"][0].as_str().unwrap().contains("line 6"), "{json}");
}

#[test]
fn a_book_without_trades_is_valued_at_its_middle() {
    let rows =
        [(0, "true,bid,99"), (0, "true,ask,101"), (1, "false,ask,121"), (2, "false,bid,100.5")];
    let rows = rows.map(|(second, row)| {
        format!("binance,BTCUSDT,{0},{0},{row},5\n", (START + second * 1_000) * 1_000)
    });
    let book = format!(
        "exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n{}",
        rows.concat()
    );
    let backtest = Backtest::spawn("book.csv", &book, &["--lockstep"]).with_next_bot();
    backtest.order("BUY", "1").ok();
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        (&json["symbols"][0]["lastPrice"], &json["slippage"]),
        (&"100.75000000".into(), &"1.00000000".into())
    );
}

#[test]
fn a_position_is_not_valued_at_the_price_that_its_own_order_has_reached() {
    let backtest = Backtest::start(&["--lockstep", "--depth", "1", "--slippage", "1%"]);
    backtest.run("end");
    let fills = backtest.order("BUY", "50").ok()["fills"].take();
    assert!(units(&fills[4]["price"]) > units(&"120".into()), "{fills}");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(json["symbols"][0]["lastPrice"], "110.00000000");
    assert!(units(&json["unrealized"]) < 0, "{json}");
}

#[test]
fn the_slippage_of_a_stop_order_counts_from_its_stop_price() {
    let backtest = Backtest::start(&["--lockstep", "--spread", "1%", "--depth", "100"]);
    let order = [
        ("symbol", "BTCUSDT"),
        ("side", "BUY"),
        ("type", "STOP_LOSS"),
        ("quantity", "1"),
        ("stopPrice", "105"),
    ];
    Trader::new(&backtest.server, &backtest.server.demo_key("A"))
        .call("POST", "/api/v3/order", &order)
        .ok();
    backtest.run("end");
    let (_, json, _) = backtest.exit(0);
    assert_eq!(
        units(&json["slippage"]),
        units(&json["fillList"][0]["price"]) - units(&"105.00000000".into())
    );
}

#[test]
fn in_real_time_a_bot_runs_in_the_present_and_the_result_has_the_recorded_dates() {
    let trades = format!(
        "1,100.00,1.001,1,{START},true,true\n2,101.00,1.001,1,{},true,true\n",
        START + 1_500
    );
    let began = now_ms();
    let backtest =
        Backtest::spawn("BTCUSDT-trades-2024-03.csv", &trades, &["--speed", "1"]).with_next_bot();
    assert!((began..=now_ms()).contains(&backtest.time()));
    let (_, json, output) = backtest.finish();
    assert_eq!(
        (&json["mode"], &json["recordedFrom"]),
        (&"real-time".into(), &START.into()),
        "{output}"
    );
    assert!(output.contains("2024-03-01 00:00:00 to 2024-03-01 00:00:01 UTC\n"), "{output}");
}

#[test]
fn with_libfaketime_the_bot_has_the_recorded_time_and_a_stall_is_reported() {
    if !matches!(platform::faketime::find_library(), Ok(Some(_))) {
        return test_support::skip("libfaketime", "it is not installed; .ci/tools installs it");
    }
    let backtest = Backtest::start(&["--speed", "300"]);
    let date: u64 = backtest.server.env["DATE"].parse().unwrap();
    assert!((START..START + 2 * MINUTE).contains(&(date * 1_000)), "{date}");
    assert!(backtest.time() < START + 10 * MINUTE);
    let (_, json, _) = backtest.finish();
    assert_eq!(
        (&json["mode"], &json["to"]),
        (&"accelerated".into(), &(START + 10 * MINUTE - 1).into())
    );
    assert!(json["warnings"][0].as_str().unwrap().contains("threading.Event.wait"), "{json}");
}

#[test]
fn bad_input_ends_with_2_before_the_bot_starts() {
    for (flags, expected) in [
        (["--funds", "EUR"], "expected an asset and an amount"),
        (["--speed", "max"], "such as --speed 60"),
        (["--data", "."], "needs a new or empty folder"),
        (["--from", "2025-01-01"], "the recording has ended by then"),
    ] {
        let mut backtest = Backtest::spawn("BTCUSDT-1m-2024-03.csv", &candles(), &flags);
        let process = &mut backtest.server.process;
        assert_eq!(process.wait().code(), Some(2));
        assert!(
            process.output().contains(expected) && !process.output().contains("the bot prints")
        );
    }
}
