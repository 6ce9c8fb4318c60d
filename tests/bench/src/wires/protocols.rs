//! The cost and the delay of an order over FIX and in SBE, and the cost of a stream message in SBE, each compared
//! with JSON.
//!
//! Each of 8 rounds starts a new server for every row, and one client thread sends them the same 120,000 requests,
//! without TLS. The servers take turns of 8,000 requests, and are stopped between their turns. A ratio is the
//! median of the rounds' ratios.
//!
//! **CPU time of an order** counts all threads of the server. Four makers each place 100 orders in one write. Four
//! takers then fill half of them, and the makers cancel the rest. The client reads every response and report before
//! the next step, and a rejected request ends the benchmark. Every connection is logged on and gets the execution
//! reports of its account. On the WebSocket API it also gets a response to each request, which for an order is the
//! short `ACK`, and the balance events that user data includes. In FIX the first report is the acknowledgement. SBE
//! has no setting, so the row for unused protocols only opens the FIX ports.
//!
//! **From order to report** is the time from the write of one resting order to the read of its first execution
//! report, with nothing else in flight.
//!
//! **CPU time of a stream message** is what 32 subscribers add to the run with JSON orders, divided by the messages
//! that they receive. They subscribe to the trades and best prices of all four symbols, without the combined
//! wrapper. The messages come in bursts, so one write carries many. In a quiet market each message needs a system
//! call, which costs the same in both encodings.
//!
//! A stream message is encoded once for all subscribers, so most of its cost does not depend on the encoding.

use std::thread;
use std::time::{Duration, Instant};

use load::fix_client::FixKey;
use protocol::text::grouped;

use super::compare::{interleaved, median_ratio, microseconds, percentile, verdict};
use super::link::Link;
use super::traders::{Protocol, Request, Trader};
use crate::Result;
use crate::measurements::median;
use crate::server::Server;

/// Each has a symbol of its own, a maker and a taker.
const PAIRS: usize = 4;
/// In a cycle a maker places this many orders. Its taker fills half of them, and it cancels the others.
const ORDERS: usize = 100;
const CYCLE_REQUESTS: u64 = (PAIRS * 2 * ORDERS) as u64;
const WARM_UP_CYCLES: u64 = 5;
/// What a variant does before the next one has its turn.
const CYCLES_PER_TURN: u64 = 10;
const ORDERS_PER_TURN: u64 = 50;
const SUBSCRIBERS: usize = 32;
/// The time that the readers of the log get to finish their work, which counts too.
const SETTLING: Duration = Duration::from_millis(50);
const FIX_ON: &[&str] =
    &["fix.order_entry=127.0.0.1:0", "fix.drop_copy=127.0.0.1:0", "fix.market_data=127.0.0.1:0"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Streams {
    None,
    Json,
    Sbe,
}

struct Variant {
    name: &'static str,
    settings: &'static [&'static str],
    protocol: Protocol,
    streams: Streams,
    /// The highest ratios of its CPU time and of its p50 to those of the first variant.
    targets: [Option<f64>; 2],
}

impl Variant {
    const fn of(
        name: &'static str,
        protocol: Protocol,
        settings: &'static [&'static str],
        targets: [Option<f64>; 2],
    ) -> Variant {
        Variant { name, settings, protocol, streams: Streams::None, targets }
    }

    const fn with(name: &'static str, streams: Streams) -> Variant {
        Variant { name, settings: &[], protocol: Protocol::Json, streams, targets: [None; 2] }
    }
}

/// The last two have subscribers.
const VARIANTS: [Variant; 8] = [
    Variant::of("WebSocket API, JSON", Protocol::Json, &[], [None; 2]),
    Variant::of("the same, FIX ports on", Protocol::Json, FIX_ON, [Some(1.03), None]),
    Variant::of("WebSocket API, SBE", Protocol::Sbe, &[], [Some(1.0), None]),
    Variant::of("Binance FIX", Protocol::BinanceFix, FIX_ON, [Some(1.0); 2]),
    Variant::of("FIX SBE", Protocol::FixSbe, FIX_ON, [Some(0.9); 2]),
    Variant::of("standard FIX", Protocol::StandardFix, FIX_ON, [Some(1.15); 2]),
    Variant::with("JSON", Streams::Json),
    Variant::with("SBE", Streams::Sbe),
];
const STREAM_TARGET: f64 = 0.6;

/// The results of one variant, by round.
#[derive(Default)]
struct Runs {
    cpu_ns: Vec<u64>,
    p50_ns: Vec<u64>,
    /// The stream messages of one run, to all subscribers.
    messages: u64,
}

