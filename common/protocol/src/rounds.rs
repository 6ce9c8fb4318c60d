//! Rounds: the periods for which accounts are scored (docs/guides/several-bots.md). The engine only writes the start of a
//! round into the event log.

use crate::envelope::Envelope;
use crate::ids::AccountId;
use crate::request::{AccountName, TransferId};

/// The beginning of the transfer ids of an account's configured `balances`.
pub const CONFIGURED_FUNDS: &str = "open/";
/// The same for the funds of the flag `--funds`.
pub const CHOSEN_FUNDS: &str = "--funds/";
/// The same for the cash of the flag `--short-sales`.
pub const SHORT_SELLERS_FUNDS: &str = "--short-sales/";
/// The same for what a demo gives its accounts of each generated or mirrored asset.
pub const MARKET_FUNDS: &str = "mirror/";
/// The same for the funds of `outcry account add`.
pub const ADDED_FUNDS: &str = "account-add/";

/// Whether a reset gives the account this deposit again.
pub fn is_starting_funds(transfer: &TransferId) -> bool {
    let prefixes = [CONFIGURED_FUNDS, CHOSEN_FUNDS, SHORT_SELLERS_FUNDS, MARKET_FUNDS, ADDED_FUNDS];
    prefixes.iter().any(|prefix| transfer.as_str().starts_with(prefix))
}

pub fn is_of_added_account(transfer: &TransferId) -> bool {
    transfer.as_str().starts_with(ADDED_FUNDS)
}

record! { 0x0185, length 63,
    /// Begins the figures of profit and loss anew. It changes no state.
    pub struct BeginRound {
        pub envelope: Envelope,
        /// Empty: all accounts.
        pub account: AccountName,
    }
}

record! { 0x02a7, length 4,
    pub struct RoundBegan {
        /// `NONE`: all accounts.
        pub account: AccountId,
    }
}

impl RoundBegan {
    pub fn includes(&self, account: AccountId) -> bool {
        self.account == AccountId::NONE || self.account == account
    }
}
