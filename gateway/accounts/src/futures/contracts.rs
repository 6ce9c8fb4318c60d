//! The facts about contracts that margin depends on.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::ContractDefined;
use protocol::{AssetId, InstrumentId, Price};

#[derive(Debug, Clone)]
pub(crate) struct Contract {
    pub(crate) defined: ContractDefined,
    pub(crate) mark: Price,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Contracts {
    by_id: BTreeMap<InstrumentId, Box<Contract>>,
    wallets: BTreeSet<AssetId>,
}

impl Contracts {
    pub(crate) fn define(&mut self, defined: &ContractDefined) {
        let mark = self.get(defined.instrument).map_or(Price::ZERO, |it| it.mark);
        self.by_id.insert(defined.instrument, Box::new(Contract { defined: *defined, mark }));
        self.wallets.insert(defined.wallet);
    }

    /// Returns `false` if there is no such contract.
    pub(crate) fn set_mark(&mut self, instrument: InstrumentId, mark: Price) -> bool {
        self.by_id.get_mut(&instrument).map(|it| it.mark = mark).is_some()
    }

    #[inline]
    pub(crate) fn get(&self, instrument: InstrumentId) -> Option<&Contract> {
        self.by_id.get(&instrument).map(Box::as_ref)
    }

    #[inline]
    pub(crate) fn is_wallet(&self, asset: AssetId) -> bool {
        self.wallets.contains(&asset)
    }

    /// By rising id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Contract> {
        self.by_id.values().map(Box::as_ref)
    }
}
