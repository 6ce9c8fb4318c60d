//! Finds the positions whose equity is below their maintenance margin (docs/internals/rules-futures.md §26).
//!
//! An account is checked after each of its changes. The check also stores, per contract, how far the mark can move
//! before the account could be liquidated. A new mark then visits only the accounts whose distance it has covered.

use crate::engine::{Engine, PriceStage};
use crate::futures::settle::PositionKey;
use crate::futures::state::Holding;
use crate::order_manager::ledger::Row;
use alloc::vec::Vec;
use protocol::futures::*;
use protocol::rules::RULES_JOINT_PRICES;
use protocol::*;

/// Rounding changes a position's equity less maintenance margin by less than this.
const ROUNDING: Amount = Amount(64);
const FALL: usize = 0;
const RISE: usize = 1;
/// After a generated price has jumped, the marks of all its contracts have followed within this time.
const JUMP_SETTLES_NS: u64 = 5 * SECOND_NS;

/// Positions that are liquidated together: one isolated position, or all cross positions of one wallet.
#[derive(Debug, Clone)]
pub(super) struct MarginGroup {
    pub(super) wallet: Row,
    pub(super) margin_type: MarginType,
    /// By instrument id and position side.
    pub(super) positions: Vec<PositionKey>,
    pub(super) equity: Amount,
    pub(super) maintenance_margin: Amount,
    /// The sum of the absolute notionals.
    pub(super) notional: Amount,
}

impl Engine {
    /// An account's groups, in the order of their first positions.
    pub(super) fn margin_groups(&self, account: AccountId) -> Vec<MarginGroup> {
        let mut groups: Vec<MarginGroup> = Vec::new();
        for &at in &self.futures.account(account).holdings {
            let holding = self.futures.holding(at);
            let Holding { wallet, margin_type, .. } = *holding;
            let contract = self.contract(holding.instrument);
            for (side, position) in holding.open_positions() {
                let is_shared =
                    |it: &MarginGroup| (it.wallet, it.margin_type) == (wallet, MarginType::Cross);
                let shared = groups.iter().position(is_shared).filter(|_| !holding.is_isolated());
                let index = shared.unwrap_or_else(|| {
                    let cross_wallet = self.ledger.entry(wallet).balance.free;
                    groups.push(MarginGroup {
                        wallet,
                        margin_type,
                        positions: Vec::new(),
                        equity: if holding.is_isolated() { position.wallet } else { cross_wallet },
                        maintenance_margin: Amount::ZERO,
                        notional: Amount::ZERO,
                    });
                    groups.len() - 1
                });
                let (group, notional) =
                    (&mut groups[index], position.notional(contract.prices.mark));
                group.positions.push((at, side));
                group.equity += notional - position.cost;
                group.maintenance_margin += contract.definition().maintenance_margin(notional);
                group.notional += notional.abs();
            }
        }
        groups
    }

    /// Returns the first group to liquidate, of the account with the lowest id. An account whose liquidation has to
    /// wait stays among the changed ones.
    pub(super) fn next_liquidation(&mut self, stage: PriceStage) -> Option<MarginGroup> {
        let mut from = AccountId::NONE;
        while let Some(&account) = self.futures.changed.range(from..).next() {
            from = account.next();
            let is_house = self.futures.account(account).is_house;
            let groups = if is_house { Vec::new() } else { self.margin_groups(account) };
            let mut below = groups.iter().filter(|it| it.equity < it.maintenance_margin).peekable();
            if below.peek().is_none() {
                self.store_checks(account, &groups);
                self.futures.changed.remove(&account);
                self.futures.account_mut(account).is_changed = false;
            } else if let Some(group) =
                below.find(|group| self.is_trading(group) && !self.awaits_prices(group, stage))
            {
                return Some(group.clone());
            }
        }
        None
    }

    fn is_trading(&self, group: &MarginGroup) -> bool {
        let markets =
            group.positions.iter().map(|key| self.market(self.futures.holding(key.0).instrument));
        markets.into_iter().all(|market| market.rules.status == InstrumentStatus::Trading)
    }

