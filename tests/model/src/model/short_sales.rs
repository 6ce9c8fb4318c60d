//! Loans, margin, borrow fees and buy-ins. (§51 to §55, §57 and §58)

use super::*;
use protocol::RejectReason::*;
use protocol::futures::mul_div;
use protocol::instrument::{Symbol, filter};
use protocol::short_sales::*;

/// An account's figures in one currency. (§53)
#[derive(Default)]
struct Margin {
    equity: i128,
    long: i128,
    short: i128,
    exposure: i128,
}

fn require(holds: bool, reason: RejectReason) -> CheckResult {
    if holds { Ok(()) } else { Err(reason) }
}

fn part_of(amount: i128, rate: u32) -> i128 {
    mul_div(amount, rate.into(), SCALE.into())
}

fn value_of(shares: i128, price: Price) -> i128 {
    let counted = shares.abs().min(Quantity::MAX.0.into());
    shares.signum() * notional(price, Quantity(counted as u64)).0
}

pub(super) fn groups_of(side: Side) -> [(Side, u8); 3] {
    [0, 1, 2].map(|number| (side, number))
}

pub(super) fn total_remaining(orders: &[&Order]) -> i128 {
    orders.iter().map(|order| i128::from(order.remaining())).sum()
}

fn all_groups() -> Vec<(Side, u8)> {
    [groups_of(Side::Buy), groups_of(Side::Sell)].concat()
}

impl Model {
    // Commands. (§51)

    pub(super) fn execute_short_sales(&mut self, command: &Command) -> CheckResult {
        require(self.rules >= 21, UnknownRules)?;
        match command {
            Command::SetMarginRates(SetMarginRates { rates, .. }) => {
                let all = [rates.initial, rates.maintenance_long, rates.maintenance_short];
                let is_valid = all.iter().all(|rate| u64::from(*rate) <= SCALE);
                require(is_valid && rates.initial != 0, InvalidDefinition)?;
                require(*rates != self.short_sales.rates, NoChange)?;
                self.short_sales.rates = *rates;
                self.emit(MarginRatesSet { rates: *rates });
            }
            Command::SetLendingTerms(SetLendingTerms { symbol, terms, .. }) => {
                let instrument = self.find_stock(symbol)?;
                require(terms.borrowable <= Quantity::MAX, InvalidDefinition)?;
                require(*terms != self.terms(instrument), NoChange)?;
                self.short_sales.terms.insert(instrument, *terms);
                self.emit(LendingTermsSet { instrument, terms: *terms });
            }
            Command::RecallShares(recall) => self.recall(recall)?,
            Command::SetLoan(set) => {
                let account = self.find_account(&set.account).ok_or(UnknownAccount)?;
                let asset = self.find_asset(&set.asset).ok_or(UnknownAsset)?;
                require(self.may_sell_short(account), NoShortSales)?;
                let has_asset = |stock: &&Instrument| [stock.base, stock.quote].contains(&asset);
                require(self.stocks().iter().any(has_asset), NotAStock)?;
                require((0..=Quantity::MAX.0.into()).contains(&set.borrowed.0), InvalidAmount)?;
                let change = set.borrowed.0 - self.debt(account, asset);
                require(change != 0, NoChange)?;
                self.change_debt(account, asset, change, LoanCause::Set);
            }
            Command::CheckMargin(check) => {
                require(self.rules >= 22, UnknownRules)?;
                let account = self.find_account(&check.account).ok_or(UnknownAccount)?;
                let asset = self.find_asset(&check.asset).ok_or(UnknownAsset)?;
                require(self.may_sell_short(account), NoShortSales)?;
                require(!self.stocks_in(asset).is_empty(), NotAStock)?;
                self.short_sales.to_check.insert((account, asset));
            }
            _ => unreachable!("it is no command of short sales"),
        }
        Ok(())
    }

    fn recall(&mut self, recall: &RecallShares) -> CheckResult {
        let instrument = self.find_stock(&recall.symbol)?;
        let shares = self.instrument(instrument).base;
        let mut borrowers = self.borrowers(shares);
        if !recall.account.is_empty() {
            let named = self.find_account(&recall.account).ok_or(UnknownAccount)?;
            borrowers.retain(|account| *account == named);
        }
        require(!borrowers.is_empty(), NoLoan)?;
        for account in borrowers {
            let allowed = match self.short_sales.buy_ins.get(&(account, shares)) {
                Some(buy_in) => buy_in.short_max.0,
                None => self.debt(account, shares),
            };
            let kept =
                if recall.quantity.is_zero() { 0 } else { allowed - i128::from(recall.quantity.0) };
            let sales = groups_of(Side::Sell);
            self.withdraw_orders(account, instrument, &sales, 0, CloseReason::Recall);
            self.demand_buy_in(account, instrument, kept.max(0), BuyInCause::Recall);
        }
        Ok(())
    }

