//! The names of assets, instruments and accounts. Most events have only their ids.

use alloc::collections::BTreeMap;
use alloc::string::String;

use crate::event::{AccountDefined, AssetDefined, InstrumentDefined};
use crate::{AccountId, AssetId, Event, InstrumentId, Record};

/// Names by id, learned from events. An id keeps its name forever.
#[derive(Debug, Clone, Default)]
pub struct Names {
    assets: BTreeMap<AssetId, String>,
    symbols: BTreeMap<InstrumentId, String>,
    accounts: BTreeMap<AccountId, String>,
}

impl Names {
    /// The kinds of the events that give a name.
    pub const KINDS: [u16; 3] = [AssetDefined::KIND, InstrumentDefined::KIND, AccountDefined::KIND];

    pub fn learn(&mut self, event: &Event) {
        match event {
            Event::AssetDefined(defined) => {
                self.assets.insert(defined.asset, defined.name.as_str().into());
            }
            Event::InstrumentDefined(defined) => {
                self.symbols.insert(defined.instrument, defined.definition.symbol.as_str().into());
            }
            Event::AccountDefined(defined) => {
                self.accounts.insert(defined.account, defined.name.as_str().into());
            }
            _ => {}
        }
    }

    pub fn asset(&self, id: AssetId) -> Option<&str> {
        self.assets.get(&id).map(String::as_str)
    }

    pub fn symbol(&self, id: InstrumentId) -> Option<&str> {
        self.symbols.get(&id).map(String::as_str)
    }

    pub fn account(&self, id: AccountId) -> Option<&str> {
        self.accounts.get(&id).map(String::as_str)
    }

    pub fn symbol_count(&self) -> usize {
        self.symbols.len()
    }
}
