//! The model's state of short sales: margin rates, lending terms, debts and pending buy-ins.

use std::collections::{BTreeMap, BTreeSet};

use protocol::short_sales::{BuyInSet, LendingTerms, MarginRates};
use protocol::{AccountId, AssetId, InstrumentId, Side};

#[derive(Clone, Default)]
pub(super) struct ShortSales {
    pub(super) rates: MarginRates,
    pub(super) terms: BTreeMap<InstrumentId, LendingTerms>,
    pub(super) debts: BTreeMap<(AccountId, AssetId), i128>,
    /// By account and by the asset of the shares.
    pub(super) buy_ins: BTreeMap<(AccountId, AssetId), BuyInSet>,
    /// The accounts and currencies of the pending margin calls.
    pub(super) calls: BTreeSet<(AccountId, AssetId)>,
    /// The accounts and currencies whose maintenance margin this command has to check.
    pub(super) to_check: BTreeSet<(AccountId, AssetId)>,
    pub(super) closed: BTreeMap<(AccountId, InstrumentId, Side), Closing>,
    /// Set while a revert places an order again.
    pub(super) is_restoring: bool,
}

/// The fills that have closed shares.
#[derive(Clone, Copy)]
pub(super) struct Closing {
    /// Before the first of them.
    pub(super) closable: i128,
    pub(super) has_buy_in: bool,
    /// All were of limit orders that may rest.
    pub(super) spares_others: bool,
}

/// When an order asks for funds.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Occasion {
    /// It is new, changed or activated.
    Entry,
    Trigger,
}
