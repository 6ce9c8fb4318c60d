//! `bench order`: the instructions that the whole server spends on an order, from the bytes of the request to those of
//! the response and the user data.
//!
//! `outcry serve` runs under callgrind and on a virtual clock. It gets the flow of `bench peak`, one batch at a time.
//! When all its threads sleep again, the clock moves on by the batch's share of a second, and the timers that are due
//! expire. So no count depends on the speed of the machine.

mod profile;
mod recorded;
mod rest;
mod short_sellers;
mod stages;
mod stepped_server;

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use load::{Batches, LoadOptions, LoadReport};
use protocol::text::grouped;
use serde_json::json;

use self::profile::ThreadProfile;
use self::rest::RestConnections;
use self::stages::{STAGES, by_stage};
use self::stepped_server::SteppedServer;
use crate::Result;
use crate::peak::{MIX_PERCENT, TOLERANCE_POINTS, fix_options, standard_fix_options};
use crate::server::{check_logged, pairs};

const ACCOUNTS: usize = 8;
/// The warm-up is repeated for each such number of symbols.
const USUAL_SYMBOLS: usize = 100;
/// Single orders arrive at the average rate of a day, and full batches at that of a peak.
const SINGLE: Pace = Pace { batch: 1, rate: 43_000, batches: 1_720 };
const FULL: Pace = Pace { batch: 64, rate: 215_000, batches: 270 };
/// Enough orders for deep books, and for the views to drop the order-by-order books as they do at a peak.
const WARM_UP: Pace = Pace { batches: 1_600, ..FULL };
/// Long enough for the server to notice the peak again after a pause.
const RESUMED: Pace = Pace { batches: 440, ..FULL };
/// The views and the latency statistics work in batches. After this long they have caught up, so a count has their work
/// for exactly its own orders. The server still counts as under load then.
const DRAIN_TIME: Duration = Duration::from_millis(22);
/// The short form counts this many times fewer orders.
const SHORT_DIVISOR: u64 = 2;
/// Rate limits still count the requests of ordinary keys, but reject none.
const LOGGED_SETTINGS: [&str; 2] = ["server.request_log=true", "server.rate_limits=false"];

#[derive(Debug, Args)]
pub struct Arguments {
    /// Only these protocols
    #[arg(long, value_enum, default_values_t = Via::value_variants().to_vec())]
    via: Vec<Via>,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    pub program: Option<PathBuf>,
    /// Run the short form, and fail if a total is 2 % above the one in this file, or a logged order costs too much
    #[arg(long, value_name = "FILE", conflicts_with = "record")]
    check: Option<PathBuf>,
    /// Run the short form, and write its totals to this file
    #[arg(long, value_name = "FILE", conflicts_with = "via")]
    record: Option<PathBuf>,
    /// Keep callgrind's files in this folder, for `callgrind_annotate`
    #[arg(long, value_name = "FOLDER")]
    keep: Option<PathBuf>,
    /// The number of symbols; with one, the warm-up fills each account's history of closed orders
    #[arg(long, default_value_t = USUAL_SYMBOLS, conflicts_with_all = ["check", "record"])]
    symbols: usize,
    /// Trade stocks, with accounts that sell them short and hold a position in each
    #[arg(long, conflicts_with_all = ["check", "record"])]
    short_sales: bool,
    /// Override a setting of the exchange
    #[arg(long = "set", value_name = "KEY=VALUE", conflicts_with_all = ["check", "record"])]
    set: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Via {
    /// The WebSocket API
    Json,
    /// The WebSocket API with ordinary keys, whose requests enter the request log as in a demo
    JsonLogged,
    /// Signed REST requests, with user data on the WebSocket API
    Rest,
    /// The WebSocket API with responses in SBE
    Sbe,
    /// Binance FIX
    Fix,
    /// Binance FIX in SBE
    FixSbe,
    /// Standard FIX 4.4
    StandardFix,
    /// Standard FIX 4.2
    #[value(name = "standard-fix-4.2")]
    StandardFix42,
}

#[derive(Clone, Copy)]
struct Pace {
    /// The orders that arrive together.
    batch: u64,
    /// Orders per second of the virtual clock.
    rate: u64,
    batches: u64,
}

/// The result for one protocol and one batch size.
struct Count {
    /// Such as `json-64`.
    name: String,
    /// Instructions per order.
    total: u64,
    /// Empty if the program has no symbols.
    stages: BTreeMap<&'static str, u64>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    if !crate::instructions::can_count() {
        return Err("valgrind is missing: install it with your package manager".into());
    }
    let mut counts = Vec::new();
    for &via in &arguments.via {
        let mut client = Client::start(arguments, via)?;
        client.warm_up(arguments.symbols)?;
        client.server.start_counting()?;
        for pace in [FULL, SINGLE] {
            let count = client.count(arguments, pace)?;
            print(&format!("{}: {} instructions per order", count.name, grouped(count.total)));
            counts.push(count);
        }
        if arguments.short_sales {
            short_sellers::check_positions(&client.server.server, ACCOUNTS, arguments.symbols)?;
        }
        if via == Via::JsonLogged {
            check_logged(&client.server.server.admin(), client.batches.report().responses)?;
        }
    }
    print_stages(&counts, print);
    let totals = Vec::from_iter(counts.into_iter().map(|count| (count.name, count.total)));
    let (logged, totals): (Vec<_>, Vec<_>) =
        totals.into_iter().partition(|(name, _)| name.contains(recorded::LOGGED));
    let is_cheap = recorded::compare_logged(&logged, &totals, print);
    if let Some(file) = &arguments.record {
        recorded::write(file, &totals)?;
    }
    if let Some(file) = &arguments.check {
        recorded::check(file, &totals, print)?;
        if !is_cheap {
            return Err(
                "a logged order costs too much: `cargo xtask bench order` shows the stages".into(),
            );
        }
    }
    Ok(())
}

