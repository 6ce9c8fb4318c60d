//! Changes of the configuration in a cluster. The leader applies them when all members have them, which may be long
//! after a node's start.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use bus::Slot;
use cli_support::Signals;
use node::seal::{Sealer, random_bytes};
use node::venue::{self, VenueState};
use node::{NodeHandle, RunningNode};
use protocol::command::account_permission;
use protocol::rules::{
    RULES_BNB, RULES_FUTURES, RULES_PRICE_MODELS, RULES_SHORT_SALES, RULES_STOCK_EXCHANGE,
    RULES_STOCK_OPERATIONS, RULES_TRADING_DAYS,
};
use protocol::{Command, Stamp};
use tracing::{error, info, warn};

use super::pipeline::may_go_on;
use super::run_state::RunState;
use super::start::Startup;

/// A change that has not been executed by then is dropped.
const CHANGES_TIMEOUT: Duration = Duration::from_secs(10);
/// A node compares its configuration with the venue at this interval.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Changes that wait while the node serves.
pub(super) struct PendingChanges {
    /// Its reader is at the end of the events that `state` has.
    slot: Slot,
    state: VenueState,
    stamp: Stamp,
    sealer: Arc<Sealer>,
    check_at: Instant,
}

impl PendingChanges {
    pub(super) fn new(
        slot: Slot,
        (state, stamp): (VenueState, Stamp),
        sealer: &Arc<Sealer>,
    ) -> PendingChanges {
        PendingChanges { slot, state, stamp, sealer: Arc::clone(sealer), check_at: Instant::now() }
    }

    /// Follows the venue, and lets the leader apply the changes once the members agree. Returns itself until then.
    pub(super) fn poll(
        mut self,
        start: &Startup<'_>,
        run: &RunState,
        running: &RunningNode,
        signals: &Signals,
    ) -> Result<Option<PendingChanges>> {
        self.slot.poll(|seen| {
            self.state.apply(seen.event);
            self.stamp = seen.command.stamp;
            Ok(())
        })?;
        let (node, now) = (running.handle(), Instant::now());
        if now < self.check_at {
            return Ok(Some(self));
        }
        self.check_at = now + CHECK_INTERVAL;
        let missing = start.missing(&self.state, &self.sealer, true);
        if let Ok(missing) = &missing
            && !missing.is_empty()
            && !(is_leader(&node) && node.is_same_venue())
        {
            run.has_pending_changes.store(count_changes(missing) > 0, Ordering::Relaxed);
            return Ok(Some(self));
        }
        let applied = match applicable(start, (&self.state, &self.sealer), &node) {
            Ok(changes) if changes.is_empty() => Ok(()),
            Ok(mut changes) => {
                info!("all members have the same configuration now, so it is applied");
                set_deadline(&mut changes, self.stamp);
                venue::set_up(self.slot, u64::from_le_bytes(random_bytes()?), &changes, || {
                    thread::sleep(Duration::from_millis(1));
                    ensure!(now.elapsed() < CHANGES_TIMEOUT, venue::SetUpExpired);
                    may_go_on(running, signals)
                })
            }
            Err(error) => Err(error),
        };
        run.has_pending_changes.store(applied.is_err(), Ordering::Relaxed);
        applied.unwrap_or_else(|error| error!("the configuration is not applied: {error:#}"));
        Ok(None)
    }
}

pub(super) fn is_leader(node: &NodeHandle) -> bool {
    node.cluster_view().is_some_and(|view| view.status.is_leader)
}

fn is_bookkeeping(command: &Command) -> bool {
    matches!(command, Command::SetRules(_) | Command::RecordConfiguration(_))
}

fn needs_short_sales(command: &Command) -> bool {
    match command {
        Command::DefineAccount(define) => define.permissions & account_permission::SHORT_SALES != 0,
        other => matches!(other, Command::SetMarginRates(_) | Command::SetLendingTerms(_)),
    }
}

