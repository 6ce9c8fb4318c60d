//! A start at which a symbol gets its prices from elsewhere than before: from a live venue in place of the demo's
//! generator, or the reverse. The demo's orders were placed for the old prices, and would be filled by the jump.
//! [`super::kept_mirrors`] allows it only while no user has traded, and for a recording or a fork.

use std::collections::BTreeSet;

use anyhow::Result;
use node::venue::VenueState;
use protocol::command::{AccountName, MassCancel};
use protocol::instrument::Symbol;
use protocol::mirror::{SetMirror, WithdrawMirror};
use protocol::{Command, Envelope, MassCancelCause, Text};
use tracing::info;

use crate::demo;
use crate::sources::Sources;

pub(crate) struct SourceChanges {
    /// They come before all other commands about mirrors.
    pub(crate) commands: Vec<Command>,
    /// The mirrors that the commands end, so that readers of the log see where their new source begins.
    pub(crate) ended: BTreeSet<Symbol>,
}

pub(crate) fn live_mirrors(state: &VenueState) -> impl Iterator<Item = Symbol> {
    state.mirrors.keys().copied().filter(|symbol| !state.price_models.contains_key(symbol))
}

/// The mirrors that this start would end or begin. The log shows them also when the primary is lost.
pub(crate) fn differences(sources: Option<&Sources>, state: &VenueState) -> Vec<String> {
    let logged = BTreeSet::from_iter(live_mirrors(state));
    let instruments = sources.iter().flat_map(|sources| &sources.instruments);
    let wanted = BTreeSet::from_iter(instruments.map(|instrument| instrument.symbol));
    let ended = logged.difference(&wanted).map(|symbol| format!("no --mirror for {symbol}"));
    let begun = wanted.difference(&logged).map(|symbol| format!("a further --mirror for {symbol}"));
    ended.chain(begun).collect()
}

/// For a start that applies no configuration. Orders must not trade with the books that the last run left.
pub(crate) fn withdraw_live_mirrors(state: &VenueState) -> Result<Vec<Command>> {
    let envelope = Envelope::INTERNAL;
    let reason = Text::new("the exchange has started")?;
    let withdraw = |symbol| WithdrawMirror { envelope, symbol, reason, keeps_orders: false }.into();
    Ok(live_mirrors(state).map(withdraw).collect())
}

pub(crate) fn plan(sources: Option<&Sources>, state: &VenueState) -> SourceChanges {
    let live = sources.filter(|sources| sources.recorded_from.is_none());
    let mut changes = SourceChanges { commands: Vec::new(), ended: BTreeSet::new() };
    let envelope = Envelope::INTERNAL;
    for (instrument, symbol) in state.symbols() {
        let policy =
            state.mirrors.get(&symbol).filter(|_| !state.price_models.contains_key(&symbol));
        let is_live =
            live.is_some_and(|live| live.instruments.iter().any(|mirror| mirror.symbol == symbol));
        let is_replaced = live.is_some_and(|live| live.replaced.contains(&symbol));
        if policy.is_some() == is_live && !is_replaced {
            continue;
        }
        let accounts = demo::USERS
            .iter()
            .filter_map(|(name, _)| state.accounts.get(&AccountName::new(name).ok()?));
        let cause = MassCancelCause::Administrator;
        let cancels =
            accounts.map(|account| MassCancel { envelope, account: account.id, instrument, cause });
        changes.commands.extend(cancels.map(Command::from));
        if let Some(&policy) = policy.filter(|_| is_replaced) {
            changes
                .commands
                .push(SetMirror { envelope, symbol, account: Text::EMPTY, policy }.into());
            changes.ended.insert(symbol);
        }
        if !is_live {
            info!("{symbol} is no longer mirrored");
        }
    }
    changes
}
