//! Options, reversals, auto-deleveraging and restored state. (§31)

use protocol::RejectReason::*;
use protocol::command::{NewOrderWithTerms, OrderDetails, OrderRequest};
use protocol::event::OrderIdsSkipped;
use protocol::futures::*;
use protocol::instrument::filter;
use protocol::*;

use super::margin::{loss_at_mark, margin_of, times};
use super::{require, sign};
use crate::model::{CheckResult, Model, Order};

impl Model {
    pub(super) fn execute_version_11(&mut self, command: &Command) -> CheckResult {
        require(self.rules >= 11, UnknownRules)?;
        let result = match command {
            Command::ContractOrderWithOptions(it) => {
                self.futures.is_restoring = it.is_restored;
                self.new_contract_order(&it.plain, it.options)
            }
            Command::AlgoOrderWithOptions(it) => {
                self.futures.is_restoring = it.is_restored;
                self.new_algo_order(it)
            }
            Command::ModificationWithOptions(it) => self.modify_contract_order(it),
            Command::DeleveragePosition(it) => self.deleverage(it),
            Command::RestorePosition(it) => self.restore_position(it),
            Command::RestoreOrder(it) => self.restore_spot_order(&it.plain, None),
            Command::SkipOrderIds(it) => {
                require(it.next.0 <= 9 * 10u64.pow(18), InvalidDefinition)?;
                require(it.next.0 > self.last_order + 1, NoChange)?;
                self.last_order = it.next.0 - 1;
                self.emit(OrderIdsSkipped { next: it.next });
                Ok(())
            }
            other => unreachable!("{other:?} is no command of futures"),
        };
        self.futures.is_restoring = false;
        result
    }

    pub(in crate::model) fn restore_spot_order(
        &mut self,
        new: &NewOrderWithTerms,
        details: Option<OrderDetails>,
    ) -> CheckResult {
        let instrument = new.request.instrument;
        require(
            (1..=self.instruments.len()).contains(&(instrument.0 as usize)),
            UnknownInstrument,
        )?;
        require(!new.dry_run, UnsupportedCombination)?;
        let present = self.instrument(instrument).definition.filters.present;
        let bands = if new.request.kind.is_limit() {
            filter::PERCENT_PRICE | filter::PERCENT_PRICE_BY_SIDE
        } else {
            0
        };
        self.instrument_mut(instrument).definition.filters.present &=
            !(filter::NOTIONAL | filter::MIN_NOTIONAL | bands);
        self.short_sales.is_restoring = true;
        let result = self.new_order(new.request, new.terms, details, false);
        self.short_sales.is_restoring = false;
        self.instrument_mut(instrument).definition.filters.present = present;
        result
    }

    pub(super) fn options(&self, order: OrderId, algo: AlgoId) -> ContractOptions {
        self.futures.options.get(&(order, algo)).copied().unwrap_or(ContractOptions::NONE)
    }

    pub(super) fn set_options(
        &mut self,
        account: AccountId,
        (order, algo): (OrderId, AlgoId),
        options: ContractOptions,
    ) {
        if options != self.options(order, algo) {
            self.futures.options.insert((order, algo), options);
            self.emit(ContractOptionsSet { account, order, algo, options });
        }
    }

    pub(super) fn matched_price(
        &self,
        request: &OrderRequest,
        by: PriceMatch,
    ) -> Result<Price, RejectReason> {
        if by == PriceMatch::None || !request.price.is_zero() || !request.kind.is_limit() {
            return Ok(request.price);
        }
        require(self.is_contract(request.instrument), UnknownInstrument)?;
        let (name, number) = by.as_str().split_once('_').unwrap_or((by.as_str(), "1"));
        let side = if name == "QUEUE" { request.side } else { request.side.opposite() };
        let mut prices: Vec<Price> =
            self.book(request.instrument, side).iter().map(|it| it.price()).collect();
        prices.dedup();
        prices.get(number.parse::<usize>().unwrap() - 1).copied().ok_or(NoMatchingLevel)
    }

