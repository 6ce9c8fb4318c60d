//! The profit and loss of one account, computed exactly, in integers. docs/reference/backtest.md defines each
//! figure.
//!
//! ```text
//! events ─→ EventTracker ─┐
//!                         ├─→ Tracker ─→ Summary (text, JSON), History (curves, fills, trades)
//! history database rows ──┘
//! ```
//!
//! A backtest has a [`WholeTracker`], with one `EventTracker` for spot and one for each futures wallet. A [`Ranking`] has
//! the same for each account.
//!
//! It does no I/O and reads no clock.

mod accounts;
mod early_prices;
mod events;
mod futures;
mod growth;
mod history;
mod holdings;
mod ledger;
mod math;
mod parts;
mod periods;
mod prices;
mod ranking;
mod saved;
mod short_sales;
mod size;
mod size_warnings;
mod source_changes;
mod summary;
#[cfg(test)]
mod tests;
pub mod text;
mod totals;
mod tracker;
mod waiting;
mod whole;

pub use accounts::{TrackedAccount, TrackedAccounts};
pub use events::EventTracker;
pub use futures::FuturesSummary;
pub use history::{Candle, EquityPoint, FillRow, History, ROWS_MAX, RoundTrip, SHARPE_DAYS_MIN};
pub use ledger::LEFTOVER_PARTS;
pub use math::{Ratio, mul_div};
pub use periods::{Period, Periods};
pub use prices::default_quote;
pub use ranking::{
    RANKED_ACCOUNTS_MAX, Ranking, RankingScope, Standing, Standings, TooManyAccounts,
};
pub use saved::{SavedFigures, Unreadable};
pub use short_sales::ShortSalesSummary;
pub use size::Size;
pub use summary::{RejectedOrders, Summary, SymbolSummary, TooLarge};
pub use tracker::{Fill, Tracker};
pub use waiting::Wait;
pub use whole::{Layout, Performance, WholeAccount, WholeTracker};

/// The account that owns the orders of all mirrors.
pub const MIRROR_ACCOUNT: &str = "outcry-mirror";
