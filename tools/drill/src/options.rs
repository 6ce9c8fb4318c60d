//! What a drill is asked to do, as its command line says it.

use std::ffi::OsString;
use std::path::PathBuf;
use std::str::FromStr;

use clap::{Args, ValueEnum};
use cli_support::open::path_parser;

use crate::fault::Faults;

#[derive(Debug, Args)]
pub struct DrillBot {
    /// Which addresses the bot is told, as BASE_HTTP and BASE_WS
    #[arg(long, value_enum, default_value = "one")]
    pub connect: Connect,
    /// What is done to the nodes
    #[arg(long, default_value = "kill", value_parser = Faults::parser())]
    pub fault: Vec<Faults>,
    /// How often each fault is made
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub runs: u32,
    /// From fault to fault: in this time the bot has to place an order again
    #[arg(long, value_name = "SECONDS", default_value_t = 10)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=3_600))]
    pub every: u64,
    /// The bot, with its arguments; it finds addresses and keys in its environment
    #[arg(last = true, required = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

#[derive(Debug, Args)]
pub struct Failover {
    /// How many nodes; of one alone: what a crash and a restart cost
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// Nodes of your own instead: where they are, and the commands that kill and start them
    #[arg(long, value_name = "FILE", conflicts_with = "nodes", value_parser = path_parser())]
    pub cluster: Option<PathBuf>,
    /// How often each fault is made
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub runs: u32,
    /// What is done to them
    #[arg(long, default_value = "kill", value_parser = Faults::parser())]
    pub fault: Vec<Faults>,
    /// Orders a second of all traders together
    #[arg(long, value_name = "RATE", default_value_t = 1_000)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub load: u32,
    /// Busy loops beside the nodes, as other programs would be
    #[arg(long, value_name = "LOOPS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=64))]
    pub busy: u32,
    /// Write a page (.html), a document (.json) or a JUnit suite (.xml)
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
    /// Exit 1 also when something took longer than is aimed at
    #[arg(long)]
    pub aims: bool,
}

/// What the bot is told.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Connect {
    /// One address, behind which a node answers as long as any does
    One,
    /// The addresses of all nodes: it has to find one that answers
    All,
}

/// A file for a report, in the form that its name asks for.
#[derive(Debug, Clone)]
pub struct ReportFile {
    pub(crate) path: PathBuf,
    pub(crate) form: Form,
}

impl FromStr for ReportFile {
    type Err = &'static str;

    fn from_str(path: &str) -> Result<ReportFile, &'static str> {
        let path = PathBuf::from(path);
        let form = match path.extension().and_then(|it| it.to_str()) {
            Some("html") => Form::Page,
            Some("json") => Form::Document,
            Some("xml") => Form::Suite,
            _ => return Err("a report is .html, .json or .xml"),
        };
        Ok(ReportFile { path, form })
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Form {
    Page,
    Document,
    Suite,
}