fn print_stages(counts: &[Count], print: &mut dyn FnMut(&str)) {
    if counts.iter().any(|count| count.stages.is_empty()) {
        return print("no stages: the program has no symbols");
    }
    let row = |name: &str, cell: &dyn Fn(&Count) -> String| {
        let cells = String::from_iter(
            counts.iter().map(|count| format!("{:>1$}", cell(count), count.name.len().max(7) + 2)),
        );
        format!("{name:<28}{cells}")
    };
    print("");
    print(&row("stage; protocol and batch", &|count| count.name.clone()));
    for stage in STAGES {
        print(&row(stage.name, &|count| grouped(count.stages.get(stage.name).unwrap_or(&0))));
    }
    print(&row("all threads", &|count| grouped(count.total)));
}

/// A server, and the connections of one protocol.
struct Client {
    via: Via,
    server: SteppedServer,
    batches: Batches,
    /// Set once the orders go over REST.
    rest: Option<RestConnections>,
    credentials: Vec<sdk::Credentials>,
}

impl Client {
    fn start(arguments: &Arguments, via: Via) -> Result<Client> {
        let mut settings = Vec::new();
        if via == Via::JsonLogged {
            settings.extend(LOGGED_SETTINGS);
        }
        settings.extend(arguments.set.iter().map(String::as_str));
        if matches!(via, Via::Fix | Via::FixSbe | Via::StandardFix | Via::StandardFix42) {
            settings.push("fix.order_entry=127.0.0.1:0");
        }
        let mut instruments = pairs(arguments.symbols);
        if arguments.short_sales {
            instruments += short_sellers::INSTRUMENT_DEFAULTS;
        }
        let (server, (batches, credentials)) = SteppedServer::start(
            arguments.program.as_deref(),
            &instruments,
            &settings,
            |server| {
                let (credentials, symbols) = if arguments.short_sales {
                    (short_sellers::open(server, ACCOUNTS)?, server.symbols()?)
                } else {
                    server.accounts(ACCOUNTS)?
                };
                if via == Via::JsonLogged {
                    let ordinary = json!({ "permissions": ["TRADE", "USER_DATA"] });
                    for sdk::Credentials { key, .. } in &credentials {
                        server
                            .admin()
                            .admin("PUT", &format!("keys/{key}"), &ordinary)?
                            .success()?;
                    }
                }
                let fix = match via {
                    Via::Json | Via::JsonLogged | Via::Rest | Via::Sbe => None,
                    Via::Fix | Via::FixSbe => Some(fix_options(server, ACCOUNTS)?),
                    Via::StandardFix | Via::StandardFix42 => {
                        let version = if via == Via::StandardFix {
                            fix::Version::Fix44
                        } else {
                            fix::Version::Fix42
                        };
                        Some(standard_fix_options(server, version, &credentials)?)
                    }
                };
                let options = LoadOptions {
                    fix,
                    uses_sbe: matches!(via, Via::Sbe | Via::FixSbe),
                    connections: ACCOUNTS,
                    ..LoadOptions::new(server.ws(), credentials.clone(), symbols)
                };
                Ok((Batches::open(options)?, credentials))
            },
        )?;
        Ok(Client { via, server, batches, rest: None, credentials })
    }

