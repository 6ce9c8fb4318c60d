//! What can go wrong on purpose, and what is aimed at when it does.

use anyhow::{Result, ensure};
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Fault {
    /// kill -9 of the node that leads
    Kill,
    /// The node that leads stands still for a second
    Pause,
    /// The node that leads is cut off for a second
    Partition,
    /// For a second nobody hears the node that leads, and it hears all
    OneWay,
    /// For a second all from and to the node that leads comes 20 ms late
    Delay,
    /// Another node is asked to lead
    Transfer,
    /// kill -9 of a node that does not lead
    Follower,
    /// Each node is stopped and started again, one after the other
    RollingRestart,
}

/// What was asked for: one, or all.
#[derive(Debug, Clone, Copy)]
pub struct Faults(Option<Fault>);

impl Faults {
    pub(super) fn contain(self, fault: Fault) -> bool {
        self.0.is_none_or(|own| own == fault)
    }

    pub(super) const fn are_all(self) -> bool {
        self.0.is_none()
    }

    /// Of the command line.
    pub fn parser() -> impl TypedValueParser<Value = Faults> {
        let single = Fault::value_variants().iter().filter_map(Fault::to_possible_value);
        let all = PossibleValue::new("all").help("Each of these in turn");
        let names: Vec<PossibleValue> = single.chain([all]).collect();
        PossibleValuesParser::new(names).map(|name| Faults(Fault::from_str(&name, false).ok()))
    }
}

/// The first new answer, as p50 and p99 in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Aim {
    pub(super) p50_us: u64,
    pub(super) p99_us: u64,
}

impl Fault {
    /// A node without others can only die, or stand still.
    pub(super) const fn needs_others(self) -> bool {
        !matches!(self, Fault::Kill | Fault::Pause)
    }

    /// For a table that anybody can read.
    pub(super) const fn title(self) -> &'static str {
        match self {
            Fault::Kill => "leader killed",
            Fault::Pause => "leader frozen",
            Fault::Partition => "leader cut off",
            Fault::OneWay => "leader not heard",
            Fault::Delay => "slow network",
            Fault::Transfer => "planned hand-over",
            Fault::Follower => "follower killed",
            Fault::RollingRestart => "rolling restart",
        }
    }

    /// `is_busy`: other programs want the processor, too.
    pub(super) const fn aim(self, is_busy: bool) -> Option<Aim> {
        let (p50_ms, p99_ms) = match (self, is_busy) {
            (Fault::Kill, false) => (10, 60),
            (Fault::Kill, true) => (30, 150),
            (Fault::Pause | Fault::Partition, _) => (150, 250),
            (Fault::Transfer, _) => (3, 10),
            _ => return None,
        };
        Some(Aim { p50_us: p50_ms * 1_000, p99_us: p99_ms * 1_000 })
    }

    /// Does the process go on while the fault lasts?
    pub(super) const fn leaves_it_alive(self) -> bool {
        matches!(self, Fault::Partition | Fault::OneWay | Fault::Delay | Fault::Transfer)
    }
}

/// What is to be done to so many nodes: each once, in a fixed order.
pub(crate) fn chosen(asked: &[Faults], nodes: usize) -> Result<Vec<Fault>> {
    let is_wanted = |fault: &Fault| asked.iter().any(|it| it.contain(*fault));
    let is_all = asked.iter().any(|it| it.are_all());
    let wanted = Fault::value_variants().iter().copied().filter(is_wanted);
    let (impossible, possible): (Vec<_>, Vec<_>) =
        wanted.partition(|fault| nodes == 1 && fault.needs_others());
    ensure!(is_all || impossible.is_empty(), "a node alone can be killed or paused");
    Ok(possible)
}
