//! Saves and loads the state of futures.

use crate::engine::Engine;
use crate::futures::algos::stop_key;
use crate::futures::records::*;
use crate::futures::state::{AlgoPhase, Contract, FuturesAccount, Holding};
use crate::matching::market::Market;
use crate::matching::slab::Order;
use crate::order_manager::orders::OwnerOrders;
use crate::order_manager::table::NONE;
use alloc::vec::Vec;
use protocol::futures::*;
use protocol::record::encode;
use protocol::*;

/// Far above what orders can reach, and low enough that the checks of a damaged state cannot overflow.
const POSITION_MAX: i128 = 1 << 84;

impl Market {
    pub(crate) fn save_contract(&self, out: &mut Vec<u8>) {
        let Some(contract) = &self.contract else { return };
        let Contract {
            defined, prices, funded_until, mark_target, follows_trades, realised, ..
        } = **contract;
        encode(
            &ContractState { defined, prices, funded_until, mark_target, follows_trades, realised },
            out,
        );
    }
}

fn save_positions(holding: &Holding, out: &mut Vec<u8>) {
    let Holding { account, instrument, leverage, margin_type, countdown, positions, .. } = *holding;
    let new = (0, MarginType::Cross, Stamp::NEVER, [Position::default(); 3]);
    if (leverage, margin_type, countdown, positions) != new {
        encode(
            &PositionsState { account, instrument, leverage, margin_type, countdown, positions },
            out,
        );
    }
}

impl Engine {
    /// Saves contracts, accounts, positions and algo orders.
    pub(crate) fn save_futures(&self, out: &mut Vec<u8>) {
        let futures = &self.futures;
        futures.contracts.iter().for_each(|id| self.market(*id).save_contract(out));
        for account in (0..futures.accounts.len() as u32).map(AccountId) {
            self.save_futures_account(account, out);
            futures.holdings_of(account).for_each(|holding| save_positions(holding, out));
        }
        if futures.algos_accepted > 0 {
            encode(&AlgoCountState { accepted: futures.algos_accepted }, out);
        }
        let waiting = futures.algos.iter().filter(|(_, algo)| algo.phase != AlgoPhase::Due);
        waiting.map(|(id, _)| id).chain(&futures.due).for_each(|algo| self.save_algo(*algo, out));
        futures.options.values().for_each(|set| encode(set, out));
    }

    #[inline]
    pub(crate) fn save_futures_account(&self, account: AccountId, out: &mut Vec<u8>) {
        let FuturesAccount { is_hedged, is_house, .. } = *self.futures.account(account);
        if is_hedged || is_house {
            encode(&FuturesAccountState { account, is_hedged, is_house }, out);
        }
    }

    /// Saves an owner's positions and algo orders, if it is on a contract.
    #[inline]
    pub(crate) fn save_holding(&self, owned: &OwnerOrders, out: &mut Vec<u8>) {
        if owned.holding != NONE {
            let holding = self.futures.holding(owned.holding);
            save_positions(holding, out);
            holding.algos.iter().for_each(|algo| self.save_algo(*algo, out));
        }
    }

    fn save_algo(&self, algo: AlgoId, out: &mut Vec<u8>) {
        let (request, phase) = (self.futures.algos[&algo].request, self.futures.algos[&algo].phase);
        let market = self.market(request.instrument);
        let trailing = match request.working_type {
            WorkingType::LastPrice => &market.trailing,
            WorkingType::MarkPrice => &market.contract().trailing,
        };
        let extreme = (phase == AlgoPhase::Trailing)
            .then(|| trailing.extreme(request.side, request.callback_rate, stop_key(algo)));
        let (is_due, extreme) = (phase == AlgoPhase::Due, extreme.flatten().unwrap_or_default());
        encode(&AlgoState { accepted: AlgoAccepted { algo, request }, is_due, extreme }, out);
    }

    pub(crate) fn is_futures_record(view: &RecordView<'_>) -> bool {
        (ContractState::KIND..=AlgoState::KIND).contains(&view.kind)
            || view.is::<ContractOptionsSet>()
    }

