//! The application of futures events to the accounts, and the queries about margin.

use std::borrow::Cow;

use protocol::event::{OrderFilled, TransferExecuted};
use protocol::futures::{
    ContractDefined, ContractOptions, FundsMoved, PositionCause, PositionSettingsSet, PositionSide,
};
use protocol::{OrderId, TransferDirection, notional};

use super::*;
use crate::futures::margin::settings;

const INCOME_IDS_PER_COMMAND: u64 = 1_000;

impl Accounts {
    #[inline]
    pub fn is_contract(&self, instrument: InstrumentId) -> bool {
        self.contracts.get(instrument).is_some()
    }

    /// Whether an event places or fills an order that does not count toward spot's order limits: one on a contract, or
    /// a buy-in.
    #[inline(always)]
    pub fn is_exempt_from_order_limits(&self, event: &Event) -> bool {
        let (account, instrument, order) = match event {
            Event::OrderFilled(fill) => (fill.account, fill.instrument, fill.order),
            _ if let Some(opened) = event.opened_order() => {
                (opened.request.account, opened.request.instrument, opened.order)
            }
            _ => return false,
        };
        self.is_contract(instrument)
            || self
                .short_sales
                .buy_in(account, instrument)
                .is_some_and(|buy_in| buy_in.order == order)
    }

    /// Returns the algo order that placed an order, if there is one and it is kept.
    pub fn algo_of(&self, order: &Order) -> Option<&AlgoOrder> {
        self.account(order.account)?.futures.algo(order.contract?.algo)
    }

