//! The names of assets, instruments and accounts, as a story writes them.

use protocol::{AccountId, AssetId, InstrumentId};

/// Writes the id if its name is unknown.
#[derive(Debug, Clone, Default)]
pub(super) struct Names {
    pub(super) known: protocol::names::Names,
}

impl Names {
    pub(super) fn account(&self, id: AccountId) -> String {
        self.known.account(id).map_or_else(|| format!("account:{id}"), str::to_owned)
    }

    pub(super) fn account_or_all(&self, id: AccountId) -> String {
        if id == AccountId::NONE { "all".into() } else { self.account(id) }
    }

    pub(super) fn asset(&self, id: AssetId) -> String {
        self.known.asset(id).map_or_else(|| format!("asset:{id}"), str::to_owned)
    }

    pub(super) fn symbol(&self, id: InstrumentId) -> String {
        self.known.symbol(id).map_or_else(|| format!("instrument:{id}"), str::to_owned)
    }

    /// ` SYMBOL`, or nothing while there is only one.
    pub(super) fn at(&self, id: InstrumentId) -> String {
        match self.known.symbol_count() == 1 && self.known.symbol(id).is_some() {
            true => String::new(),
            false => format!(" {}", self.symbol(id)),
        }
    }
}
