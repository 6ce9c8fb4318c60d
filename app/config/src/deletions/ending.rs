//! Decides how each kind of deleted item is removed, disabled or reset to its default.

use anyhow::Result;
use gateway_core::calendar::Schedule;
use node::venue::{Rates, VenueState};
use protocol::FeeScope;
use protocol::command::{FieldChecksums, TradingRules};
use protocol::instrument::Symbol;
use protocol::mirror::MirrorPolicy;
use protocol::short_sales::{LendingTerms, MarginRates};

use crate::changes::{Changes, calendar_checksum, schedule_of};
use crate::contract::DEFAULT_RATES;
use crate::fields::{Fields, checksum};
use crate::item::Item;

/// The value of a deleted item. Those with fields keep the ones that the admin API has set.
#[derive(Debug, Clone, Copy)]
pub(super) enum Ending {
    /// The whole item ends, or returns to its default.
    Whole,
    Trading(TradingRules),
    Lending(LendingTerms),
    Margin(MarginRates),
    Mirror(MirrorPolicy),
    /// The default rates of the venue or of a contract. Others have none.
    Rates(Rates),
}

impl Ending {
    /// `record` has the checksums of the values that came from the file; without it all count as such. Returns `None`
    /// if nothing of them is in force.
    pub(super) fn of(
        item: Item,
        record: Option<FieldChecksums>,
        changes: &Changes<'_>,
    ) -> Result<Option<Ending>> {
        let state = changes.state();
        let is_from_file =
            |checksums: &[u32]| record.is_none_or(|file| file.starts_with(checksums));
        let ends_whole = match item {
            Item::Trading(symbol) => {
                let current = state.trading.get(&symbol).copied().unwrap_or_default();
                return Ok(reset(current, TradingRules::default(), record).map(Ending::Trading));
            }
            Item::Lending(symbol) => {
                let current = state.lending_terms(&symbol);
                return Ok(reset(current, LendingTerms::default(), record).map(Ending::Lending));
            }
            Item::Margin => {
                let rates = reset(state.margin_rates, MarginRates::default(), record);
                return Ok(rates.map(Ending::Margin));
            }
            Item::Mirror(symbol) => {
                let policy = reset(state.mirrors[&symbol], MirrorPolicy::CONSERVATIVE, record);
                return Ok(policy.map(Ending::Mirror));
            }
            // The admin API replaces fees, risk limits and calendars as a whole.
            Item::Fees(scope, name) => {
                let current = state.fees(scope, &name).unwrap_or_default();
                let ends = is_from_file(&current.checksums());
                if let Some(default) = default_rates(scope, &name, state) {
                    return Ok((ends && current != default).then_some(Ending::Rates(default)));
                }
                ends
            }
            Item::Risk(account, symbol) => {
                is_from_file(&state.risk[&(account, symbol)].checksums())
            }
            Item::Calendar(symbol) => {
                let current = schedule_of(&symbol, state);
                current != Schedule::of(None, None) && is_from_file(&[calendar_checksum(&current)])
            }
            Item::BnbBurn(_) | Item::ShortSales(_) => is_from_file(&[checksum(&[true.into()])]),
            Item::Key(key) => match record {
                Some(record) => changes.has_recorded_material(&key, &record)?,
                None => true,
            },
            _ => true,
        };
        Ok(ends_whole.then_some(Ending::Whole))
    }
}

/// Returns the fields that came from the file to their defaults. `None` if that changes nothing.
fn reset<T: Fields<N> + Copy, const N: usize>(
    current: T,
    default: T,
    record: Option<FieldChecksums>,
) -> Option<T> {
    let checksums = current.checksums();
    let is_from_file =
        std::array::from_fn(|at| record.is_none_or(|file| file[at] == checksums[at]));
    Some(current.with(&default, is_from_file)).filter(|value| *value != current)
}

fn default_rates(scope: FeeScope, name: &Symbol, state: &VenueState) -> Option<Rates> {
    match scope {
        FeeScope::Venue => Some(Rates::default()),
        FeeScope::Instrument if state.contracts.contains_key(name) => Some(DEFAULT_RATES),
        FeeScope::Instrument | FeeScope::Account => None,
    }
}