    fn find_stock(&self, symbol: &Symbol) -> Result<InstrumentId, RejectReason> {
        let id = self.instruments[self.find_instrument(symbol).ok_or(UnknownInstrument)?].id;
        require(self.is_stock(id), NotAStock).map(|()| id)
    }

    pub(super) fn is_stock(&self, id: InstrumentId) -> bool {
        let shares = self.instrument(id).base;
        let mut listings = self.instruments.iter().filter(|listing| listing.base == shares);
        let first =
            listings.find(|listing| listing.definition.is_stock() && !self.is_contract(listing.id));
        first.is_some_and(|first| first.id == id)
    }

    fn stocks(&self) -> Vec<&Instrument> {
        self.instruments.iter().filter(|instrument| self.is_stock(instrument.id)).collect()
    }

    pub(super) fn lot_size(&self, stock: InstrumentId) -> u64 {
        let filters = &self.instrument(stock).definition.filters;
        if filters.has(filter::LOT_SIZE) { filters.lot_size.step.0.max(1) } else { 1 }
    }

    fn terms(&self, stock: InstrumentId) -> LendingTerms {
        self.short_sales.terms.get(&stock).copied().unwrap_or_default()
    }

    pub(super) fn may_sell_short(&self, account: AccountId) -> bool {
        self.account(account).permissions & account_permission::SHORT_SALES != 0
    }

    // Loans. (§52)

    pub(super) fn debt(&self, account: AccountId, asset: AssetId) -> i128 {
        self.short_sales.debts.get(&(account, asset)).copied().unwrap_or(0)
    }

    pub(super) fn has_debts(&self, account: AccountId) -> bool {
        let mut owed = self.short_sales.debts.keys().chain(&self.short_sales.calls);
        owed.any(|(debtor, _)| *debtor == account)
    }

    pub(super) fn is_anything_lent(&self) -> bool {
        !self.short_sales.debts.is_empty()
    }

    fn borrowers(&self, asset: AssetId) -> Vec<AccountId> {
        let debts = self.short_sales.debts.keys();
        debts.filter(|(_, owed)| *owed == asset).map(|(account, _)| *account).collect()
    }

    pub(super) fn net(&self, account: AccountId, asset: AssetId) -> i128 {
        let Balance { free, locked } = self.balance(account, asset);
        free + locked - self.debt(account, asset)
    }

    pub(super) fn venue_can_lend(&self, asset: AssetId, loan: i128) -> bool {
        self.balance(AccountId::VENUE, asset).free - loan >= self.venue_floor(asset)
    }

