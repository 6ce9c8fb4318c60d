//! The changes of the file that orders, positions or loans can prevent.

use node::venue::VenueState;
use protocol::command::AccountName;
use protocol::instrument::Symbol;

use super::in_use::Obstacle;
use super::names::{KeyText, name};
use crate::changes::schedule_of;
use crate::item::Item;
use crate::venue::Venue;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Deletion(Item),
    /// `short_sales = false`.
    EndOfShortSales(AccountName),
    /// The calendar is removed, or loses its trading days.
    EndOfTradingDays(Symbol),
    /// Another zone can end the current trading day.
    TimeZone(Symbol),
    /// A pair becomes a stock, or the reverse.
    Kind(Symbol),
}

impl Change {
    pub(super) fn item(self) -> Item {
        match self {
            Change::Deletion(item) => item,
            Change::EndOfShortSales(name) => Item::ShortSales(name),
            Change::EndOfTradingDays(symbol) | Change::TimeZone(symbol) => Item::Calendar(symbol),
            Change::Kind(symbol) => Item::Instrument(symbol),
        }
    }

    /// What the file has deleted or edited.
    pub(super) fn subject(self, state: &VenueState) -> String {
        match self {
            Change::TimeZone(symbol) => format!("`calendar.time_zone` of {symbol}"),
            Change::Kind(symbol) => format!("`stock` of {symbol}"),
            _ => name(self.item(), state, KeyText::Beginning),
        }
    }
}

#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) change: Change,
    pub(super) subject: String,
    pub(super) obstacles: Vec<Obstacle>,
    /// The log shows that a cluster has agreed on this change.
    pub(super) is_recorded: bool,
}

impl Waiting {
    pub(super) fn is_deletion(&self) -> bool {
        matches!(self.change, Change::Deletion(_))
    }
}

/// The edits that can have an obstacle.
pub(super) fn edits(changed: &Venue, state: &VenueState) -> Vec<Change> {
    let mut edits = Vec::new();
    for account in &changed.accounts {
        let current = state.accounts.get(&account.name);
        if account.short_sales == Some(false) && current.is_some_and(|own| own.may_sell_short()) {
            edits.push(Change::EndOfShortSales(account.name));
        }
    }
    for instrument in &changed.instruments {
        let symbol = instrument.definition.symbol;
        let Some(definition) = state.instruments.get(&symbol) else { continue };
        if instrument.contract.is_none()
            && instrument.definition.is_stock() != definition.is_stock()
        {
            edits.push(Change::Kind(symbol));
        }
        let Some(wanted) = &instrument.calendar else { continue };
        let current = schedule_of(&symbol, state);
        if current.has_trading_days && !wanted.has_trading_days {
            edits.push(Change::EndOfTradingDays(symbol));
        } else if current.has_trading_days && wanted.calendar.zone != current.calendar.zone {
            edits.push(Change::TimeZone(symbol));
        }
    }
    edits
}
