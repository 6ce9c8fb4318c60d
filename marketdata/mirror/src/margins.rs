//! The local positions on mirrored contracts, and an estimate of whether a move of the prices can liquidate those that
//! share their margin.

use std::collections::{BTreeMap, BTreeSet};

use protocol::event::BalanceChanged;
use protocol::futures::{ContractDefinition, Position, PositionSide, scaled};
use protocol::{AccountId, Amount, AssetId, InstrumentId, Price, Quantity};

/// The estimate keeps one part in this many of each notional in reserve, for fees, funding and the basis of the mark.
const RESERVE_PARTS: i128 = 100;

#[derive(Debug, Default)]
pub(crate) struct Margins {
    /// The open ones, except those of the mirrors.
    pub(crate) positions: BTreeMap<(InstrumentId, AccountId, PositionSide), Position>,
    /// The assets in which contracts are margined.
    pub(crate) wallets: BTreeSet<AssetId>,
    free: BTreeMap<(AccountId, AssetId), Amount>,
}

/// How far one contract moves.
pub(crate) struct Move<'a> {
    pub(crate) instrument: InstrumentId,
    pub(crate) definition: &'a ContractDefinition,
    pub(crate) wallet: AssetId,
    pub(crate) insurance: AccountId,
    pub(crate) range: (Price, Price),
    /// The orders that may be filled on the way.
    pub(crate) orders: Vec<(AccountId, Quantity)>,
}

impl Margins {
    pub(crate) fn follow_balance(&mut self, change: &BalanceChanged) {
        if self.wallets.contains(&change.asset) {
            self.free.insert((change.account, change.asset), change.free);
        }
    }

    /// Whether a wallet with positions on several contracts could be liquidated if each met its worst price.
    pub(crate) fn may_be_liquidated<'a>(&self, moves: impl Iterator<Item = Move<'a>>) -> bool {
        // For each wallet: its contracts, and what they add to its equity beyond their maintenance margin.
        let mut wallets = BTreeMap::<_, (BTreeSet<InstrumentId>, Amount)>::new();
        for Move { instrument, definition, wallet, insurance, range: (low, high), orders } in moves
        {
            let mut add = |account: AccountId, size: Amount, worst_profit: Amount| {
                let notional = scaled(size, high.0);
                let needed =
                    definition.maintenance_margin(notional) + Amount(notional.0 / RESERVE_PARTS);
                let (contracts, spare) = wallets.entry((account, wallet)).or_default();
                contracts.insert(instrument);
                *spare += worst_profit - needed;
            };
            let here = self.positions.range((instrument, AccountId::NONE, PositionSide::Both)..);
            for (&(_, account, _), position) in here.take_while(|(key, _)| key.0 == instrument) {
                if account != insurance && position.wallet.is_zero() {
                    let worst_profit = position.unrealised(low).min(position.unrealised(high));
                    add(account, position.quantity.abs(), worst_profit);
                }
            }
            for (account, quantity) in orders {
                add(account, quantity.into(), -scaled(quantity.into(), high.0 - low.0));
            }
        }
        wallets.iter().any(|(owner, (contracts, spare))| {
            let free = self.free.get(owner).copied().unwrap_or_default();
            contracts.len() > 1 && free + *spare < Amount::ZERO
        })
    }
}
