//! `outcry bench follower`: a private stock exchange under load, and how late its clients and a reader of its events are served.

use std::io::Write;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use anyhow::{Context, Result, anyhow, ensure};
use cli_support::progress::Progress;
use cli_support::{Signals, build_profile};
use colo::{EventFollower, Followed};
use drill::Venue;
use exchange::addresses::EXCHANGE_ENV;
use load::fix_client::FixKey;
use load::{
    FixOptions, Latencies, LoadOptions, LoadReport, PausedTime, Percentiles, PercentilesHeading,
    Subscriber,
};
use protocol::Record;
use protocol::event::{CommandAnswered, Trade};
use sdk::this_program;

use crate::arguments::BenchFollower;
use crate::load::{RACE, fix_address};

const CONNECTIONS: usize = 8;
const STREAMS: [&str; 2] = ["trade", "depth@100ms"];

pub fn run(args: &BenchFollower, signals: &Signals, out: &mut dyn Write) -> Result<()> {
    if let Some(notice) = build_profile::NOTICE {
        writeln!(out, "{notice}")?;
    }
    let folder = platform::temporary::folder("outcry-bench-")
        .context("cannot make a folder for the exchange")?;
    let mut serve = Command::new(this_program());
    serve.current_dir(folder.path()).args(["serve", "--stocks"]);
    serve.args(["--set=fix.order_entry=127.0.0.1:0", "--set=report.enabled=false"]);
    let _exchange = super::start_exchange(serve, folder.path(), &args.set)?;
    let data = folder.path().join("data");
    let opened =
        Command::new(this_program()).args(["phase", "trading", "--data"]).arg(&data).output()?;
    ensure!(opened.status.success(), "{}", String::from_utf8_lossy(&opened.stderr));
    let venue = Venue::of(&data.join(EXCHANGE_ENV))?;
    let (symbols, assets) = venue.all_symbols()?;
    let accounts =
        (1..=CONNECTIONS).map(|number| venue.account(&format!("load-{number}"), &assets));
    let accounts: Vec<_> = accounts.collect::<Result<_>>()?;
    let subscribers =
        (0..args.subscribers).map(|_| Subscriber::open(&venue.ws, &symbols, &STREAMS));
    let subscribers = subscribers.collect::<Result<_, _>>()?;
    let mut options = LoadOptions {
        rate: args.rate,
        connections: CONNECTIONS,
        duration: args.seconds,
        watches_pauses: true,
        ..LoadOptions::new(venue.ws.clone(), accounts.clone(), symbols)
    };
    if args.via == "fix" {
        let keys = accounts.into_iter().map(FixKey::Hmac).collect();
        options.fix = Some(FixOptions {
            address: fix_address(&venue, false)?,
            version: Default::default(),
            keys,
        });
    }

    let measured = measure(options, EventFollower::open(&data, None)?, subscribers, signals)?;
    measured.check(args.rate)?;
    measured.print(out)
}

struct Measured {
    load: LoadReport,
    follower: FollowerCounts,
    /// The delays of the trades, for each subscriber.
    subscribers: Vec<Latencies>,
}

struct FollowerCounts {
    /// The times from the stamp of each command until the follower has the end of its response.
    delays: Percentiles,
    trades: u64,
}

fn measure(
    options: LoadOptions,
    follower: EventFollower,
    subscribers: Vec<Subscriber>,
    signals: &Signals,
) -> Result<Measured> {
    let is_over = &AtomicBool::new(false);
    let due = options.rate * (options.warm_up + options.duration).as_millis() as u64 / 1_000;
    thread::scope(|scope| {
        let follower = scope.spawn(|| follow(follower, is_over));
        let listen =
            |subscriber: Subscriber| scope.spawn(move || subscriber.time_trades(0, is_over));
        let listening = Vec::from_iter(subscribers.into_iter().map(listen));
        let mut shown = Progress::always("load");
        let load =
            load::run(options, |now| shown.show(now.responses, due, now.responses), &signals.stop);
        shown.end();
        is_over.store(true, Ordering::Release);
        let load = load?;
        let follower = follower.join().map_err(|_| anyhow!("the follower has panicked"))??;
        let mut subscribers = Vec::new();
        for thread in listening {
            let delays = thread.join().map_err(|_| anyhow!("a subscriber has panicked"))?;
            subscribers.push(delays.context("a subscriber has lost its connection")?);
        }
        Ok(Measured { load, follower, subscribers })
    })
}

impl Measured {
    /// Fails unless the whole load was executed, and every reader has seen all of it.
    fn check(&self, rate: u64) -> Result<()> {
        let Measured { load, follower, subscribers } = self;
        let races = load.rejected.get(&RACE).copied().unwrap_or(0);
        let has_run_load = load.rejected_total() == races
            && load.missing_responses == 0
            && load.throughput >= rate * 99 / 100
            && load.by_symbol.iter().all(|symbol| symbol.filled > 0);
        ensure!(has_run_load, "the exchange has not executed that load on every symbol:\n{load}");
        let commands = follower.delays.count;
        ensure!(
            commands >= load.responses,
            "the follower has read {commands} of {} commands",
            load.responses
        );
        for delays in subscribers {
            let trades = delays.percentiles().count;
            ensure!(
                trades == follower.trades,
                "a subscriber got {trades} of {} trades",
                follower.trades
            );
        }
        Ok(())
    }

    fn print(&self, out: &mut dyn Write) -> Result<()> {
        let Measured { load, follower, subscribers } = self;
        writeln!(out, "{} orders/s on {} symbols", load.throughput, load.by_symbol.len())?;
        writeln!(out, "{:<24}{PercentilesHeading}", "")?;
        writeln!(out, "{:<24}{}", "order to response", load.latency)?;
        writeln!(out, "{:<24}{}", "sequencer to follower", follower.delays)?;
        if !subscribers.is_empty() {
            let mut all = Latencies::new();
            subscribers.iter().for_each(|delays| all.add(delays));
            writeln!(out, "{:<24}{}", "trade to subscriber", all.percentiles())?;
        }
        writeln!(out, "cancels after a fill    {}", load.rejected_total())?;
        Ok(writeln!(out, "{}", PausedTime(load.pauses))?)
    }
}

fn follow(mut follower: EventFollower, is_over: &AtomicBool) -> Result<FollowerCounts> {
    let mut delays = Latencies::new();
    let mut trades = 0;
    loop {
        let is_last_poll = is_over.load(Ordering::Acquire);
        let has_more = follower.poll(|followed| {
            let Followed::Event(event) = followed else { return };
            trades += u64::from(event.record.kind == Trade::KIND);
            if event.record.kind == CommandAnswered::KIND {
                delays.record(node_link::now().0.saturating_sub(event.stamp.0));
            }
        })?;
        if has_more {
            continue;
        }
        if is_last_poll {
            return Ok(FollowerCounts { delays: delays.percentiles(), trades });
        }
        follower.wait();
    }
}
