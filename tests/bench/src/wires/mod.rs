//! Benchmark of the wires: FIX and SBE beside JSON, and AF_XDP beside a UDP socket. The rounds are interleaved.

mod af_xdp;
pub mod close;
mod compare;
mod link;
mod protocols;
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
    /// Orders and cancels in each run of the part `protocols`
    #[arg(long, default_value_t = 120_000, value_parser = clap::value_parser!(u64).range(1..))]
    requests: u64,
    /// Set by the part `xdp`, which starts this program again in a network namespace
    #[arg(long, hide = true)]
    in_namespace: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// FIX and SBE beside JSON: CPU time and delay of an order, and CPU time of a stream message
    Protocols,
    /// CPU time and delay of a multicast datagram, through AF_XDP and through a UDP socket
    Xdp,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let &Arguments { rounds, messages, requests, .. } = arguments;
    if arguments.in_namespace {
        return af_xdp::measure(rounds, messages, print);
    }
    print(&machine::describe());
    print("A ratio of delays or costs is the median of the rounds' ratios.");
    for part in &arguments.parts {
        print("");
        match part {
            Part::Protocols => protocols::run(rounds, requests, messages, print)?,
            Part::Xdp => af_xdp::run(rounds, messages, print)?,
        }
    }
    Ok(())
}
