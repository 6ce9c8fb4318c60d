//! The names of assets, instruments and accounts, by id.

use protocol::{AccountId, AssetId, InstrumentId};
use std::collections::BTreeMap;

/// Names learnt from events.
#[derive(Debug, Clone, Default)]
pub(super) struct Names {
    pub(super) assets: BTreeMap<AssetId, String>,
    pub(super) symbols: BTreeMap<InstrumentId, String>,
    pub(super) accounts: BTreeMap<AccountId, String>,
}

impl Names {
    pub(super) fn account(&self, id: AccountId) -> String {
        self.accounts.get(&id).cloned().unwrap_or_else(|| format!("account:{id}"))
    }

    pub(super) fn account_or_all(&self, id: AccountId) -> String {
        if id == AccountId::NONE { "all".into() } else { self.account(id) }
    }

    pub(super) fn asset(&self, id: AssetId) -> String {
        self.assets.get(&id).cloned().unwrap_or_else(|| format!("asset:{id}"))
    }

    pub(super) fn symbol(&self, id: InstrumentId) -> String {
        self.symbols.get(&id).cloned().unwrap_or_else(|| format!("instrument:{id}"))
    }

    /// ` SYMBOL`, or nothing while there is only one.
    pub(super) fn at(&self, id: InstrumentId) -> String {
        match self.symbols.len() == 1 && self.symbols.contains_key(&id) {
            true => String::new(),
            false => format!(" {}", self.symbol(id)),
        }
    }
}