/// `requests` are sent while CPU time is measured, and `orders` one at a time for their delay.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub(super) fn run(
    rounds: u64,
    requests: u64,
    orders: u64,
    print: &mut dyn FnMut(&str),
) -> Result<()> {
    let cycles = requests.div_ceil(CYCLE_REQUESTS).next_multiple_of(CYCLES_PER_TURN);
    let requests = cycles * CYCLE_REQUESTS;
    print(&format!(
        "server CPU of {} orders and cancels, and p50 from order to report, medians of {rounds} rounds",
        grouped(requests)
    ));
    print(
        "Every client gets its execution reports. The WebSocket API also sends responses (ACK) and balances.",
    );
    let mut runs: [Runs; VARIANTS.len()] = Default::default();
    for round in 1..=rounds {
        eprintln!("round {round} of {rounds}");
        measure(cycles, orders, &mut runs)?;
    }
    let [order_runs @ .., json, sbe] = &runs;
    print_orders(order_runs, requests, print);
    print("");
    print_streams(&runs[0], [json, sbe], print);
    Ok(())
}

fn print_orders(runs: &[Runs], requests: u64, print: &mut dyn FnMut(&str)) {
    let ratio = |values: &[u64], baseline: &[u64], target: Option<f64>| {
        target.map(|target| verdict(median_ratio(values, baseline), target)).unwrap_or_default()
    };
    print(&format!("\n{:<24}{:>10}", "an order or cancel", "CPU ns"));
    for (Variant { name, targets, .. }, Runs { cpu_ns, .. }) in VARIANTS.iter().zip(runs) {
        let (each, ratio) =
            (grouped(median(cpu_ns) / requests), ratio(cpu_ns, &runs[0].cpu_ns, targets[0]));
        print(format!("{name:<24}{each:>10}   {ratio}").trim_end());
    }
    print(&format!("\n{:<24}{:>10}", "from order to report", "p50 us"));
    for (Variant { name, targets, .. }, Runs { p50_ns, .. }) in VARIANTS.iter().zip(runs) {
        let (p50, ratio) =
            (microseconds(median(p50_ns)), ratio(p50_ns, &runs[0].p50_ns, targets[1]));
        print(format!("{name:<24}{p50:>10}   {ratio}").trim_end());
    }
}

/// The cost of streams is the CPU time above that of the same round without subscribers.
fn print_streams(without: &Runs, runs: [&Runs; 2], print: &mut dyn FnMut(&str)) {
    let [json, sbe] = runs.map(|runs| {
        let added = runs
            .cpu_ns
            .iter()
            .zip(&without.cpu_ns)
            .map(|(with, without)| with.saturating_sub(*without));
        added.collect::<Vec<_>>()
    });
    let each = |cpu_ns: &[u64]| grouped(median(cpu_ns) / runs[0].messages);
    print(&format!(
        "{:<24}{:>10}   for each of {SUBSCRIBERS} subscribers",
        "a stream message", "CPU ns"
    ));
    print(&format!("{:<24}{:>10}", "JSON", each(&json)));
    // A difference of 0 is noise, and must not count as a met target.
    let ratio = if sbe.contains(&0) { f64::NAN } else { median_ratio(&sbe, &json) };
    print(&format!("{:<24}{:>10}   {}", "SBE", each(&sbe), verdict(ratio, STREAM_TARGET)));
}

/// Runs one round. The machine's speed changes within seconds, so the variants take many short turns.
fn measure(cycles: u64, orders: u64, runs: &mut [Runs]) -> Result<()> {
    // A process's memory layout makes it a few percent slower or faster, so each round starts new ones.
    let start = |variant: &Variant| {
        let server = Server::start("async", variant.settings)?;
        let mut clients = Clients::connect(&server, variant)?;
        (0..WARM_UP_CYCLES).try_for_each(|_| clients.cycle())?;
        clients.messages = 0;
        Ok((clients, server))
    };
    let mut all: Vec<(Clients, Server)> = VARIANTS.iter().map(start).collect::<Result<_>>()?;
    let before = settled_cpu(&all)?;
    take_turns(&mut all, cycles / CYCLES_PER_TURN, |_, clients| {
        (0..CYCLES_PER_TURN).try_for_each(|_| clients.cycle())
    })?;
    for (at, after) in settled_cpu(&all)?.into_iter().enumerate() {
        runs[at].cpu_ns.push(after.saturating_sub(before[at]).as_nanos() as u64);
        runs[at].messages = all[at].0.messages;
    }
    all.retain(|it| it.0.streams == Streams::None);
    let mut delays = vec![Vec::new(); all.len()];
    take_turns(&mut all, orders.div_ceil(ORDERS_PER_TURN), |at, clients| {
        (0..ORDERS_PER_TURN)
            .try_for_each(|_| order_delay_ns(&mut clients.makers[0]).map(|it| delays[at].push(it)))
    })?;
    runs.iter_mut().zip(delays).for_each(|(runs, it)| runs.p50_ns.push(percentile(&it, 50)));
    Ok(())
}

