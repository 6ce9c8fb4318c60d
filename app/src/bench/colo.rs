//! `outcry bench colo`: compares a co-located program with a client of the WebSocket API, on a private
//! exchange in another process.

use std::io::Write;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use cli_support::{Signals, build_profile};
use colo::{Session, Update};
use drill::Venue;
use load::probe::{self, ProbeOptions};
use load::{Latencies, Percentiles, PercentilesHeading};
use markets::demo::QUIET_SYMBOL;
use protocol::command::OrderRequest;
use protocol::{OrderId, Quantity, SCALE, Side};
use sdk::this_program;

use crate::arguments;
use crate::load::keep_off_the_engine;

/// Orders in flight in the throughput test. The demo allows 200 open orders per account.
const IN_FLIGHT: u64 = 190;
/// The time limit for a response.
const TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

pub fn run(args: &arguments::BenchColo, signals: &Signals, out: &mut dyn Write) -> Result<()> {
    if let Some(notice) = build_profile::NOTICE {
        writeln!(out, "{notice}")?;
    }
    measure(args, &[], signals, out)?;
    if platform::is_portable() || thread::available_parallelism()?.get() < 2 {
        return Ok(writeln!(out, "\n--low-latency is not measured: it needs Linux and two cores")?);
    }
    writeln!(out, "\nwith --low-latency:")?;
    out.flush()?;
    measure(args, &["--low-latency"], signals, out)
}

/// Starts an exchange with these flags, and prints its latencies.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
fn measure(
    args: &arguments::BenchColo,
    flags: &[&str],
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<()> {
    let folder = platform::temporary::folder("outcry-bench-")
        .context("cannot make a folder for the exchange")?;
    let mut serve = Command::new(this_program());
    serve.args(["serve", "--demo", "--no-bots"]).args(flags);
    serve.args(["--set=demo.extras=none", "--set=log.durability=memory"]);
    let _exchange = super::start_exchange(serve, folder.path(), &args.set)?;
    let data = folder.path().join("data");
    let venue = Venue::of(&data.join("demo.env"))?;
    keep_off_the_engine(&venue)?;
    let (mut symbols, assets) = venue.symbols(&[QUIET_SYMBOL.to_owned()])?;
    let socket = ProbeOptions {
        ws: venue.ws.clone(),
        credentials: venue.account("socket", &assets)?,
        symbol: symbols.pop().context("the demo lacks its symbol")?,
        rounds: args.orders,
    };
    let session = Session::open(&data, &venue.account("colo", &assets)?.key)?;
    let mut trader = Trader::new(session, &signals.stop)?;
    let (mut rows, mut rates) = (<[Vec<Percentiles>; 3]>::default(), Vec::new());
    for round in 1..=args.rounds {
        eprintln!("outcry: round {round} of {}", args.rounds);
        rows[0].push(trader.measure_latency(args.orders, |_| thread::yield_now())?);
        rows[1].push(trader.measure_latency(args.orders, |session| session.wait(POLL_INTERVAL))?);
        rows[2].push(probe::run(&socket, &signals.stop)?);
        rates.push(trader.measure_throughput(args.orders)?);
    }
    writeln!(
        out,
        "order to response, one in flight; the median of {} alternating rounds",
        args.rounds
    )?;
    writeln!(out, "{:<16}{PercentilesHeading}", "")?;
    for (name, mut row) in
        ["ring, polling", "ring, sleeping", "WebSocket API"].into_iter().zip(rows)
    {
        row.sort_unstable_by_key(|it| it.p50_ns);
        writeln!(out, "{name:<16}{}", row[row.len() / 2])?;
    }
    rates.sort_unstable();
    writeln!(
        out,
        "{} orders and cancels/s over the ring, {IN_FLIGHT} in flight",
        rates[rates.len() / 2]
    )?;
    trader.session.close()
}

/// Places an order that rests, again and again, and cancels it.
struct Trader<'a> {
    session: Session,
    order: OrderRequest,
    /// Acknowledged orders that have yet to be canceled.
    open: Vec<OrderId>,
    stop: &'a AtomicBool,
}

impl Trader<'_> {
    fn new(session: Session, stop: &AtomicBool) -> Result<Trader<'_>> {
        let instrument =
            session.market().by_symbol(QUIET_SYMBOL).context("the demo lacks its symbol")?;
        let order = session.limit(
            instrument.id,
            Side::Buy,
            Quantity(SCALE),
            instrument.definition.reference_price,
        );
        Ok(Trader { session, order, open: Vec::new(), stop })
    }

    fn measure_latency(&mut self, orders: u64, wait: fn(&Session)) -> Result<Percentiles> {
        let mut latencies = Latencies::new();
        for _ in 0..orders {
            let began = Instant::now();
            self.session.place(self.order)?;
            self.wait_for_response(wait)?;
            latencies.record(began.elapsed().as_nanos() as u64);
            self.cancel()?;
            self.wait_for_response(wait)?;
        }
        Ok(latencies.percentiles())
    }

    /// Returns the commands per second with many orders in flight.
    fn measure_throughput(&mut self, orders: u64) -> Result<u128> {
        let (began, mut placed) = (Instant::now(), 0);
        while placed < orders || self.session.unanswered() > 0 {
            while placed < orders && (self.session.unanswered() as u64) < IN_FLIGHT {
                self.session.place(self.order)?;
                placed += 1;
            }
            self.wait_for_response(|_| thread::yield_now())?;
            self.cancel()?;
        }
        Ok(u128::from(2 * orders) * 1_000_000_000 / began.elapsed().as_nanos().max(1))
    }

    fn cancel(&mut self) -> Result<()> {
        Ok(self.open.drain(..).try_for_each(|order| self.session.cancel(order).map(drop))?)
    }

    /// Waits until at least one response has arrived.
    fn wait_for_response(&mut self, wait: fn(&Session)) -> Result<()> {
        let (began, pending, mut rejection) = (Instant::now(), self.session.unanswered(), None);
        loop {
            self.session.poll(|update| {
                if let Update::Answer(response) = update {
                    self.open.extend(response.order);
                    rejection = rejection.or(response.refusal);
                }
            })?;
            if let Some(reason) = rejection {
                bail!("the exchange rejects an order of the bench: {reason}");
            }
            ensure!(!self.stop.load(Ordering::Relaxed), "stopped");
            if self.session.unanswered() < pending {
                return Ok(());
            }
            ensure!(began.elapsed() < TIMEOUT, "the exchange does not respond");
            wait(&self.session);
        }
    }
}
