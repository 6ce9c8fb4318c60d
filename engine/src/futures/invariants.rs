//! The invariants of futures (docs/internals/rules-futures.md §30).

use crate::engine::Engine;
use crate::futures::state::Holding;
use crate::matching::slab::Phase;
use crate::order_manager::ledger::Entry;
use alloc::format;
use alloc::string::String;
use protocol::futures::*;
use protocol::*;

fn ensure(holds: bool, what: impl FnOnce() -> String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(what()) }
}

fn sum(mut amounts: impl Iterator<Item = Amount>) -> Option<Amount> {
    amounts.try_fold(0, |sum: i128, amount| sum.checked_add(amount.0)).map(Amount)
}

impl Engine {
    pub(crate) fn check_futures(&self) -> Result<(), String> {
        for &instrument in &self.futures.contracts {
            let contract = self.contract(instrument);
            let positions =
                || contract.holdings.values().flat_map(|at| &self.futures.holding(*at).positions);
            let sums = (sum(positions().map(|it| it.quantity)), sum(positions().map(|it| it.cost)));
            let is_balanced = sums == (Some(Amount::ZERO), Some(contract.realised));
            ensure(is_balanced, || {
                format!("quantities and costs on contract {instrument} sum to {sums:?}")
            })?;
            let mirror = self.market(instrument).mirror.as_ref().map(|it| it.account);
            let mut houses = mirror.into_iter().chain([contract.defined.insurance]);
            let are_houses = houses.all(|account| self.futures.account(account).is_house);
            ensure(are_houses, || format!("contract {instrument} lacks a house account"))?;
        }
        for &(order, algo) in self.futures.options.keys() {
            let is_open = match self.orders.find(order) {
                Some(index) => {
                    algo == AlgoId::NONE
                        && self.orders.extra(index).is_some_and(|it| it.contract.is_some())
                }
                None => order == OrderId::NONE && self.futures.algos.contains_key(&algo),
            };
            ensure(is_open, || {
                format!("order {order} or algo order {algo} has options, and is not open")
            })?;
        }
        self.futures.holdings.iter().try_for_each(|holding| self.check_holding(holding))?;
        let is_user_wallet =
            |it: &Entry| it.account != AccountId::VENUE && self.futures.is_wallet(it.asset);
        for Entry { account, asset, balance, .. } in
            self.ledger.sorted().into_iter().filter(is_user_wallet)
        {
            let wallet = self.ledger.find(account, asset).expect("it is an entry");
            let holdings = self.futures.holdings_of(account).filter(|it| it.wallet == wallet);
            let isolated =
                sum(holdings.flat_map(|it| it.positions.map(|position| position.wallet)));
            let fits = isolated == Some(balance.locked)
                && (balance.free >= Amount::ZERO || self.may_owe(account, wallet));
            ensure(fits, || format!("account {account} has {balance:?} of wallet {asset}"))?;
        }
        Ok(())
    }

    fn check_holding(&self, holding: &Holding) -> Result<(), String> {
        let Holding { account, instrument, .. } = *holding;
        let fault = |what: &str| format!("account {account} on contract {instrument}: {what}");
        let of = self.futures.account(account);
        for (side, position) in PositionSide::ALL.iter().zip(&holding.positions) {
            let fits = match position.closing_side() {
                None => position.cost.is_zero() && position.wallet.is_zero(),
                Some(closing) => {
                    PositionSide::of_mode(of.is_hedged).contains(side)
                        && (*side == PositionSide::Both || side.is_closed_by(closing))
                        && (holding.is_isolated() || position.wallet.is_zero())
                        && (of.is_house || position.quantity.abs() <= Quantity::MAX.into())
                }
            };
            ensure(fits, || fault(&format!("{side} is {position:?}")))?;
        }
        let (mut open, mut reduce_only) = (<[OpenNotionals; 3]>::default(), 0);
        for index in self.orders.of_owner(holding.owner) {
            let order = self.orders.get(index);
            let terms = self
                .orders
                .extra(index)
                .and_then(|it| it.contract)
                .filter(|_| order.phase == Phase::Resting);
            let terms = terms.ok_or_else(|| fault("an order has no terms or does not rest"))?;
            reduce_only += u32::from(terms.is_reduce_only);
            if !terms.is_reduce_only && terms.source != OrderSource::Mirror {
                open[terms.position_side as usize][order.side as usize] +=
                    notional(order.price, order.remaining);
            }
        }
        let are_counted = (open, reduce_only) == (holding.open, holding.reduce_only_orders);
        ensure(are_counted, || fault("its orders are miscounted"))?;
        // A mirror's own fills can leave the reduce-only orders of its account above their room.
        let has_room = of.is_house || reduce_only == 0 || self.needed_cuts(holding).is_empty();
        ensure(has_room, || fault("a reduce-only order exceeds its room"))
    }
}