    /// Returns the order that an algo order has placed, if it is kept.
    pub fn order_of(&self, algo: &AlgoOrder) -> Option<Cow<'_, Order>> {
        if algo.order == OrderId::NONE {
            return None;
        }
        self.find(algo.request.account, algo.request.instrument, algo.order)
    }

    /// Returns an account's leverage and margin type; `None` if the account or the contract is unknown.
    pub fn settings(&self, account: AccountId, instrument: InstrumentId) -> Option<Settings> {
        Some(settings(&self.account(account)?.futures, self.contracts.get(instrument)?))
    }

    /// Returns the notionals of the orders that use margin for one position.
    pub fn open_notionals(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        side: PositionSide,
    ) -> OpenNotionals {
        let mut open = OpenNotionals::default();
        let orders = self.orders_of_position(account, instrument, side);
        for order in orders.filter(|it| it.contract.is_some_and(|terms| !terms.is_reduce_only)) {
            let remaining = Quantity(order.quantity.0.saturating_sub(order.executed.0));
            let sum = if order.side == Side::Buy { &mut open.bids } else { &mut open.asks };
            *sum += notional(order.price, remaining);
        }
        open
    }

    /// Returns the margin of one wallet, and the figures of its positions.
    pub fn margin(&self, account: AccountId, wallet: AssetId) -> MarginSummary {
        let Some(Account { futures, .. }) = self.account(account) else {
            return MarginSummary::default();
        };
        let mut positions = Vec::new();
        for contract in self.contracts.iter().filter(|it| it.defined.wallet == wallet) {
            let instrument = contract.defined.instrument;
            for &side in PositionSide::of_mode(futures.is_hedged) {
                let has_order = self.orders_of_position(account, instrument, side).next().is_some();
                if has_order || !futures.position(instrument, side).is_flat() {
                    let open = self.open_notionals(account, instrument, side);
                    positions.push(PositionFigures::of(futures, contract, side, open));
                }
            }
        }
        let wallet = futures.wallets.get(&wallet).copied().unwrap_or_default();
        MarginSummary::of(wallet, positions, &self.contracts)
    }

    /// Returns the figures of a position, also of a flat one; `None` if the account or the contract is unknown.
    pub fn position_figures(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        side: PositionSide,
    ) -> Option<PositionFigures> {
        let (futures, contract) =
            (&self.account(account)?.futures, self.contracts.get(instrument)?);
        if futures.position(instrument, side).is_flat() {
            let open = self.open_notionals(account, instrument, side);
            return Some(PositionFigures::of(futures, contract, side, open));
        }
        let all = self.margin(account, contract.defined.wallet).positions;
        all.into_iter().find(|it| (it.instrument, it.side) == (instrument, side))
    }

    fn orders_of_position(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        side: PositionSide,
    ) -> impl Iterator<Item = &Order> {
        let activity = self.account(account).and_then(|it| it.on(instrument));
        let open = activity
            .into_iter()
            .flat_map(|it| it.open.keys())
            .filter_map(|id| self.orders.get(*id));
        open.filter(move |it| it.contract.is_some_and(|terms| terms.position_side == side))
    }

    pub(crate) fn futures_mut(&mut self, account: AccountId) -> Option<&mut FuturesAccount> {
        Some(&mut self.accounts.get_mut(account)?.futures)
    }

    /// Applies an event if it belongs to futures. Returns `None` if it names something unknown.
    pub(crate) fn apply_futures(&mut self, event: &Event, stamp: Stamp) -> Option<()> {
        let kept = self.retention;
        match event {
            Event::Promoted(promoted) => self.skipped_ids += promoted.id_gap,
            Event::ContractDefined(it) => self.contracts.define(it),
            Event::ContractPricesSet(it) => {
                self.contracts.set_mark(it.instrument, it.mark).then_some(())?;
            }
            Event::ContractTermsSet(it) => match self.orders.get_mut(it.order) {
                Some(order) => *order.contract.as_mut()? = it.terms,
                None => self.next_terms = Some(*it),
            },
            Event::ContractOptionsSet(it) if it.order == OrderId::NONE => {
                self.futures_mut(it.account)?.algos.options.insert(it.algo, it.options);
            }
            Event::ContractOptionsSet(it) => match self.orders.get_mut(it.order) {
                Some(order) => {
                    order.options =
                        (it.options != ContractOptions::NONE).then(|| Box::new(it.options))
                }
                None => self.next_options = Some(*it),
            },
            Event::AlgoActivated(it) => {
                _ = self.futures_mut(it.account)?.algos.activated.insert(it.algo)
            }
            Event::PositionChanged(it) => {
                let ContractDefined { wallet, insurance, .. } =
                    self.contracts.get(it.instrument)?.defined;
                let row = Income::transfer(wallet, Amount::ZERO, self.first_income_id(), stamp);
                self.futures_mut(it.account)?.position_changed(it, row, kept);
                // The insurance account is the other side of this payment, and has no event for it.
                if it.cause == PositionCause::Insurance {
                    let (kind, instrument) = (IncomeKind::Insurance, it.instrument);
                    let row = Income { kind, instrument, amount: -it.payment, ..row };
                    self.futures_mut(insurance)?.add_income(row, kept);
                }
            }
            &Event::PositionSettingsSet(it) => {
                let PositionSettingsSet { account, instrument, leverage, margin_type } = it;
                let settings = Settings { leverage, margin_type };
                self.futures_mut(account)?.settings.insert(instrument, settings);
            }
            Event::PositionModeSet(it) => self.futures_mut(it.account)?.is_hedged = it.is_hedged,
            Event::AlgoAccepted(it) => {
                let algos = &mut self.futures_mut(it.request.account)?.algos;
                algos.insert(AlgoOrder::of(it, stamp), kept);
            }
            Event::AlgoChanged(it) => {
                self.futures_mut(it.account)?.algos.change(it, stamp, kept);
            }
            &Event::FundsMoved(FundsMoved { account, from, to, amount }) => {
                self.transferred(account, from, -amount, stamp);
                self.transferred(account, to, amount, stamp);
            }
            &Event::TransferExecuted(TransferExecuted {
                account,
                asset,
                direction,
                amount,
                ..
            }) => {
                let is_deposit = direction == TransferDirection::Deposit;
                self.transferred(account, asset, if is_deposit { amount } else { -amount }, stamp);
            }
            _ => {}
        }
        Some(())
    }

    /// The id of the current command's first income. All nodes agree on it.
    fn first_income_id(&self) -> u64 {
        self.sequence.0.saturating_mul(INCOME_IDS_PER_COMMAND).saturating_add(self.skipped_ids)
    }

    /// Records a transfer as income, if the asset is a wallet.
    fn transferred(&mut self, account: AccountId, asset: AssetId, amount: Amount, stamp: Stamp) {
        let (row, kept) =
            (Income::transfer(asset, amount, self.first_income_id(), stamp), self.retention);
        if self.contracts.is_wallet(asset)
            && let Some(futures) = self.futures_mut(account)
        {
            futures.add_income(row, kept);
        }
    }

    /// Records the outcome and the income of a fill on a contract.
    pub(crate) fn contract_filled(
        &mut self,
        event: &OrderFilled,
        position_side: PositionSide,
        stamp: Stamp,
    ) -> Option<()> {
        let (wallet, kept) = (self.contracts.get(event.instrument)?.defined.wallet, self.retention);
        let row = Income::transfer(wallet, Amount::ZERO, self.first_income_id(), stamp);
        let realised = self.futures_mut(event.account)?.filled(event, row, kept);
        let outcomes = &mut self.activity(event.account, event.instrument)?.outcomes;
        outcomes.push(&FillOutcome { position_side, realised });
        Some(())
    }

    /// Gives a new order its options, and returns its terms; `None` if it is a spot order.
    pub(crate) fn take_terms(&mut self, order: &mut Order) -> Option<ContractTerms> {
        self.contracts.get(order.instrument)?;
        order.options = self
            .next_options
            .take()
            .filter(|it| it.order == order.id)
            .map(|it| Box::new(it.options));
        let set = self.next_terms.take().filter(|it| it.order == order.id);
        Some(set.map(|it| it.terms).or(order.contract).unwrap_or(ContractTerms::PLAIN))
    }
}