    pub(super) fn expire_dated(&mut self) {
        let mut due: Vec<_> =
            self.futures.options.iter().map(|(key, it)| (it.good_till_s, *key)).collect();
        due.retain(|it| (1..=self.now / SECOND_NS).contains(&it.0));
        due.sort();
        for (_, (order, algo)) in due {
            if self.orders.contains_key(&order) {
                self.expire(order, OrderStatus::Expired, CloseReason::GoodTillDate);
            } else if let Some(request) = self.futures.algos.get(&algo).map(|it| it.request) {
                self.end_algos(AlgoStatus::Expired, |it| *it == request);
            }
        }
    }

    /// `added` is what the order adds to the notional of its side.
    pub(super) fn check_reversal(
        &mut self,
        order: &Order,
        price: Price,
        added: i128,
    ) -> CheckResult {
        let (key @ (account, instrument, _), side) = (order.key(), order.request.side);
        let (held, quantity) = (-sign(side) * self.notional_of(key), i128::from(order.remaining()));
        if self.rules < 11
            || held <= 0
            || self.open_quantity(key, side, order.id) + quantity <= self.reducible(key, side)
        {
            return Ok(());
        }
        let (leverage, margin_type) = self.settings(account, instrument);
        let resting = self.resting_of(key, side).into_iter().filter(|it| !it.is_reduce_only());
        let beyond =
            resting.map(|it| times(it.remaining().into(), it.price().0)).sum::<i128>() - held;
        let available = self.available(account, self.wallet(instrument), margin_type);
        let mut margin =
            margin_of((beyond + added).max(0), leverage) - margin_of(beyond.max(held), leverage);
        if self.is_isolated(key) {
            margin -= (self.position(key).wallet.0 + self.unrealised(key)).max(0)
                - margin_of(held, leverage);
        }
        let loss = loss_at_mark(side, price, quantity, self.mark(instrument));
        if available < margin + loss {
            let [available, margin, open_loss] = [available, margin, loss].map(Amount);
            self.emit(MarginLacked { account, instrument, available, margin, open_loss });
        }
        require(available >= margin + loss, InsufficientMargin)
    }

    fn deleverage(&mut self, command: &DeleveragePosition) -> CheckResult {
        let DeleveragePosition { account, instrument, position_side, quantity, price, .. } =
            *command;
        self.check_contract(instrument, account)?;
        require(!self.is_house(account), HouseAccount)?;
        let key = (account, instrument, position_side);
        require(self.position(key).quantity.0 != 0, NoPosition)?;
        require(i128::from(quantity.0) <= self.position(key).quantity.0.abs(), InvalidQuantity)?;
        require(price.0 <= 1_000_000_000 * SCALE, InvalidPrice)?;
        self.close_orders(account, instrument, OrderStatus::Expired, CloseReason::Deleveraging);
        let price = if price.is_zero() { self.mark(instrument) } else { price };
        let order = self.accept_forced_order(key, OrderSource::Deleveraging, price, quantity);
        self.take_over(order);
        Ok(())
    }

    fn restore_position(&mut self, command: &RestorePosition) -> CheckResult {
        let RestorePosition { account, instrument, position_side, position, debt, .. } = *command;
        let (key, quantity) = ((account, instrument, position_side), position.quantity.0);
        self.check_contract(instrument, account)?;
        require(!self.is_house(account), HouseAccount)?;
        if quantity != 0 {
            self.check_position_size(key, quantity)?;
        }
        let most = times(quantity, 1_000_000_000 * SCALE);
        require((most.min(0)..=most.max(0)).contains(&position.cost.0), InvalidPrice)?;
        let amounts = [position.wallet, position.expenses, position.realised_total, debt];
        require(
            debt.0 >= 0 && amounts.iter().all(|it| it.0.unsigned_abs() <= 10u128.pow(28)),
            InvalidAmount,
        )?;
        require(position.wallet.is_zero() || quantity != 0 && self.is_isolated(key), NotIsolated)?;
        self.replace_position(key, position, -debt.0);
        Ok(())
    }
}