    /// Returns the loan with which the order finds `needed` in its free balance.
    pub(super) fn check_need(
        &self,
        order: &Order,
        needed: i128,
        occasion: Occasion,
    ) -> Result<i128, RejectReason> {
        let OrderRequest { account, instrument, side, kind, .. } = order.request;
        let asset = self.held_asset(order);
        let free = self.free(order);
        if !self.may_sell_short(account) {
            return require(needed <= free, InsufficientBalance).map(|()| 0);
        }
        if !self.is_stock(instrument) {
            let is_funded = needed <= self.withdrawable(account, asset);
            return require(is_funded, InsufficientBalance).map(|()| 0);
        }
        let is_checked = occasion == Occasion::Entry && !self.short_sales.is_restoring;
        let loan = (needed - free).max(0);
        let quantity = i128::from(order.remaining());
        let position = self.net(account, self.instrument(instrument).base);
        let closable = if side == Side::Buy { -position } else { position };
        let others = self.counted_orders(account, instrument, order.id);
        let same_group =
            others.iter().filter(|other| self.order_group(other) == self.order_group(order));
        let open: i128 = same_group.map(|other| i128::from(other.remaining())).sum();
        if side == Side::Sell && loan > 0 {
            let lent: i128 = self.borrowers(asset).iter().map(|id| self.debt(*id, asset)).sum();
            let most = if is_checked { self.terms(instrument).borrowable } else { Quantity::MAX };
            require(lent + loan <= most.0.into(), NotBorrowable)?;
            require(!self.counted_price(order).is_zero(), NotBorrowable)?;
            require(self.venue_can_lend(asset, loan), NotBorrowable)?;
            require(!self.short_sales.buy_ins.contains_key(&(account, asset)), NotBorrowable)?;
        }
        let trades_now = match occasion {
            Occasion::Entry if kind == OrderKind::Limit => {
                matches!(order.request.time_in_force, TimeInForce::Ioc | TimeInForce::Fok)
            }
            Occasion::Entry => {
                kind == OrderKind::Market && order.location != OrderLocation::Collected
            }
            Occasion::Trigger => !kind.is_limit() || self.rules >= 22,
        };
        let total = if trades_now { quantity } else { quantity + open };
        let reduces = if self.rules < 22 {
            quantity <= closable && (trades_now || open <= closable)
        } else if trades_now || kind == OrderKind::Market {
            total <= 2 * closable
        } else {
            total <= closable
        };
        if side == Side::Buy {
            let may_borrow = if self.rules < 22 { total <= closable.max(0) } else { reduces };
            let is_cover = may_borrow && self.venue_can_lend(asset, loan);
            let own_cash = (free - self.debt(account, asset)).max(0);
            require(is_cover || needed <= own_cash, InsufficientBalance)?;
        }
        if is_checked && !reduces {
            let margin = self.margin(account, self.instrument(instrument).quote, Some(order));
            let required = part_of(margin.exposure, self.short_sales.rates.initial);
            require(margin.equity >= required, InitialMargin)?;
        }
        Ok(loan)
    }

    pub(super) fn lend_to(&mut self, order: &Order, loan: i128) {
        self.lend(order.request.account, self.held_asset(order), loan);
    }

    fn lend(&mut self, account: AccountId, asset: AssetId, loan: i128) {
        if loan > 0 {
            self.change_debt(account, asset, loan, LoanCause::Borrowed);
            self.pay_from_venue(account, asset, loan);
        }
    }

    fn pay_from_venue(&mut self, account: AccountId, asset: AssetId, amount: i128) {
        self.balance_mut(AccountId::VENUE, asset).free -= amount;
        self.balance_mut(account, asset).free += amount;
        self.emit_balance(account, asset);
    }

    fn change_debt(&mut self, account: AccountId, asset: AssetId, change: i128, cause: LoanCause) {
        let borrowed = self.debt(account, asset) + change;
        self.short_sales.debts.insert((account, asset), borrowed);
        self.short_sales.debts.retain(|_, debt| *debt != 0);
        let change = Amount(change);
        self.emit(LoanChanged { account, asset, cause, change, borrowed: Amount(borrowed) });
    }

    pub(super) fn repay_loans(&mut self) {
        for ((account, shares), buy_in) in self.short_sales.buy_ins.clone() {
            if -self.net(account, shares) <= buy_in.short_max.0 {
                self.end_buy_in(account, shares);
            }
        }
        for ((account, asset), debt) in self.short_sales.debts.clone() {
            let repaid = debt.min(self.balance(account, asset).free);
            if repaid > 0 {
                self.change_debt(account, asset, -repaid, LoanCause::Repaid);
                self.pay_from_venue(account, asset, -repaid);
            }
        }
    }

    fn end_buy_in(&mut self, account: AccountId, shares: AssetId) {
        let buy_in = self.short_sales.buy_ins.remove(&(account, shares)).unwrap();
        if self.orders.contains_key(&buy_in.order) {
            self.expire(buy_in.order, OrderStatus::Expired, CloseReason::Exchange);
        }
        self.emit(BuyInEnded { account, instrument: buy_in.instrument });
    }

    // Margin. (§53)

    /// An order's side, and the number of its group.
    pub(super) fn order_group(&self, order: &Order) -> (Side, u8) {
        let list = self.lists.get(&order.list);
        let is_paired = order.is_paired || list.is_some_and(|list| list.stage == Stage::Pair);
        let is_in_book = matches!(order.location, OrderLocation::Resting(_));
        let number = match order.request.kind {
            _ if is_paired || is_in_book => 0,
            OrderKind::StopLoss | OrderKind::StopLossLimit if self.rules >= 22 => 1,
            OrderKind::Market if self.rules >= 22 => 2,
            _ => 0,
        };
        (order.request.side, number)
    }

