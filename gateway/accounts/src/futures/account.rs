//! The futures state of one account.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use protocol::command::ClientOrderId;
use protocol::event::OrderFilled;
use protocol::futures::{
    ContractOptions, MarginType, Position, PositionCause, PositionChanged, PositionSide,
};
use protocol::{AccountId, AlgoId, Amount, AssetId, InstrumentId, Stamp, record};

use super::algos::{AlgoOrder, Algos};
use super::income::{Income, IncomeIndex, IncomeKind};
use crate::order::Order;
use crate::page::Page;
use crate::retention::{Kept, push_bounded};

/// A futures wallet. Either part can be negative.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Wallet {
    pub cross: Amount,
    /// The sum of the isolated positions' wallets.
    pub isolated: Amount,
    pub updated: Stamp,
}

record! { 0x039f, length 33,
    /// Margin that was added to an isolated position, or taken from it if the amount is negative.
    pub struct MarginChange {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub amount: Amount,
        pub stamp: Stamp,
    }
}

/// An account's choices for one contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Settings {
    pub leverage: u16,
    pub margin_type: MarginType,
}

part! {
    /// What a fill on a contract did to the position.
    pub struct FillOutcome {
        pub position_side: PositionSide,
        pub realised: Amount,
    }
}

impl history_files::Row for FillOutcome {
    const LENGTH: usize = 17;
}

#[derive(Debug, Clone, Default)]
pub struct FuturesAccount {
    pub wallets: BTreeMap<AssetId, Wallet>,
    pub is_hedged: bool,
    /// The newest changes of the wallets, oldest first. Until one is evicted, they add up to the wallets.
    pub income: VecDeque<Income>,
    evicted_income_count: u64,
    income_index: RefCell<IncomeIndex>,
    /// The newest orders of liquidations and auto-deleveraging, oldest first. They outlive other orders.
    pub liquidations: VecDeque<Order>,
    /// The newest ones, oldest first.
    pub margin_changes: VecDeque<MarginChange>,
    /// Each with the time of its last change. A closed position stays, for its realised profit.
    pub(crate) positions: BTreeMap<(InstrumentId, PositionSide), (Position, Stamp)>,
    pub(crate) settings: BTreeMap<InstrumentId, Settings>,
    pub(crate) algos: Algos,
    /// The profit of the fill whose `OrderFilled` is still to come.
    next_realised: Amount,
}

impl FuturesAccount {
    /// Returns a flat position if there is none.
    pub fn position(&self, instrument: InstrumentId, side: PositionSide) -> Position {
        self.positions.get(&(instrument, side)).map(|it| it.0).unwrap_or_default()
    }

    /// Returns the positions that are not flat, by instrument and side.
    pub fn positions(&self) -> impl Iterator<Item = (InstrumentId, PositionSide, &Position)> {
        let all = self.positions.iter().map(|((instrument, side), it)| (*instrument, *side, &it.0));
        all.filter(|it| !it.2.is_flat())
    }

    pub fn algo(&self, id: AlgoId) -> Option<&AlgoOrder> {
        self.algos.by_id.get(&id)
    }

    pub fn algo_options(&self, id: AlgoId) -> ContractOptions {
        self.algos.options.get(&id).copied().unwrap_or(ContractOptions::NONE)
    }

    /// Whether a trailing stop has begun to trail.
    pub fn is_activated(&self, id: AlgoId) -> bool {
        self.algos.activated.contains(&id)
    }

    /// Returns the latest algo order with this client id.
    pub fn algo_named(&self, name: &ClientOrderId) -> Option<&AlgoOrder> {
        self.algos().rev().find(|it| it.request.client_algo_id == *name)
    }

    /// Returns all kept algo orders, by rising id.
    pub fn algos(&self) -> impl DoubleEndedIterator<Item = &AlgoOrder> {
        self.algos.by_id.values()
    }

    /// Returns the algo orders that wait for their trigger, by rising id.
    pub fn open_algos(&self) -> impl DoubleEndedIterator<Item = &AlgoOrder> {
        self.algos.open.iter().filter_map(|id| self.algo(*id))
    }

    /// Returns a page of the income whose contract and kind are wanted.
    pub fn income_in(
        &self,
        page: &Page,
        is_wanted: impl Fn(InstrumentId, IncomeKind) -> bool,
    ) -> Vec<&Income> {
        let mut index = self.income_index.borrow_mut();
        index.search(&self.income, self.evicted_income_count, page, is_wanted)
    }

    pub(crate) fn clear_income(&mut self) {
        self.evicted_income_count += self.income.len() as u64;
        self.income.clear();
    }

    /// Appends a row unless its amount is 0. Its id is raised above that of the row before.
    pub(crate) fn add_income(&mut self, row: Income, kept: Kept) {
        if !row.amount.is_zero() {
            let id = self.income.back().map_or(0, |last| last.id.saturating_add(1)).max(row.id);
            let evicted = push_bounded(&mut self.income, Income { id, ..row }, kept.income_max());
            self.evicted_income_count += u64::from(evicted.is_some());
        }
    }

    /// `row` has the wallet, the time and the first id for the income.
    pub(crate) fn position_changed(&mut self, event: &PositionChanged, row: Income, kept: Kept) {
        let PositionChanged { instrument, position_side, position, realised, payment, .. } = *event;
        if event.cause == PositionCause::Margin {
            let amount = position.wallet - self.position(instrument, position_side).wallet;
            let change = MarginChange {
                account: event.account,
                instrument,
                position_side,
                amount,
                stamp: row.stamp,
            };
            push_bounded(&mut self.margin_changes, change, kept.income_max());
        }
        self.positions.insert((instrument, position_side), (position, row.stamp));
        let paid_for = match event.cause {
            PositionCause::Fill => return self.next_realised = realised,
            PositionCause::Funding => IncomeKind::Funding,
            PositionCause::Operator => IncomeKind::Transfer,
            _ => IncomeKind::Insurance,
        };
        for (kind, amount) in [(IncomeKind::RealisedProfit, realised), (paid_for, payment)] {
            self.add_income(Income { kind, amount, instrument, ..row }, kept);
        }
    }

    /// Records the income of a fill, and returns its realised profit. `row` is as for `position_changed`.
    pub(crate) fn filled(&mut self, event: &OrderFilled, row: Income, kept: Kept) -> Amount {
        let realised = std::mem::take(&mut self.next_realised);
        let row = Income { instrument: event.instrument, trade: event.trade, ..row };
        self.add_income(Income { kind: IncomeKind::RealisedProfit, amount: realised, ..row }, kept);
        let amount = -event.commission;
        self.add_income(Income { kind: IncomeKind::Commission, amount, ..row }, kept);
        realised
    }
}