/// The number of commands that change the venue for its users.
pub(super) fn count_changes(commands: &[Command]) -> usize {
    commands.iter().filter(|command| !is_bookkeeping(command)).count()
}

/// The missing commands that every member can execute.
pub(super) fn applicable(
    start: &Startup<'_>,
    (state, sealer): (&VenueState, &Sealer),
    node: &NodeHandle,
) -> Result<Vec<Command>> {
    // A member that is down reports no version, but it must know the rules that are in force.
    let rules = node.common_rules().max(state.rules.unwrap_or(0));
    let has_contracts = start.config.venue.contracts().next().is_some();
    let lacks_futures = has_contracts && rules < RULES_FUTURES;
    if lacks_futures {
        warn!("the contracts are not defined yet: upgrade all nodes, then restart each once more");
    }
    let mut missing = start.missing(state, sealer, !lacks_futures)?;
    // Older nodes cannot read these. After an upgrade the leader sets the rules, and the next start records.
    if rules < engine::RULES_VERSION {
        missing.retain(|command| !is_bookkeeping(command));
    }
    let has_days = missing.iter().any(|command| matches!(command, Command::SetTradingDays(_)));
    ensure!(
        !has_days || rules >= RULES_TRADING_DAYS,
        "`trading_days` needs outcry 0.9 on every node: upgrade them before you change the configuration"
    );
    ensure!(
        rules >= RULES_STOCK_OPERATIONS || !missing.iter().any(needs_stock_operations),
        "`holiday_rules` and `generated.intraday` need outcry 0.10 on every node: upgrade them before you change \
         the configuration"
    );
    ensure!(
        rules >= RULES_SHORT_SALES || !missing.iter().any(needs_short_sales),
        "`short_sales`, `borrow_fee`, `borrowable` and [margin] need outcry 0.11 on every node: upgrade them before \
         you change the configuration"
    );
    if rules < RULES_STOCK_EXCHANGE {
        missing = missing.into_iter().map(for_older_rules).collect::<Result<_>>()?;
    }
    if rules < RULES_BNB {
        missing
            .retain(|it| !matches!(it, Command::SetBnbBurn(_) | Command::SetSyntheticHistory(_)));
    }
    if rules < RULES_PRICE_MODELS {
        let generated = Vec::from_iter(missing.iter().filter_map(|command| match command {
            Command::SetPriceModel(set) => Some(set.symbol),
            _ => None,
        }));
        missing.retain(|command| match command {
            Command::SetPriceModel(_) | Command::DefineAsset(_) => false,
            Command::SetMirror(set) => !generated.contains(&set.symbol),
            _ => true,
        });
    }
    Ok(missing)
}

fn needs_stock_operations(command: &Command) -> bool {
    match command {
        Command::SetTradingDays(set) => set.plain.calendar.has_nyse_holidays(),
        Command::SetTradingCalendar(set) => set.calendar.has_nyse_holidays(),
        Command::SetPriceModel(set) => set.model.has_session(),
        _ => false,
    }
}

/// Leaving out such a command would open a market at the wrong time, or charge the wrong asset.
fn for_older_rules(command: Command) -> Result<Command> {
    const ADVICE: &str =
        "needs outcry 0.8 on every node: upgrade them before you change the configuration";
    match command {
        Command::SetTradingCalendar(set) => match set.for_older_rules() {
            Some(older) => Ok(older.into()),
            None => bail!("the calendar of {} {ADVICE}", set.symbol),
        },
        Command::SetCommissionAsset(_) => bail!("`fees.asset` {ADVICE}"),
        other => Ok(other),
    }
}

pub(super) fn set_deadline(changes: &mut [Command], now: Stamp) {
    let deadline = Stamp(now.0 + CHANGES_TIMEOUT.as_nanos() as u64);
    changes.iter_mut().for_each(|it| it.envelope_mut().deadline = deadline);
}
