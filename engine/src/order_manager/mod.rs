//! The order manager: validates orders, runs the pre-trade risk checks, holds funds, and tracks each order
//! from acceptance to close. [`crate::matching`] decides what trades.
//!
//! Start with `check` (every rejection, in Binance's order) and `place` (the lifecycle of an accepted order).
//!
//! | files | purpose |
//! |---|---|
//! | `check`, `funds`, `draft`, `filters`, `rules`, `divisor`, `risk` | validation, instrument filters, risk limits |
//! | `place`, `change`, `modify`, `cancel`, `close` | the order lifecycle: new, amend, replace, cancel, expire |
//! | `ledger`, `hold`, `transfer` | balances, funds held for open orders, deposits and withdrawals |
//! | `lists`, `contingency` | order lists such as OCO and OTO |
//! | `stops`, `trailing` | stop orders and trailing stops |
//! | `orders`, `chains`, `table`, `closed_client_ids` | open orders, their indexes, reserved client ids |

pub(crate) mod cancel;
pub(crate) mod chains;
mod change;
mod check;
pub(crate) mod close;
pub(crate) mod closed_client_ids;
pub(crate) mod contingency;
pub(crate) mod divisor;
pub(crate) mod draft;
pub(crate) mod extra;
pub(crate) mod filters;
pub(crate) mod funds;
mod hold;
pub(crate) mod ledger;
pub(crate) mod lists;
mod modify;
pub(crate) mod orders;
mod place;
pub(crate) mod risk;
pub(crate) mod rules;
pub(crate) mod stops;
pub(crate) mod table;
pub(crate) mod trailing;
mod transfer;