    pub(super) fn closable(&self, account: AccountId, stock: InstrumentId, side: Side) -> i128 {
        let position = self.net(account, self.instrument(stock).base);
        (if side == Side::Buy { -position } else { position }).max(0)
    }

    /// The order with the id `new` is rounded by itself.
    fn group_notional(&self, group: &[&Order], last: Price, new: OrderId) -> i128 {
        let mut shares_at_last = 0;
        let mut sum = 0;
        for order in group {
            let price = self.counted_price(order);
            let is_at_last = match order.request.side {
                Side::Buy => self.stated_price(order).is_zero(),
                Side::Sell => price == last,
            };
            if is_at_last && self.rules >= 22 && order.id != new {
                shares_at_last += i128::from(order.remaining());
            } else {
                sum += notional(price, Quantity(order.remaining())).0;
            }
        }
        sum + mul_div(shares_at_last, last.0.into(), SCALE.into())
    }

    pub(super) fn counted_orders(
        &self,
        account: AccountId,
        stock: InstrumentId,
        but: OrderId,
    ) -> Vec<&Order> {
        let mut orders = self.open_orders(account, Some(stock));
        orders.retain(|order| {
            let pair = self.lists.get(&order.list).filter(|list| list.stage == Stage::Pair);
            let is_second = pair.is_some_and(|list| list.others[1] == order.id);
            order.id != but && order.location != OrderLocation::Pending && !is_second
        });
        orders
    }

    /// The limit, else the stop price, else 0. The stop of an active pair has the higher one of both orders.
    fn stated_price(&self, order: &Order) -> Price {
        let of = |order: &Order| {
            if order.price().is_zero() { order.request.stop_price } else { order.price() }
        };
        let is_at_last = order.request.side == Side::Buy && of(order).is_zero();
        match self.lists.get(&order.list) {
            Some(list) if list.stage == Stage::Pair && self.rules >= 22 && !is_at_last => {
                list.others.iter().map(|id| of(self.order(*id))).max().unwrap()
            }
            _ => of(order),
        }
    }

    fn counted_price(&self, order: &Order) -> Price {
        let last = self.last_price(order.request.instrument).unwrap_or_default();
        let prices = [self.stated_price(order), last];
        let own = prices.into_iter().find(|price| !price.is_zero()).unwrap_or_default();
        if order.request.side == Side::Sell { own.max(last) } else { own }
    }

    /// `joined` names a stock and side whose market orders count in one group with the other orders.
    pub(super) fn lacks_margin(
        &self,
        account: AccountId,
        currency: AssetId,
        joined: Option<(InstrumentId, Side)>,
    ) -> bool {
        let margin = self.joined_margin(account, currency, None, joined);
        margin.equity < part_of(margin.exposure, self.short_sales.rates.initial)
    }

    /// `new` counts in place of an open order of its id.
    fn margin(&self, account: AccountId, currency: AssetId, new: Option<&Order>) -> Margin {
        self.joined_margin(account, currency, new, None)
    }

    fn joined_margin(
        &self,
        account: AccountId,
        currency: AssetId,
        new: Option<&Order>,
        joined: Option<(InstrumentId, Side)>,
    ) -> Margin {
        let mut margin = Margin { equity: self.net(account, currency), ..Margin::default() };
        for stock in self.stocks().into_iter().filter(|stock| stock.quote == currency) {
            let position = self.net(account, stock.base);
            let last = self.last_price(stock.id).unwrap_or_default();
            let value = value_of(position, last);
            margin.equity += value;
            margin.long += value.max(0);
            margin.short += (-value).max(0);
            let replaced = new.map_or(OrderId::NONE, |new| new.id);
            let mut orders = self.counted_orders(account, stock.id, replaced);
            orders.extend(new.filter(|new| new.request.instrument == stock.id));
            let mut exposure = value.abs();
            for &side in Side::ALL {
                let closable = self.closable(account, stock.id, side);
                let closed = if closable > 0 { value.abs() } else { 0 };
                let mut sum = value.abs() - closed;
                let is_joined = joined == Some((stock.id, side));
                let sets: &[&[u8]] = if is_joined { &[&[0, 2], &[1]] } else { &[&[0], &[1], &[2]] };
                for numbers in sets {
                    let mut quantity = 0;
                    let mut notional = 0;
                    for &number in *numbers {
                        let mut group = orders.clone();
                        group.retain(|order| self.order_group(order) == (side, number));
                        quantity += total_remaining(&group);
                        notional += self.group_notional(&group, last, replaced);
                    }
                    if quantity > closable {
                        sum += (notional - closed).max(0);
                    }
                }
                exposure = exposure.max(sum);
            }
            margin.exposure += exposure;
        }
        margin
    }

