//! Runs `outcry backtest`. The bot's process only publishes its environment and waits; the test sends the bot's
//! requests.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::until;

use crate::api::Trader;
use crate::child::{Process, Server};
use crate::http::{Http, Reply, rest};

/// 2024-03-01, in milliseconds.
pub const START: u64 = 1_709_251_200_000;

pub const MINUTE: u64 = 60_000;

/// Each start writes `env`, and exits with the status in `exit`.
const BOT: &str = "(env; echo PID=$$; echo DATE=$(date +%s)) > $0/new; mv $0/new $0/env; echo the bot prints; \
                   until [ -s $0/exit ]; do sleep 0.02; done; exit $(cat $0/exit)";

/// Ten candles of a minute. Each closes 1 higher than it opens, from 100 to 110.
pub fn candles() -> String {
    let row = |at: u64| {
        let (time, open, close) = (START + at * MINUTE, 100 + at, 101 + at);
        let (low, closed) = (open - 1, time + MINUTE - 1);
        format!(
            "{time},{open}.00,{close}.51,{low}.49,{close}.00,9000.001,{closed},1,99,4500.001,1,0\n"
        )
    };
    (0..10).map(row).collect()
}

/// The network of the bot.
#[derive(Clone, Copy, PartialEq)]
pub enum Network {
    /// That of the machine, with `--no-isolate`.
    Shared,
    /// Its own, which needs namespaces.
    Isolated,
}

const CANDLES_FILE: &str = "BTCUSDT-1m-2024-03.csv";

pub struct Backtest {
    /// Its process is that of `outcry backtest`.
    pub server: Server,
    folder: TempDir,
}

impl Backtest {
    pub fn spawn(network: Network, name: &str, recording: &str, flags: &[&str]) -> Backtest {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let (file, json, html, own) =
            (path(name), path("result.json"), path("result.html"), path(""));
        fs::write(&file, recording).unwrap();
        let isolation: &[&str] =
            if network == Network::Shared { &["--no-isolate"] } else { &["--share", &own] };
        let arguments = [
            &["backtest", &file, "--json", &json, "--report", &html],
            isolation,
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

    pub fn start(network: Network, flags: &[&str]) -> Backtest {
        Backtest::spawn(network, CANDLES_FILE, &candles(), flags).with_next_bot()
    }

    /// Waits for the next start of the bot.
    pub fn with_next_bot(mut self) -> Backtest {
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

    pub fn time(&self) -> u64 {
        Http::new(&self.server.http).get("/api/v3/time").ok()["serverTime"].as_u64().unwrap()
    }

    pub fn run(&self, until: impl Into<Value>) {
        self.server.admin("POST", "clock", &json!({"action": "run", "until": until.into()})).ok();
    }

    pub fn order(&self, side: &str, quantity: &str) -> Reply {
        let order =
            [("symbol", "BTCUSDT"), ("side", side), ("type", "MARKET"), ("quantity", quantity)];
        Trader::new(&self.server, &self.server.demo_key("A")).call("POST", "/api/v3/order", &order)
    }

    pub fn exit(self, status: u8) -> (i32, Value, String) {
        fs::write(self.folder.path().join("exit"), status.to_string()).unwrap();
        self.finish()
    }

    /// Returns the exit code, the JSON and the output, and checks that nothing is left.
    pub fn finish(mut self) -> (i32, Value, String) {
        let result = self.result();
        let env = &self.server.env;
        let left = [
            Path::new("/proc").join(&env["PID"]),
            PathBuf::from(&env["BOT_DIR"]).with_file_name(""),
        ];
        assert!(left.iter().all(|it| !it.exists()), "{left:?}");
        result
    }

    fn result(&mut self) -> (i32, Value, String) {
        let code = self.server.process.wait().code().unwrap();
        let read = |name: &str| fs::read_to_string(self.folder.path().join(name)).unwrap();
        assert_eq!(read("result.html").contains(">Complete</p>"), code == 0);
        (code, serde_json::from_str(&read("result.json")).unwrap(), self.server.process.output())
    }
}

/// Checks that a bot that moves the clock gets the same result however it was started.
pub fn check_same_result_after_any_start(network: Network) {
    let flags = ["--latency", "30ms", "--spread", "0", "--slippage", "0"];
    let json = trade_in_lockstep(Backtest::start(network, &flags).started_again());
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
    let in_real_time = Backtest::start(network, &[&flags[..], &more].concat());
    in_real_time.order("BUY", "1").ok();
    assert_eq!(trade_in_lockstep(in_real_time.started_again()), json);
    let bytes = fs::read_dir(data.path().join("log"))
        .unwrap()
        .map(|it| it.unwrap().metadata().unwrap().len());
    assert!((1..20 << 20).contains(&bytes.sum::<u64>()));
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

/// Checks that each early end of a bot is reported.
pub fn check_partial_runs(network: Network) {
    for (until, status, expected) in [
        (json!(START + 5 * MINUTE), 0, "bot-exited"),
        (json!(START), 3, "bot-failed"),
        (json!("end"), 3, "bot-failed"),
    ] {
        let backtest = Backtest::start(network, &["--lockstep"]);
        backtest.run(until);
        let (code, json, output) = backtest.exit(status);
        assert_eq!(
            (code, &json["status"], &json["complete"]),
            (1, &expected.into(), &false.into())
        );
        assert!(output.contains("INCOMPLETE"), "{output}");
    }
    let mut backtest = Backtest::start(network, &[]);
    backtest.server.process.terminate();
    let (code, json, _) = backtest.finish();
    assert_eq!((code, &json["status"]), (130, &"interrupted".into()));
    // On a slow machine, the patience ends before the bot has written its variables.
    let flags = ["--patience", "2"];
    let (code, json, _) = Backtest::spawn(network, CANDLES_FILE, &candles(), &flags).result();
    assert_eq!((code, &json["status"]), (1, &"bot-stalled".into()));
}