    fn warm_up(&mut self, symbols: usize) -> Result<()> {
        for _ in 0..symbols.div_ceil(USUAL_SYMBOLS) {
            self.send_all(WARM_UP)?;
        }
        // Work that is done once a second now has its turn, and does not fall into a count.
        self.server.advance(Duration::from_secs(2))?;
        self.send_all(RESUMED)?;
        if self.via == Via::Rest {
            self.rest = Some(RestConnections::open(&self.server.server.http(), FULL.batch)?);
        }
        Ok(())
    }

    fn count(&mut self, arguments: &Arguments, pace: Pace) -> Result<Count> {
        let is_short = arguments.check.is_some() || arguments.record.is_some();
        let pace =
            Pace { batches: pace.batches / if is_short { SHORT_DIVISOR } else { 1 }, ..pace };
        let via = self.via.to_possible_value().ok_or("the protocol has no name")?;
        let name = format!("{}-{}", via.get_name(), pace.batch);
        self.settle(pace)?;
        self.server.advance(DRAIN_TIME)?;
        let before = self.batches.report().clone();
        self.server.reset_counts()?;
        self.send_all(pace)?;
        self.server.advance(DRAIN_TIME)?;
        let texts = self.server.take_counts()?;
        let orders = pace.batch * pace.batches;
        check_workload(&before, self.batches.report(), orders)
            .map_err(|problem| format!("{name}: {problem}"))?;
        if let Some(folder) = &arguments.keep {
            fs::create_dir_all(folder)?;
            for (thread, text) in texts.iter().enumerate() {
                fs::write(folder.join(format!("{name}.{thread:02}")), text)?;
            }
        }
        let threads =
            texts.iter().map(|text| ThreadProfile::parse(text)).collect::<Result<Vec<_>>>()?;
        let total = threads.iter().map(ThreadProfile::total).sum::<u64>() / orders;
        let stages = by_stage(&threads).into_iter().map(|(stage, count)| (stage, count / orders));
        Ok(Count { name, total, stages: stages.collect() })
    }

    /// The server judges its load by the recent past, so that must have had the pace which is then counted.
    fn settle(&mut self, pace: Pace) -> Result<()> {
        const SETTLE_MS: u64 = 12;
        self.send_all(Pace { batches: pace.rate * SETTLE_MS / 1_000 / pace.batch, ..pace })
    }

    fn send_all(&mut self, pace: Pace) -> Result<()> {
        for _ in 0..pace.batches {
            let now_ms = self.server.now_ms();
            if let Some(rest) = &mut self.rest {
                let (frames, account) = self.batches.take(pace.batch, now_ms)?;
                // The requests of a batch come on many connections, and must be there at the same moment.
                self.server.server.set_paused(pace.batch > 1);
                let sent = rest.send(&frames, &self.credentials[account]);
                self.server.server.set_paused(false);
                for response in rest.receive(&sent?)? {
                    self.batches.add_response(&response);
                }
            } else {
                self.batches.send(pace.batch, now_ms)?;
            }
            self.server.wait_until(|| Ok(self.batches.receive()? == 0))?;
            self.server.advance(Duration::from_secs(pace.batch) / pace.rate as u32)?;
        }
        Ok(())
    }
}

/// Checks that the counted orders were executed in the mix of `bench peak`, and that their user data was sent.
fn check_workload(before: &LoadReport, after: &LoadReport, orders: u64) -> Result<(), String> {
    if after.responses - before.responses != orders || after.rejected_total() > 0 {
        return Err(format!("orders were rejected or not answered:\n{after}"));
    }
    if after.user_events - before.user_events < orders {
        return Err("user data is missing".to_owned());
    }
    let counts = [
        after.rested - before.rested,
        after.canceled - before.canceled,
        after.filled - before.filled,
    ];
    let shares = counts.map(|count| 100.0 * count as f64 / orders as f64);
    if shares
        .iter()
        .zip(MIX_PERCENT)
        .any(|(share, stated)| (share - stated).abs() > TOLERANCE_POINTS)
    {
        return Err(format!(
            "{shares:.1?} % rested, were canceled and traded, and not {MIX_PERCENT:?}"
        ));
    }
    Ok(())
}