    pub(super) fn withdrawable_beside_loans(&self, account: AccountId, asset: AssetId) -> i128 {
        let own = (self.balance(account, asset).free - self.debt(account, asset)).max(0);
        let stock = self.stocks().into_iter().find(|stock| stock.base == asset);
        let currency = stock.map_or(asset, |stock| stock.quote);
        let is_owed =
            |stock: &&Instrument| stock.quote == currency && self.debt(account, stock.base) != 0;
        if self.debt(account, currency) == 0 && !self.stocks().iter().any(is_owed) {
            return own;
        }
        let margin = self.margin(account, currency, None);
        let excess = margin.equity - part_of(margin.exposure, self.short_sales.rates.initial);
        let price = stock.map_or(Some(Price(SCALE)), |stock| self.last_price(stock.id));
        price.map_or(own, |price| own.min(mul_div(excess.max(0), SCALE.into(), price.0.into())))
    }

    // The end of a day. (§54)

    pub(super) fn end_lending_day(&mut self, instrument: InstrumentId, date: u32, next_date: u32) {
        if !self.is_stock(instrument) {
            return;
        }
        let Instrument { base: shares, quote: asset, .. } = *self.instrument(instrument);
        let price = self.last_price(instrument).unwrap_or_default();
        let days = next_date.saturating_sub(date);
        for account in self.borrowers(shares) {
            let short = (-self.net(account, shares)).max(0);
            let rate_days = i128::from(self.terms(instrument).fee_rate) * i128::from(days);
            let fee = mul_div(value_of(short, price), rate_days, 360 * i128::from(SCALE));
            if fee > 0 {
                self.lend(account, asset, fee - self.balance(account, asset).free);
                self.emit(BorrowFeeCharged {
                    account,
                    instrument,
                    date,
                    days,
                    quantity: Amount(short),
                    price,
                    fee: Amount(fee),
                    asset,
                });
                self.pay_from_venue(account, asset, -fee);
            }
        }
        for account in [self.borrowers(shares), self.borrowers(asset)].concat() {
            self.short_sales.to_check.insert((account, asset));
        }
    }

    pub(super) fn end_utc_lending_days(&mut self, last_tick: Option<u64>) {
        let today = (self.now / DAY_NS) as u32;
        let date = last_tick.map_or(today, |last| (last / DAY_NS) as u32);
        for instrument in self.instruments.clone() {
            if instrument.day.is_none() && date != today {
                self.end_lending_day(instrument.id, date, today);
            }
        }
    }

    /// What follows the consequences of a command that is no order.
    pub(super) fn enforce_margins(&mut self, command: &Command) {
        let to_check = std::mem::take(&mut self.short_sales.to_check);
        if self.short_sales.debts.is_empty() && self.short_sales.calls.is_empty() {
            return;
        }
        for (account, asset) in to_check {
            self.check_maintenance(account, asset);
        }
        self.repay_loans();
        let tries = matches!(
            command,
            Command::Tick(_)
                | Command::RecallShares(_)
                | Command::SetPhase(_)
                | Command::LiftHalt(_)
                | Command::SetInstrumentStatus(_)
        );
        if tries && !self.killed.contains(&AccountId::VENUE) {
            self.place_buy_ins();
            self.close_called_positions();
        }
        for (account, asset) in self.short_sales.calls.clone() {
            let figures = self.maintenance(account, asset);
            if figures.equity >= figures.required {
                self.short_sales.calls.remove(&(account, asset));
                self.emit(figures);
            }
        }
    }

    fn place_buy_ins(&mut self) {
        for key in Vec::from_iter(self.short_sales.buy_ins.keys().copied()) {
            let Some(&buy_in) = self.short_sales.buy_ins.get(&key) else { continue };
            if self.events.len() <= EVENTS_MAX
                && !self.orders.contains_key(&buy_in.order)
                && self.buy_in(buy_in)
            {
                self.run_triggers();
            }
        }
    }

