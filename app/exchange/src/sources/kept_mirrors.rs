//! The live mirrors of a data folder stay. Other prices for a symbol would cancel its orders and begin profit and loss
//! anew, so a folder in which users have traded takes no other source.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, bail};
use engine::Engine;
use live_feed::known_sources::KnownSources;
use node::NodeFile;
use node::offline::Folder;
use node::venue::VenueState;
use protocol::{AccountId, Amount, AssetId, TransferDirection};

use super::source_change;
use crate::demo;
use crate::market_flags::Markets;

/// Gives a start without `--mirror` the mirrors of the last start.
pub(crate) fn with_last_mirrors(markets: &Markets, data: &Path) -> Markets {
    let mut markets = markets.clone();
    if markets.mirror.is_empty() && markets.market.is_empty() {
        let last = KnownSources::read(data).flags;
        markets.mirror = last.mirror;
        markets.futures = last.futures;
    }
    markets
}

/// Errors: with the `wanted` mirrors a symbol would get its prices from elsewhere, and a user has traded.
pub(crate) fn check_sources_stay(wanted: &KnownSources, data: &Path) -> Result<()> {
    let before = KnownSources::read(data);
    if wanted.by_symbol() == before.by_symbol() || !NodeFile::exists(data) {
        return Ok(());
    }
    let engine = Folder::open(data)?.latest()?;
    let state = VenueState::of(&engine);
    let Some(change) = first_change(wanted, &before, &state) else { return Ok(()) };
    if !has_a_user_traded(&engine, &state) {
        return Ok(());
    }
    bail!(
        "{change}, or name a new folder with --data. Users have traded in {}, and other prices would cancel their \
         orders and falsify their profit",
        data.display()
    )
}

/// Says what a symbol follows now, and how to keep that.
fn first_change(
    wanted: &KnownSources,
    before: &KnownSources,
    state: &VenueState,
) -> Option<String> {
    let wanted = wanted.by_symbol();
    let before = before.by_symbol();
    let live = Vec::from_iter(source_change::live_mirrors(state));
    state.instruments.keys().find_map(|symbol| {
        let wanted = wanted.get(symbol.as_str());
        if live.contains(symbol) {
            // A fork has no record of its sources.
            let source = before.get(symbol.as_str()).filter(|source| wanted != Some(source))?;
            return Some(format!(
                "{symbol} follows {source}: start with --mirror {source} as before"
            ));
        }
        let has_prices =
            state.price_models.contains_key(symbol) || state.last_price(symbol).is_some();
        let source = wanted.filter(|_| has_prices)?;
        Some(format!("{symbol} has prices of its own: leave --mirror {source} out"))
    })
}

/// Whether a user's account has an open order, or another balance than what was paid in.
fn has_a_user_traded(engine: &Engine, state: &VenueState) -> bool {
    let users = demo::accounts_of_users(state);
    let mut paid_in = BTreeMap::<(AccountId, AssetId), Amount>::new();
    for transfer in state.transfers.values() {
        let is_deposit = transfer.direction == TransferDirection::Deposit;
        let amount = if is_deposit { transfer.amount } else { -transfer.amount };
        *paid_in.entry((transfer.account, transfer.asset)).or_default() += amount;
    }
    let has_other_balance = |account: AccountId| {
        state.assets().any(|asset| {
            let (free, locked) = engine.balance(account, asset);
            free + locked != paid_in.get(&(account, asset)).copied().unwrap_or_default()
        })
    };
    engine.open_orders().iter().any(|open| users.contains(&open.request.account))
        || users.iter().copied().any(has_other_balance)
}
