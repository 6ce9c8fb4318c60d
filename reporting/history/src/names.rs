//! Mappings between the ids in events and the names in tables.

use std::collections::HashMap;

use protocol::command::AccountName;
use protocol::instrument::{AssetName, Symbol};
use protocol::{AccountId, AssetId, InstrumentId, Text};

use crate::tables::EXCHANGE;

/// Names by their ids, which count from 1.
#[derive(Debug, Default)]
pub(crate) struct Names {
    accounts: Vec<AccountName>,
    assets: Vec<AssetName>,
    symbols: Vec<Symbol>,
}

fn put<const N: usize>(names: &mut Vec<Text<N>>, id: u32, name: Text<N>) {
    let Some(index) = id.checked_sub(1).map(|index| index as usize) else { return };
    if index >= names.len() {
        names.resize(index + 1, Text::EMPTY);
    }
    names[index] = name;
}

/// Returns an empty name for an undefined id, and for the exchange's own account.
fn get<const N: usize>(names: &[Text<N>], id: u32) -> &str {
    let index = id.checked_sub(1).map(|index| index as usize);
    index.and_then(|index| names.get(index)).map_or("", Text::as_str)
}

impl Names {
    pub(crate) fn put_account(&mut self, id: AccountId, name: AccountName) {
        put(&mut self.accounts, id.0, name);
    }

    pub(crate) fn put_asset(&mut self, id: AssetId, name: AssetName) {
        put(&mut self.assets, id.0, name);
    }

    pub(crate) fn put_symbol(&mut self, id: InstrumentId, symbol: Symbol) {
        put(&mut self.symbols, id.0, symbol);
    }

    pub(crate) fn account(&self, id: AccountId) -> &str {
        get(&self.accounts, id.0)
    }

    pub(crate) fn asset(&self, id: AssetId) -> &str {
        get(&self.assets, id.0)
    }

    pub(crate) fn symbol(&self, id: InstrumentId) -> &str {
        get(&self.symbols, id.0)
    }
}

/// Ids by name, for rows that are read back.
#[derive(Debug)]
pub(crate) struct Ids {
    accounts: HashMap<String, u32>,
    assets: HashMap<String, u32>,
    symbols: HashMap<String, u32>,
}

fn by_name<const N: usize>(names: &[Text<N>]) -> HashMap<String, u32> {
    names.iter().map(|name| name.as_str().to_owned()).zip(1..).collect()
}

impl Ids {
    pub(crate) fn of(names: &Names) -> Ids {
        let Names { accounts, assets, symbols } = names;
        Ids { accounts: by_name(accounts), assets: by_name(assets), symbols: by_name(symbols) }
    }

    /// Adds an account that was not among the names.
    pub(crate) fn add_account(&mut self, name: &str, id: AccountId) {
        self.accounts.insert(name.to_owned(), id.0);
    }

    pub(crate) fn account(&self, name: &str) -> Option<AccountId> {
        match name {
            EXCHANGE => Some(AccountId::VENUE),
            name => self.accounts.get(name).copied().map(AccountId),
        }
    }

    pub(crate) fn asset(&self, name: &str) -> Option<AssetId> {
        self.assets.get(name).copied().map(AssetId)
    }

    pub(crate) fn instrument(&self, symbol: &str) -> Option<InstrumentId> {
        self.symbols.get(symbol).copied().map(InstrumentId)
    }
}
