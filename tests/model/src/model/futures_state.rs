//! The model's state of futures.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::*;
use protocol::{AccountId, AlgoId, InstrumentId, OrderId, Price, Stamp};

/// Identifies a position.
pub(super) type Key = (AccountId, InstrumentId, PositionSide);

#[derive(Clone, Default)]
pub(super) struct Futures {
    pub(super) contracts: BTreeMap<InstrumentId, Contract>,
    /// Flat positions stay, because they keep their total of realised profit.
    pub(super) positions: BTreeMap<Key, Position>,
    pub(super) settings: BTreeMap<(AccountId, InstrumentId), (u16, MarginType)>,
    pub(super) hedged: BTreeSet<AccountId>,
    pub(super) houses: BTreeSet<AccountId>,
    pub(super) algos: BTreeMap<AlgoId, Algo>,
    pub(super) algos_accepted: u64,
    /// Algo orders that are triggered and have not placed their order yet.
    pub(super) triggered: Vec<AlgoId>,
    pub(super) countdowns: BTreeMap<(AccountId, InstrumentId), Stamp>,
    /// Those of closed orders and algo orders stay.
    pub(super) options: BTreeMap<(OrderId, AlgoId), ContractOptions>,
    /// The current command restores an order.
    pub(super) is_restoring: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Contract {
    pub(super) definition: ContractDefinition,
    pub(super) insurance: AccountId,
    pub(super) prices: Prices,
    pub(super) last_funding: Stamp,
    /// All profit realised since it was listed.
    pub(super) realised: i128,
}

#[derive(Clone, Copy, PartialEq, Default)]
pub(super) struct Prices {
    pub(super) index: Price,
    pub(super) mark: Price,
    pub(super) rate: i64,
    pub(super) next_funding: Stamp,
    pub(super) is_pinned: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Algo {
    pub(super) request: AlgoRequest,
    /// The highest or lowest price since a trailing stop was activated.
    pub(super) extreme: Option<Price>,
}
