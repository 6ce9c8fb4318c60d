//! Crash tests of reports. During a random market, the exchange, the reporter and the database are killed at
//! random moments.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::Child;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use core_tests::child::start_child;
use core_tests::support::{for_each_event, on_disk};
use node::Node;
use node::offline::Folder;
use protocol::event::{InstrumentDefined, Trade};
use protocol::random::Random;
use replication::{Durability, SystemClock};
use store::segment::LogKind;
use test_support::{TIMEOUT, pause, until};

use crate::child::Process;
use crate::tables::{check_equal, check_ledger, target, trades};

/// The variable that sets the kills per kind of database, and the number in the test suite.
const RUNS: &str = "OUTCRY_CRASH_REPORT_RUNS";
const RUNS_IN_SUITE: u64 = 20;
/// Slow enough that a report keeps up where many tests run at once.
const COMMANDS_PER_SECOND: u64 = 4_000;
/// The longest time between two kills.
const UPTIME_MS_MAX: u64 = 150;

/// Every fourth kill waits until the exchange has responded to this many commands for each kill so far.
const RESPONSES_PER_KILL: u64 = 200;

/// Kills the database, and starts it again after this time.
pub type CrashDatabase<'a> = &'a mut dyn FnMut(Duration);

/// An exchange that trades with itself, and a report that follows it.
struct Market {
    child_test: &'static str,
    folder: tempfile::TempDir,
    url: String,
    exchange: Child,
    report: Process,
    starts: u64,
    /// The responses of all starts of the exchange.
    responses: Arc<AtomicU64>,
}

impl Market {
    fn begin(child_test: &'static str, folder: tempfile::TempDir, url: &str) -> Market {
        let responses = Arc::default();
        let exchange = exchange(child_test, folder.path(), 1, &responses);
        until("the exchange has started", || data(folder.path()).join("node").exists());
        let report = report(folder.path(), url);
        Market { child_test, folder, url: url.to_owned(), exchange, report, starts: 1, responses }
    }

    fn kill_exchange(&mut self) {
        self.exchange.kill().unwrap();
        self.exchange.wait().unwrap();
        self.starts += 1;
        self.exchange = exchange(self.child_test, self.folder.path(), self.starts, &self.responses);
    }

    fn kill_report(&mut self) {
        self.report.kill();
        self.report = report(self.folder.path(), &self.url);
    }

    /// Restarts a reporter that has exited because the exchange was down or still starting.
    fn keep_report(&mut self) {
        if self.report.ended().is_some() {
            self.report = report(self.folder.path(), &self.url);
        }
    }
}

fn data(folder: &Path) -> PathBuf {
    folder.join("data")
}

fn exchange(child_test: &str, folder: &Path, start: u64, responses: &Arc<AtomicU64>) -> Child {
    let mut child = start_child(child_test, folder, Durability::Async, start, COMMANDS_PER_SECOND);
    let (lines, responses) =
        (BufReader::new(child.stdout.take().unwrap()).lines(), Arc::clone(responses));
    thread::spawn(move || {
        lines.map_while(Result::ok).for_each(|_| _ = responses.fetch_add(1, Ordering::Relaxed))
    });
    child
}

fn report(folder: &Path, url: &str) -> Process {
    let data = data(folder);
    let arguments = ["run", "report", "--data", data.to_str().unwrap(), "--database", url];
    Process::start(&arguments, &folder.join("report.log"))
}

/// Runs and kills all processes. Returns the folder of the exchange, which has stopped cleanly.
fn trade_and_kill(
    child_test: &'static str,
    url: &str,
    mut crash_database: Option<CrashDatabase<'_>>,
    runs: u64,
) -> tempfile::TempDir {
    let seed = test_support::seed();
    let mut random = Random::new(seed);
    let mut market = Market::begin(child_test, tempfile::tempdir().unwrap(), url);
    for run in 1..=runs {
        if run % 4 == 0 {
            until("the exchange has traded", || {
                market.responses.load(Ordering::Relaxed) >= run * RESPONSES_PER_KILL
            });
        }
        pause(Duration::from_millis(random.below(UPTIME_MS_MAX)));
        match (random.below(3), &mut crash_database) {
            (0, _) => market.kill_exchange(),
            (1, Some(crash)) => crash(Duration::from_millis(random.below(UPTIME_MS_MAX))),
            _ => market.kill_report(),
        }
        market.keep_report();
    }
    let Market { folder, mut exchange, mut report, .. } = market;
    report.kill();
    exchange.kill().unwrap();
    exchange.wait().unwrap();
    let options = on_disk(folder.path(), Durability::Async);
    let (mut node, _) = Node::open(&options, Box::new(SystemClock::default())).unwrap();
    node.drain().unwrap();
    node.close().unwrap();
    folder
}

/// Writes the rows that are still missing.
fn finish(folder: &Path, url: &str) {
    let mut report = report(folder, url);
    // A long run leaves many rows to write.
    let status = sdk::Process::wait(&mut report, 10 * TIMEOUT).expect("the report still runs");
    assert!(status.success(), "{}", report.output());
}

/// Every trade of the log, by symbol and id.
fn logged(folder: &Path) -> Vec<(String, u64, i64, i64)> {
    let opened = Folder::open(&data(folder)).unwrap();
    let end = opened.end(LogKind::Events).unwrap();
    let (mut symbols, mut trades) = (BTreeMap::new(), Vec::new());
    for_each_event(
        opened.reader(LogKind::Events, store::ReadFrom::Start, end).unwrap(),
        end,
        |view, _, _| {
            if view.is::<InstrumentDefined>() {
                let it: InstrumentDefined = view.decode().unwrap();
                symbols.insert(it.instrument, it.definition.symbol.as_str().to_owned());
            } else if view.is::<Trade>() {
                let it: Trade = view.decode().unwrap();
                let (price, quantity) = (it.price.0.cast_signed(), it.quantity.0.cast_signed());
                trades.push((symbols[&it.instrument].clone(), it.trade.0, price, quantity));
            }
        },
    );
    trades.sort_unstable();
    trades
}

/// `child_test` is the full name of the calling test, which must begin with `simulate_if_child`.
pub fn check(child_test: &'static str, url: &str, crash_database: Option<CrashDatabase<'_>>) {
    let runs = std::env::var(RUNS).map_or(RUNS_IN_SUITE, |runs| runs.parse().unwrap());
    let folder = trade_and_kill(child_test, url, crash_database, runs);
    finish(folder.path(), url);
    let anew = format!("sqlite:{}", folder.path().join("anew.db").display());
    finish(folder.path(), &anew);
    check_equal(&target(url), &target(&anew));
    let entries = check_ledger(&target(url));
    let traded = trades(&target(url));
    assert!(traded == logged(folder.path()), "the tables have other trades than the log");
    println!("{runs} kills, {} trades, {entries} entries in the ledger", traded.len());
    assert!(traded.len() as u64 > 10 * runs, "nothing was tested");
}