    // Margin calls. (§57)

    fn maintenance(&self, account: AccountId, asset: AssetId) -> MarginCalled {
        let Margin { equity, long, short, .. } = self.margin(account, asset, None);
        let rates = self.short_sales.rates;
        let required =
            part_of(long, rates.maintenance_long) + part_of(short, rates.maintenance_short);
        MarginCalled { account, asset, equity: Amount(equity), required: Amount(required) }
    }

    fn stocks_in(&self, currency: AssetId) -> Vec<InstrumentId> {
        let stocks = self.stocks().into_iter().filter(|stock| stock.quote == currency);
        stocks.map(|stock| stock.id).collect()
    }

    fn check_maintenance(&mut self, account: AccountId, asset: AssetId) {
        let call = self.maintenance(account, asset);
        if call.equity >= call.required {
            return;
        }
        self.emit(call);
        for stock in self.stocks_in(asset) {
            self.withdraw_orders(account, stock, &all_groups(), 0, CloseReason::MarginCall);
            if self.rules < 22 {
                self.demand_buy_in(account, stock, 0, BuyInCause::MarginCall);
            }
        }
        if self.rules >= 22 {
            self.short_sales.calls.insert((account, asset));
        }
    }

    fn close_called_positions(&mut self) {
        for (account, currency) in self.short_sales.calls.clone() {
            for side in [Side::Buy, Side::Sell] {
                for stock in self.stocks_in(currency) {
                    while self.events.len() <= EVENTS_MAX
                        && self.close_position(account, stock, side)
                    {}
                }
            }
        }
    }

    /// Returns whether the position has become smaller.
    fn close_position(&mut self, account: AccountId, instrument: InstrumentId, side: Side) -> bool {
        let Instrument { base, quote, definition, .. } = *self.instrument(instrument);
        let figures = self.maintenance(account, quote);
        let shortfall = figures.required.0 - figures.equity.0;
        let closable = self.closable(account, instrument, side);
        let is_due = shortfall > 0
            && closable > 0
            && definition.status == InstrumentStatus::Trading
            && !self.short_sales.buy_ins.contains_key(&(account, base))
            && (side == Side::Buy || self.net(account, quote) < 0);
        if !is_due {
            return false;
        }
        let rates = self.short_sales.rates;
        let rate = if side == Side::Buy { rates.maintenance_short } else { rates.maintenance_long };
        let last = self.last_price(instrument).unwrap_or_default();
        let value = mul_div(shortfall, SCALE.into(), rate.max(1).into());
        let shares = mul_div(value, SCALE.into(), last.0.max(1).into());
        let lot = i128::from(self.lot_size(instrument));
        let round_up = |shares: i128, unit: i128| (shares + unit - 1) / unit * unit;
        let quantity =
            round_up(round_up(shares.clamp(1, Quantity::MAX.0.into()), SCALE.into()), lot);
        if side == Side::Buy {
            let cause = BuyInCause::MarginCall;
            let short_max = Amount((closable - quantity).max(0));
            let order = OrderId::NONE;
            if !self.buy_in(BuyInSet { account, instrument, cause, short_max, order }) {
                return false;
            }
            self.end_buy_in(account, base);
        } else if !self.sell_out(account, instrument, quantity.min(closable / lot * lot)) {
            return false;
        }
        let is_smaller = self.closable(account, instrument, side) < closable;
        self.withdraw_orders(account, instrument, &all_groups(), 0, CloseReason::MarginCall);
        self.run_triggers();
        is_smaller
    }

    /// Returns whether it has placed an order.
    fn sell_out(&mut self, account: AccountId, stock: InstrumentId, quantity: i128) -> bool {
        let order = self.forced_order(account, stock, Side::Sell, quantity as u128);
        let sold = if quantity == 0 { 0 } else { self.dry_run(&order).base };
        let loan = (i128::from(order.remaining()) - self.free(&order)).max(0);
        if sold == 0 || !self.venue_can_lend(self.instrument(stock).base, loan) {
            return false;
        }
        let id = OrderId(self.last_order + 1);
        self.accept(order, loan);
        if self.orders.contains_key(&id) {
            self.expire(id, OrderStatus::Expired, CloseReason::Exchange);
        }
        true
    }

