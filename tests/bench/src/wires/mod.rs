//! Benchmark of the wires: how fair multicast and WebSockets are, and what TLS, the ITCH feed, FIX and
//! SBE cost.
//!
//! A new transport of market data is a row in `fairness::TRANSPORTS`, and a new cost a row in `cost::VARIANTS`.
//!
//! The rounds are interleaved.
//!
//! **Fairness.** Eight receivers get the same change of the book: by multicast from the ITCH feed, or by WebSocket
//! from `<s>@orders`. One order or cancel is in flight at a time. Each receiver has a thread that blocks in a read,
//! and the receivers join in a new order in each round. An arrival has two times:
//!
//! - *kernel* is the socket's receive timestamp (`SO_TIMESTAMPNS`). On loopback, Linux stamps a multicast packet
//!   once for all sockets. That spread is therefore always 0, and the benchmark gives no ratio for it.
//! - *thread* is when the read returns. It includes the wait for a core, which eight threads share with the server.
//!
//! The benchmark also prints each receiver's share of first arrivals, and the shares by order of joining. The
//! kernel wakes multicast receivers in a fixed order: on one machine, the second to last to join was first in 41 %
//! of the arrivals.
//!
//! **Neighbors.** The time from sending an order to its multicast message is measured at one receiver: alone, and
//! beside one that never reads and one that loses 40 % of the packets and requests them again.
//!
//! **CPU time** counts all threads of a new server under the workload of the WebSocket API benchmark, at 20,000
//! orders a second and at saturation. The feed sends on two lines and has no receiver.

mod af_xdp;
mod arrivals;
pub mod close;
mod compare;
mod cost;
mod exchange;
mod fairness;
mod link;
mod neighbours;
mod protocols;
mod receivers;
mod traders;

use clap::{Args, ValueEnum};

use crate::{Result, machine};

#[derive(Debug, Args)]
pub struct Arguments {
    /// Only these parts
    #[arg(long = "part", value_enum, default_values_t = Part::value_variants().to_vec())]
    parts: Vec<Part>,
    /// Rounds of each part; each round measures everything that the part compares
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u64).range(1..))]
    rounds: u64,
    /// Messages or orders whose delay is measured, in each round
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u64).range(1..))]
    messages: u64,
    /// Orders a second while CPU time is measured; the highest is more than the exchange can do
    #[arg(long = "rate", default_values_t = [20_000, 200_000], value_parser = clap::value_parser!(u64).range(1..))]
    rates: Vec<u64>,
    /// How long each run under load lasts
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    /// Orders and cancels in each run of the part `protocols`
    #[arg(long, default_value_t = 120_000, value_parser = clap::value_parser!(u64).range(1..))]
    requests: u64,
    /// Set by the part `xdp`, which starts this program again in a network namespace
    #[arg(long, hide = true)]
    in_namespace: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// From the first to the last of 8 receivers, by multicast and by WebSocket
    Fairness,
    /// A multicast receiver alone, and beside a deaf one and one that loses packets
    Neighbours,
    /// CPU time of an order with TLS, and with the ITCH feed
    Cpu,
    /// `outcry itch export` beside `outcry replay`
    Export,
    /// FIX and SBE beside JSON: CPU time and delay of an order, and CPU time of a stream message
    Protocols,
    /// CPU time and delay of a multicast datagram, through AF_XDP and through a UDP socket
    Xdp,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let &Arguments { rounds, messages, seconds, requests, .. } = arguments;
    if arguments.in_namespace {
        return af_xdp::measure(rounds, messages, print);
    }
    print(&machine::describe());
    print("A ratio of delays or costs is the median of the rounds' ratios.");
    let folder = tempfile::tempdir()?;
    for part in &arguments.parts {
        print("");
        match part {
            Part::Fairness => fairness::run(rounds, messages, print)?,
            Part::Neighbours => neighbours::run(rounds, messages, print)?,
            Part::Cpu => cost::cpu(rounds, &arguments.rates, seconds, folder.path(), print)?,
            Part::Export => cost::export(rounds, &arguments.rates, seconds, print)?,
            Part::Protocols => protocols::run(rounds, requests, messages, print)?,
            Part::Xdp => af_xdp::run(rounds, messages, print)?,
        }
    }
    Ok(())
}