    /// Returns `Ok(None)` if the record contradicts earlier ones.
    pub(crate) fn load_futures(
        &mut self,
        view: &RecordView<'_>,
    ) -> Result<Option<()>, RecordError> {
        Ok(match view.kind {
            ContractState::KIND => self.load_contract(&view.decode()?),
            PositionsState::KIND => self.load_positions(&view.decode()?),
            AlgoState::KIND => self.load_algo(&view.decode()?),
            ContractOptionsSet::KIND => {
                self.futures.store_options(view.decode()?);
                Some(())
            }
            AlgoCountState::KIND => {
                self.futures.algos_accepted = view.decode::<AlgoCountState>()?.accepted;
                (self.futures.algos_accepted < u64::MAX / 2).then_some(())
            }
            _ => {
                let FuturesAccountState { account, is_hedged, is_house } = view.decode()?;
                self.check_futures_account(account).ok().map(|()| {
                    let of = self.futures.account_mut(account);
                    (of.is_hedged, of.is_house) = (is_hedged, is_house);
                })
            }
        })
    }

    fn load_contract(&mut self, state: &ContractState) -> Option<()> {
        let ContractState { defined, prices, funded_until, mark_target, follows_trades, realised } =
            *state;
        self.check_futures_account(defined.insurance).ok()?;
        let market = self.venue.market(defined.instrument)?;
        let fits = self.futures.contracts.last().is_none_or(|last| *last < market.id)
            && self.futures.holdings.is_empty()
            && (prices.instrument, defined.wallet) == (market.id, market.quote)
            && market.definition().suits_contract()
            && defined.contract.fault().is_none()
            && prices.mark.max(prices.index).max(mark_target) <= CONTRACT_PRICE_MAX
            && is_funding_rate(prices.funding_rate);
        let contract = Contract {
            funded_until,
            mark_target,
            follows_trades,
            realised,
            ..Contract::new(defined, prices)
        };
        fits.then(|| self.add_contract(contract))
    }

    fn load_positions(&mut self, state: &PositionsState) -> Option<()> {
        let PositionsState { account, instrument, leverage, margin_type, countdown, positions } =
            *state;
        self.check_holder(account, instrument).ok()?;
        let is_possible = |it: &Position| {
            let amounts = [it.cost, it.wallet, it.expenses, it.realised_total];
            (-POSITION_MAX..=POSITION_MAX).contains(&it.quantity.0)
                && amounts.iter().all(|it| (-Amount::MAX..=Amount::MAX).contains(it))
        };
        positions.iter().all(is_possible).then_some(())?;
        let holding = self.ensure_holding(account, instrument);
        let holding = self.futures.holding_mut(holding);
        (holding.leverage, holding.margin_type, holding.positions) =
            (leverage, margin_type, positions);
        self.schedule_countdown(account, instrument, countdown);
        self.futures.note_change(account);
        Some(())
    }

    fn load_algo(&mut self, state: &AlgoState) -> Option<()> {
        let AlgoAccepted { algo, request } = state.accepted;
        self.check_holder(request.account, request.instrument).ok()?;
        let phase = match (state.is_due, state.extreme.is_zero()) {
            (true, _) => AlgoPhase::Due,
            (false, true) => AlgoPhase::Waiting,
            (false, false) => AlgoPhase::Trailing,
        };
        let fits = (1..=self.futures.algos_accepted).contains(&algo.0.checked_sub(ALGO_ID_BASE.0)?)
            && !self.futures.algos.contains_key(&algo)
            && (phase != AlgoPhase::Waiting || !request.trigger_price.is_zero());
        fits.then(|| self.add_algo(state.accepted, phase, state.extreme))
    }

    /// Gives a loaded order its terms. Returns `None` if it is no order on a contract, or has terms already.
    pub(crate) fn load_contract_terms(&mut self, set: &ContractTermsSet) -> Option<()> {
        let index = self.orders.find(set.order)?;
        let Order { owner, remaining, .. } = *self.orders.get(index);
        let holding = Some(self.orders.owned(owner).holding).filter(|it| *it != NONE)?;
        self.orders.extra_mut(index)?.contract.replace(set.terms).is_none().then_some(())?;
        self.futures.holding_mut(holding).reduce_only_orders += u32::from(set.terms.is_reduce_only);
        self.count_open(index, remaining);
        Some(())
    }
}