    /// Whether one leg of a hedge may have moved without the other (docs/internals/rules-venue.md §35).
    fn awaits_prices(&self, group: &MarginGroup, stage: PriceStage) -> bool {
        let mut holdings = Vec::from_iter(group.positions.iter().map(|(holding, _)| *holding));
        holdings.dedup();
        let moving =
            holdings.iter().map(|index| self.market(self.futures.holding(*index).instrument));
        let mut moving = moving.filter(|market| !market.contract().prices.is_pinned);
        self.rules >= RULES_JOINT_PRICES
            && moving.clone().count() > 1
            && moving.any(|market| {
                let has_jumped = market.generated_price(JUMP_SETTLES_NS, self.now).is_some();
                has_jumped || stage == PriceStage::Moving && market.mirror.is_some()
            })
    }

    /// Stores the marks at which the account must be checked again. Each position gets an equal share of what its
    /// group can lose. A unit of price costs it at most its size times 1 plus the highest maintenance rate.
    fn store_checks(&mut self, account: AccountId, groups: &[MarginGroup]) {
        for at in 0..self.futures.account(account).holdings.len() {
            let index = self.futures.account(account).holdings[at];
            let holding = self.futures.holding_mut(index);
            let contract = self.venue.market_mut(holding.instrument).contract_mut();
            let mark = contract.prices.mark.0;
            let rate = contract.definition().brackets.iter().map(|it| it.rate).max().unwrap_or(0);
            let mut distances: [Option<u64>; 2] = [None; 2];
            for group in groups {
                let spare =
                    (group.equity - group.maintenance_margin).0 / group.positions.len() as i128;
                for (_, side) in group.positions.iter().filter(|key| key.0 == index) {
                    let quantity = holding.positions[*side as usize].quantity;
                    let per_unit = scaled(quantity.abs(), SCALE + u64::from(rate)).0 + 1;
                    let distance = mul_div(spare - ROUNDING.0, SCALE.into(), per_unit);
                    let distance = distance.clamp(1, Price::MAX.0.into()) as u64;
                    let against = if quantity.0 > 0 { FALL } else { RISE };
                    for direction in
                        [FALL, RISE].into_iter().filter(|it| *it == against || spare < ROUNDING.0)
                    {
                        distances[direction] =
                            Some(distances[direction].map_or(distance, |it| it.min(distance)));
                    }
                }
            }
            let checks = [
                distances[FALL].and_then(|it| mark.checked_sub(it)).map(Price),
                distances[RISE].map(|it| Price(mark + it)),
            ];
            let before = core::mem::replace(&mut holding.checks, checks);
            for ((all, before), after) in contract.checks.iter_mut().zip(before).zip(checks) {
                if let Some(before) = before {
                    all.remove(&(before, account));
                }
                all.extend(after.map(|after| (after, account)));
            }
        }
    }

    /// Notes the accounts that must be checked at the contract's new mark.
    pub(super) fn note_mark_change(&mut self, instrument: InstrumentId) {
        let contract = self.venue.market_mut(instrument).contract();
        let mark = contract.prices.mark;
        let fallen = contract.checks[FALL].range((mark, AccountId::NONE)..);
        let risen = contract.checks[RISE].range(..=(mark, AccountId(u32::MAX)));
        fallen.chain(risen).for_each(|(_, account)| self.futures.note_change(*account));
    }

    /// The liquidation prices of all accounts on a contract.
    pub(super) fn liquidation_prices(&self, instrument: InstrumentId) -> Vec<Price> {
        let (contract, flat) = (self.contract(instrument), Position::default());
        let (definition, mark) = (contract.definition(), contract.prices.mark);
        let mut prices = Vec::new();
        for (&account, &index) in &contract.holdings {
            let holding = self.futures.holding(index);
            if !holding.has_position() || self.futures.account(account).is_house {
                continue;
            }
            for group in self.margin_groups(account) {
                let keys = group.positions.iter().filter(|key| key.0 == index);
                let mut here = keys.map(|key| &holding.positions[key.1 as usize]);
                let Some(first) = here.next() else { continue };
                let positions = [first, here.next().unwrap_or(&flat)];
                let spare = |it: &Position| {
                    it.unrealised(mark) - definition.maintenance_margin(it.notional(mark))
                };
                let collateral = group.equity
                    - group.maintenance_margin
                    - positions.into_iter().map(spare).sum();
                let price = liquidation_price(definition, collateral, positions, mark);
                prices.extend((price.0 > 0).then_some(Price(price.0 as u64)));
            }
        }
        prices
    }
}