/// Gives each variant this many turns. Only its server runs meanwhile, because the idle time of the others would move
/// every ratio toward 1.
fn take_turns(
    all: &mut [(Clients, Server)],
    turns: u64,
    mut run: impl FnMut(usize, &mut Clients) -> Result<()>,
) -> Result<()> {
    all.iter_mut().for_each(|it| it.1.set_paused(true));
    for (_, at) in interleaved(turns, all.len()) {
        let (clients, server) = &mut all[at];
        server.set_paused(false);
        run(at, clients).map_err(|error| format!("{}: {error}", VARIANTS[at].name))?;
        server.set_paused(true);
    }
    all.iter_mut().for_each(|it| it.1.set_paused(false));
    Ok(())
}

/// Returns each server's CPU time so far.
fn settled_cpu(all: &[(Clients, Server)]) -> Result<Vec<Duration>> {
    thread::sleep(SETTLING);
    all.iter().map(|it| it.1.cpu_of_threads(None)).collect()
}

/// Places an order and cancels it. Returns the time from the order's write to the read of its report.
fn order_delay_ns(trader: &mut Trader) -> Result<u64> {
    let order = trader.next_number;
    trader.queue(Request::Rest)?;
    let sent_at = Instant::now();
    trader.flush()?;
    let delay = trader.receive(1)?.duration_since(sent_at);
    trader.queue(Request::Cancel(order))?;
    trader.flush()?;
    trader.receive(1)?;
    Ok(delay.as_nanos() as u64)
}

/// All connections to one server. One thread drives them in steps, so every variant gets the same requests.
struct Clients {
    makers: Vec<Trader>,
    takers: Vec<Trader>,
    subscribers: Vec<Link>,
    streams: Streams,
    /// The stream messages that were received.
    messages: u64,
}

impl Clients {
    fn connect(server: &Server, variant: &Variant) -> Result<Clients> {
        let (credentials, symbols) = server.accounts(2 * PAIRS)?;
        let symbols = symbols.get(..PAIRS).ok_or("too few symbols")?;
        let mut makers = Vec::new();
        for (at, credentials) in credentials.into_iter().enumerate() {
            let key = match variant.protocol {
                Protocol::StandardFix => FixKey::Hmac(credentials),
                _ => server.ed25519_key(at + 1)?,
            };
            makers.push(Trader::log_on(
                server,
                variant.protocol,
                key,
                symbols[at % PAIRS].clone(),
            )?);
        }
        let (takers, mut subscribers) = (makers.split_off(PAIRS), Vec::new());
        if variant.streams != Streams::None
            && let FixKey::Ed25519(api_key, _) = server.ed25519_key(1)?
        {
            let (prefix, ticker) = if variant.streams == Streams::Sbe {
                ("/sbe", "bestBidAsk")
            } else {
                ("", "bookTicker")
            };
            let names = symbols
                .iter()
                .map(|it| format!("/{0}@trade/{0}@{ticker}", it.symbol.to_lowercase()));
            let path = format!("{prefix}/ws{}", names.collect::<String>());
            for _ in 0..SUBSCRIBERS {
                subscribers.push(Link::subscriber(server, &path, &api_key)?);
            }
        }
        Ok(Clients { makers, takers, subscribers, streams: variant.streams, messages: 0 })
    }

    fn cycle(&mut self) -> Result<()> {
        let (first, half) = (self.makers[0].next_number, ORDERS / 2);
        send(&mut self.makers, (0..ORDERS).map(|_| Request::Rest))?;
        self.receive([ORDERS, 0], ORDERS)?;
        // A taker's order has two reports, and causes a trade and a new best price.
        send(&mut self.takers, (0..half).map(|_| Request::Take))?;
        self.receive([half, 2 * half], 2 * half)?;
        send(&mut self.makers, (half..ORDERS).map(|at| Request::Cancel(first + at as u64)))?;
        self.receive([half, 0], half)
    }

    /// Reads the reports of each maker and of each taker, and the stream messages of each symbol.
    fn receive(&mut self, reports: [usize; 2], messages: usize) -> Result<()> {
        for (traders, count) in [&mut self.makers, &mut self.takers].into_iter().zip(reports) {
            traders.iter_mut().try_for_each(|trader| trader.receive(count).map(drop))?;
        }
        for subscriber in &mut self.subscribers {
            for _ in 0..PAIRS * messages {
                if subscriber.next_frame()?.1 != (self.streams == Streams::Sbe) {
                    return Err("a stream message has the wrong encoding".into());
                }
                self.messages += 1;
            }
        }
        Ok(())
    }
}

/// Encodes the requests for all traders first, so that the speed of encoding does not pace the server.
fn send(traders: &mut [Trader], requests: impl Iterator<Item = Request> + Clone) -> Result<()> {
    for trader in traders.iter_mut() {
        requests.clone().try_for_each(|request| trader.queue(request))?;
    }
    traders.iter_mut().try_for_each(Trader::flush)
}
