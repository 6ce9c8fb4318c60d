//! The faults that a drill can inject, and the failover target for each.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Fault {
    /// Kill the leader with SIGKILL
    Kill,
    /// Pause the leader for one second, and until another node leads
    Pause,
    /// Disconnect the leader from the other nodes for one second, and until another node leads
    Partition,
    /// Block the leader's outgoing messages for one second, and until another node leads; it still receives
    OneWay,
    /// Delay the leader's traffic by 20 ms in both directions, for one second
    Delay,
    /// Transfer leadership to another node
    Transfer,
    /// Kill a follower with SIGKILL
    Follower,
    /// Restart all nodes, one at a time
    RollingRestart,
    /// Disconnect the leader from the other nodes for 10 seconds, and until another node leads
    LongPartition,
    /// Kill the leader and restart it with an empty disk
    WipedDisk,
    /// Set the leader's clock one day ahead for 3 seconds; requires libfaketime
    Clock,
    /// Switch encryption between the nodes on, by restarting one node at a time
    Encryption,
    /// Kill all nodes at once, and discard their shared memory and what is not on disk; requires Linux 6.5
    Power,
}

/// One value of `--fault`: a single fault, or all.
#[derive(Debug, Clone, Copy)]
pub struct Faults(Option<Fault>);

impl Faults {
    pub(super) fn contain(self, fault: Fault) -> bool {
        self.0.is_none_or(|own| own == fault)
    }

    /// Whether it is this fault, and not `all`.
    pub(super) fn names(self, fault: Fault) -> bool {
        self.0 == Some(fault)
    }

    /// The parser for the command line.
    pub fn parser() -> impl TypedValueParser<Value = Faults> {
        let single = Fault::value_variants().iter().filter_map(Fault::to_possible_value);
        let all = PossibleValue::new("all").help("Inject each of these faults in turn");
        let names: Vec<PossibleValue> = single.chain([all]).collect();
        PossibleValuesParser::new(names).map(|name| Faults(Fault::from_str(&name, false).ok()))
    }
}

/// The target time from a fault to the first new response, as p50 and p99 in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FailoverTarget {
    pub(super) p50_us: u64,
    pub(super) p99_us: u64,
}

impl Fault {
    /// The smallest cluster that can recover from it.
    pub(super) const fn nodes_min(self) -> usize {
        match self {
            Fault::Kill | Fault::Pause | Fault::Power => 1,
            // The other nodes must be a majority by themselves.
            Fault::WipedDisk | Fault::Clock | Fault::Encryption => 3,
            _ => 2,
        }
    }

    /// The fault's name in reports.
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
            Fault::LongPartition => "long partition",
            Fault::WipedDisk => "disk wiped",
            Fault::Clock => "wrong clock",
            Fault::Encryption => "encryption turned on",
            Fault::Power => "power failure",
        }
    }

    /// The failover target. `is_busy` means that other programs compete for the CPU.
    pub(super) const fn target(self, is_busy: bool) -> Option<FailoverTarget> {
        let (p50_ms, p99_ms) = match (self, is_busy) {
            (Fault::Kill | Fault::WipedDisk, false) => (10, 60),
            (Fault::Kill | Fault::WipedDisk, true) => (30, 150),
            (Fault::Pause | Fault::Partition | Fault::LongPartition, _) => (150, 250),
            (Fault::Transfer, _) => (3, 10),
            _ => return None,
        };
        Some(FailoverTarget { p50_us: p50_ms * 1_000, p99_us: p99_ms * 1_000 })
    }

    pub(super) const fn kills(self) -> bool {
        matches!(self, Fault::Kill | Fault::Follower | Fault::WipedDisk | Fault::Power)
    }

    /// Whether every node is restarted in turn.
    pub(super) const fn restarts_all(self) -> bool {
        matches!(self, Fault::RollingRestart | Fault::Encryption)
    }

    /// Whether it affects every node, and not one victim.
    pub(super) const fn hits_all(self) -> bool {
        self.restarts_all() || matches!(self, Fault::Power)
    }

    /// Whether the process keeps running during the fault.
    pub(super) const fn leaves_it_alive(self) -> bool {
        matches!(
            self,
            Fault::Partition
                | Fault::OneWay
                | Fault::Delay
                | Fault::Transfer
                | Fault::LongPartition
                | Fault::Clock
        )
    }
}

