//! The figures that only an account with short sales has.

use protocol::Amount;
use rkyv::{Archive, Deserialize, Serialize};

/// What borrowing has cost an account, and what it owns and owes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct ShortSalesSummary {
    /// In the quote asset of the report. They are no part of the commissions.
    pub borrow_fees: Amount,
    pub margin_calls: u64,
    /// The orders with which the exchange has bought shares back.
    pub buy_ins: u64,
    /// Each asset's balance less its debt, unless that is 0.
    pub net_balances: Vec<(String, Amount)>,
}