    pub(super) fn withdraw_orders(
        &mut self,
        account: AccountId,
        stock: InstrumentId,
        groups: &[(Side, u8)],
        taken: i128,
        reason: CloseReason,
    ) {
        let mut orders = if self.rules >= 22 {
            self.counted_orders(account, stock, OrderId::NONE)
        } else {
            self.open_orders(account, Some(stock))
        };
        let is_buy_in = |id| self.short_sales.buy_ins.values().any(|buy_in| buy_in.order == id);
        orders.retain(|order| groups.contains(&self.order_group(order)) && !is_buy_in(order.id));
        if self.rules >= 22 {
            let stops = [OrderKind::StopLoss, OrderKind::StopLossLimit];
            orders.sort_by_key(|order| {
                let is_stop = stops.contains(&order.request.kind);
                let is_in_book = matches!(order.location, OrderLocation::Resting(_));
                let goes_first = self.rules >= 23 && is_stop && is_in_book;
                (!goes_first, !is_stop, order.id)
            });
        }
        let lot = i128::from(self.lot_size(stock));
        let mut kept: BTreeMap<(Side, u8), i128> = BTreeMap::new();
        for id in Vec::from_iter(orders.iter().map(|order| order.id)) {
            let Some(order) = self.orders.get(&id).cloned() else { continue };
            let kept = kept.entry(self.order_group(&order)).or_insert(taken);
            let room = self.closable(account, stock, order.request.side) - *kept;
            let whole_lots = room / lot * lot;
            if self.rules >= 22 && i128::from(order.remaining()) <= room {
                *kept += i128::from(order.remaining());
            } else if self.rules >= 22 && whole_lots > 0 {
                *kept += whole_lots;
                let quantity = Quantity(order.executed + order.prevented + whole_lots as u64);
                self.amend_with_pair(id, quantity, order.request.client_order_id);
            } else {
                self.expire(id, OrderStatus::Expired, reason);
            }
        }
    }

    // Buy-ins. (§55)

    fn demand_buy_in(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        kept: i128,
        cause: BuyInCause,
    ) {
        let shares = self.instrument(instrument).base;
        let earlier = self.short_sales.buy_ins.get(&(account, shares));
        if -self.net(account, shares) <= kept || earlier.is_some_and(|old| old.short_max.0 <= kept)
        {
            return;
        }
        let order = earlier.map_or(OrderId::NONE, |earlier| earlier.order);
        let buy_in = BuyInSet { account, instrument, cause, short_max: Amount(kept), order };
        self.short_sales.buy_ins.insert((account, shares), buy_in);
        self.emit(buy_in);
    }

    fn forced_order(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        side: Side,
        quantity: u128,
    ) -> Order {
        let prefix = if side == Side::Buy { "buy-in" } else { "sell-out" };
        let mut names =
            (self.last_order + 1..).map(|id| Text::new(&format!("{prefix}-{id}")).unwrap());
        let is_free = |name: &_| self.find_by_client_order_id(account, instrument, name).is_none();
        let request = OrderRequest {
            account,
            instrument,
            side,
            kind: OrderKind::Market,
            quantity: Quantity(quantity.min(Quantity::MAX.0.into()) as u64),
            client_order_id: names.find(is_free).unwrap(),
            ..OrderRequest::EMPTY
        };
        self.arriving(request, OrderTerms::NONE)
    }

    /// Returns whether it has placed an order.
    fn buy_in(&mut self, buy_in: BuyInSet) -> bool {
        let BuyInSet { account, instrument, short_max, .. } = buy_in;
        let Instrument { base, quote, definition, .. } = *self.instrument(instrument);
        let lacking = (-self.net(account, base) - short_max.0).unsigned_abs();
        let quantity = lacking.next_multiple_of(self.lot_size(instrument).into());
        let mut order = self.forced_order(account, instrument, Side::Buy, quantity);
        if !definition.status.accepts_orders() || self.find_upper(&mut order).is_err() {
            return false;
        }
        let needed = if definition.status.is_auction() {
            order.need()
        } else {
            order.with_commission(self.dry_run(&order).quote)
        };
        let loan = (needed - self.free(&order)).max(0);
        if needed == 0 || !self.venue_can_lend(quote, loan) {
            return false;
        }
        let placed = BuyInSet { order: OrderId(self.last_order + 1), ..buy_in };
        self.short_sales.buy_ins.insert((account, base), placed);
        self.emit(placed);
        self.accept(order, loan);
        true
    }
}