/// The faults of a drill: each once, in a fixed order.
#[derive(Debug, Default)]
pub(crate) struct FaultPlan {
    pub(crate) faults: Vec<Fault>,
    /// The path of libfaketime, if a fault needs it.
    pub(crate) faketime: Option<PathBuf>,
    /// One sentence for each fault that is not possible.
    pub(crate) left_out: Vec<String>,
    /// One of those was requested by name, so the drill cannot pass.
    pub(crate) lacks_named_fault: bool,
}

/// Selects the faults. `faketime` is the library, or the reason why there is none. `check_power` fails if this machine
/// cannot cut the power, and then the other faults still run. Any other fault that is named must be possible.
pub(crate) fn choose(
    requested: &[Faults],
    nodes: usize,
    faketime: Result<PathBuf>,
    check_power: impl Fn() -> Result<()>,
) -> Result<FaultPlan> {
    let obstacle = |fault: Fault| match fault {
        _ if nodes < fault.nodes_min() => {
            Some(format!("it needs at least {} nodes: raise --nodes", fault.nodes_min()))
        }
        Fault::Clock => faketime.as_ref().err().map(|error| format!("{error:#}")),
        Fault::Power => check_power().err().map(|error| format!("{error:#}")),
        _ => None,
    };
    let mut plan = choose_possible(requested, obstacle)?;
    plan.faketime = faketime.ok().filter(|_| plan.faults.contains(&Fault::Clock));
    Ok(plan)
}

/// As [`choose`]. `obstacle` says why a fault is not possible.
pub(crate) fn choose_possible(
    requested: &[Faults],
    obstacle: impl Fn(Fault) -> Option<String>,
) -> Result<FaultPlan> {
    let mut plan = FaultPlan::default();
    for &fault in Fault::value_variants() {
        if !requested.iter().any(|faults| faults.contain(fault)) {
            continue;
        }
        let Some(why) = obstacle(fault) else {
            plan.faults.push(fault);
            continue;
        };
        let name =
            fault.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default();
        let is_named = requested.iter().any(|faults| faults.names(fault));
        ensure!(!is_named || fault == Fault::Power, "--fault {name} is not possible: {why}");
        plan.lacks_named_fault |= is_named;
        plan.left_out.push(format!("the fault `{name}` is left out: {why}"));
    }
    ensure!(!plan.faults.is_empty(), "nothing to test, because {}", plan.left_out.join("; "));
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::anyhow;

    const ALL: Faults = Faults(None);

    fn found() -> Result<PathBuf> {
        Ok(PathBuf::from("library"))
    }

    #[test]
    fn an_impossible_fault_is_an_error_if_named_and_reported_as_left_out_of_all() {
        let choose =
            |faults: &[Faults], nodes, faketime| choose(faults, nodes, faketime, || Ok(()));
        let clock = Faults(Some(Fault::Clock));
        let missing = || Err(anyhow!("install it"));
        let error = choose(&[ALL, clock], 3, missing()).unwrap_err().to_string();
        assert_eq!(error, "--fault clock is not possible: install it");
        let plan = choose(&[ALL], 3, missing()).unwrap();
        assert_eq!(plan.left_out, ["the fault `clock` is left out: install it"]);
        assert_eq!(plan.faults.len(), Fault::value_variants().len() - 1);
        let of_one_node = [Fault::Kill, Fault::Pause, Fault::Power];
        assert_eq!(choose(&[ALL], 1, found()).unwrap().faults, of_one_node);
        assert!(choose(&[Faults(Some(Fault::WipedDisk))], 2, found()).is_err());
        assert!(choose(&[clock], 3, found()).unwrap().faketime.is_some());
        assert!(choose(&[Faults(Some(Fault::Kill))], 3, found()).unwrap().faketime.is_none());
    }

    #[test]
    fn a_power_failure_that_the_machine_cannot_simulate_is_left_out() {
        let choose = |faults: &[Faults]| choose(faults, 3, found(), || Err(anyhow!("old kernel")));
        let power = Faults(Some(Fault::Power));
        let plan = choose(&[Faults(Some(Fault::Kill)), power]).unwrap();
        assert_eq!(plan.faults, [Fault::Kill]);
        assert_eq!(plan.left_out, ["the fault `power` is left out: old kernel"]);
        assert!(plan.lacks_named_fault && !choose(&[ALL]).unwrap().lacks_named_fault);
        assert!(choose(&[power]).unwrap_err().to_string().starts_with("nothing to test"));
    }
}
