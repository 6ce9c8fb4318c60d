//! Leverage, margin type and position mode, and positions that an operator sets or a delisting closes
//! (docs/internals/rules-futures.md §28).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::settle::PositionKey;
use crate::futures::state::Holding;
use alloc::vec::Vec;
use protocol::futures::*;
use protocol::*;

impl Engine {
    pub(crate) fn set_leverage(&mut self, set: &SetLeverage, out: &mut EventBuffer) -> CheckResult {
        let SetLeverage { account, instrument, leverage, .. } = *set;
        let definition = self.check_holder(account, instrument)?.definition();
        require(!self.futures.account(account).is_house, RejectReason::HouseAccount)?;
        require(
            (1..=definition.leverage_max()).contains(&leverage),
            RejectReason::InvalidLeverage,
        )?;
        let holding = self.find_holding(account, instrument);
        holding.map_or(Ok(()), |holding| self.check_leverage(holding, leverage))?;
        let margin_type = holding.map_or(MarginType::Cross, |it| it.margin_type);
        self.apply_settings(
            PositionSettingsSet { account, instrument, leverage, margin_type },
            out,
        );
        Ok(())
    }

    fn check_leverage(&self, holding: &Holding, leverage: u16) -> CheckResult {
        let contract = self.contract(holding.instrument);
        let current = contract.leverage(Some(holding));
        let positions = holding.positions.iter().zip(holding.open);
        let exposures =
            positions.map(|(it, open)| exposure(it.notional(contract.prices.mark), open));
        let largest = exposures.clone().max().unwrap_or_default();
        let fits = leverage == current || contract.definition().allows(leverage, largest);
        require(fits, RejectReason::PositionTooLarge)?;
        if leverage >= current {
            return Ok(());
        }
        let is_fixed = holding.is_isolated() && holding.has_position();
        require(!is_fixed, RejectReason::IsolatedLeverageReduction)?;
        let more: Amount =
            exposures.map(|it| initial_margin(it, leverage) - initial_margin(it, current)).sum();
        let available = self.wallet_margin(holding.wallet).available_for(holding.margin_type);
        require(more.is_zero() || more <= available, RejectReason::LeverageNotCovered)
    }

    pub(crate) fn set_margin_type(
        &mut self,
        set: &SetMarginType,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetMarginType { account, instrument, margin_type, .. } = *set;
        let contract = self.check_holder(account, instrument)?;
        require(!self.futures.account(account).is_house, RejectReason::HouseAccount)?;
        let holding = self.find_holding(account, instrument);
        let current = holding.map_or(MarginType::Cross, |it| it.margin_type);
        require(margin_type != current, RejectReason::NoChange)?;
        require(!holding.is_some_and(|it| self.has_orders(it)), RejectReason::HasOpenOrders)?;
        require(!holding.is_some_and(Holding::has_position), RejectReason::HasPosition)?;
        let leverage = contract.leverage(holding);
        self.apply_settings(
            PositionSettingsSet { account, instrument, leverage, margin_type },
            out,
        );
        Ok(())
    }

    fn apply_settings(&mut self, settings: PositionSettingsSet, out: &mut EventBuffer) {
        let holding = self.ensure_holding(settings.account, settings.instrument);
        let holding = self.futures.holding_mut(holding);
        (holding.leverage, holding.margin_type) = (settings.leverage, settings.margin_type);
        out.emit(settings);
    }

    pub(crate) fn set_position_mode(
        &mut self,
        set: &SetPositionMode,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetPositionMode { account, is_hedged, .. } = *set;
        self.check_futures_account(account)?;
        require(!self.futures.account(account).is_house, RejectReason::HouseAccount)?;
        require(self.futures.account(account).is_hedged != is_hedged, RejectReason::NoChange)?;
        let holdings = || self.futures.holdings_of(account);
        require(!holdings().any(|it| self.has_orders(it)), RejectReason::HasOpenOrders)?;
        require(!holdings().any(Holding::has_position), RejectReason::HasPosition)?;
        self.futures.account_mut(account).is_hedged = is_hedged;
        out.emit(PositionModeSet { account, is_hedged });
        Ok(())
    }

    pub(crate) fn set_position(&mut self, set: &SetPosition, out: &mut EventBuffer) -> CheckResult {
        let SetPosition { account, instrument, position_side: side, quantity, cost, .. } = *set;
        let (settings, wallet) = self.check_set_position(set)?;
        if set.leverage != 0 || set.has_margin_type {
            self.apply_settings(settings, out);
        }
        let key = (self.ensure_holding(account, instrument), side);
        let before = self.futures.holding(key.0).positions[side as usize];
        self.replace_position(
            key,
            Position { quantity, cost, wallet, expenses: Amount::ZERO, ..before },
            Amount::ZERO,
            out,
        );
        Ok(())
    }

    pub(crate) fn restore_position(
        &mut self,
        restore: &RestorePosition,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let RestorePosition { account, instrument, position_side: side, position, debt, .. } =
            *restore;
        let Position { quantity, cost, wallet, expenses, realised_total } = position;
        self.check_holder(account, instrument)?;
        require(!self.futures.account(account).is_house, RejectReason::HouseAccount)?;
        if !position.is_flat() {
            self.check_position_size((account, instrument, side), quantity)?;
        }
        check_cost(quantity, cost)?;
        let is_small = |it: &Amount| (-BRACKET_CAP_MAX..=BRACKET_CAP_MAX).contains(it);
        require(
            [wallet, expenses, realised_total, debt].iter().all(is_small) && debt >= Amount::ZERO,
            RejectReason::InvalidAmount,
        )?;
        let is_isolated = self.find_holding(account, instrument).is_some_and(Holding::is_isolated);
        require(wallet.is_zero() || is_isolated && !position.is_flat(), RejectReason::NotIsolated)?;
        let key = (self.ensure_holding(account, instrument), side);
        self.replace_position(key, position, -debt, out);
        Ok(())
    }

    fn replace_position(
        &mut self,
        key: PositionKey,
        position: Position,
        payment: Amount,
        out: &mut EventBuffer,
    ) {
        let holding = self.futures.holding_mut(key.0);
        let Holding { account, instrument, wallet, .. } = *holding;
        assert!(
            position.wallet.is_zero() || holding.is_isolated(),
            "a cross position of {account} has a wallet"
        );
        let before = core::mem::replace(&mut holding.positions[key.1 as usize], position);
        let amounts = [Amount::ZERO, payment, position.wallet - before.wallet];
        self.book_position_change(key, PositionCause::Operator, amounts, out);
        self.shift_insurance(
            instrument,
            before.quantity - position.quantity,
            before.cost - position.cost,
            out,
        );
        self.after_position_change(key, Amount::ZERO, out);
        self.cut_reduce_only_orders(key.0, out);
        let is_covered =
            self.ledger.entry(wallet).balance.free >= Amount::ZERO || self.may_owe(account, wallet);
        assert!(is_covered, "no position carries the debt of account {account}");
    }

    /// Returns the settings and the isolated wallet that the position gets.
    fn check_set_position(
        &self,
        set: &SetPosition,
    ) -> Result<(PositionSettingsSet, Amount), RejectReason> {
        let SetPosition { account, instrument, position_side: side, quantity, cost, .. } = *set;
        let contract = self.check_holder(account, instrument)?;
        let is_house = self.futures.account(account).is_house;
        let sets_settings = set.leverage != 0 || set.has_margin_type;
        let is_allowed = account != contract.defined.insurance && !(is_house && sets_settings);
        require(is_allowed, RejectReason::HouseAccount)?;
        let (market, holding) = (self.market(instrument), self.find_holding(account, instrument));
        self.check_position_size((account, instrument, side), quantity)?;
        let is_on_step =
            (quantity.0.unsigned_abs() as u64).is_multiple_of(market.rules.lots.unit());
        require(is_house || is_on_step, RejectReason::LotSize)?;
        check_cost(quantity, cost)?;
        require(
            set.leverage <= contract.definition().leverage_max(),
            RejectReason::InvalidLeverage,
        )?;

        let leverage = if set.leverage == 0 { contract.leverage(holding) } else { set.leverage };
        let current = holding.map_or(MarginType::Cross, |it| it.margin_type);
        let margin_type = if set.has_margin_type { set.margin_type } else { current };
        let has_other = |it: &Holding| it.open_positions().any(|(other, _)| other != side);
        require(
            margin_type == current || !holding.is_some_and(has_other),
            RejectReason::HasPosition,
        )?;
        let has_wallet = margin_type == MarginType::Isolated && !quantity.is_zero();
        let wallet = match set.has_wallet {
            true => set.wallet,
            false if has_wallet => initial_margin(cost, leverage),
            false => Amount::ZERO,
        };
        require(has_wallet || wallet.is_zero(), RejectReason::NotIsolated)?;
        require((Amount::ZERO..=Amount::MAX).contains(&wallet), RejectReason::InvalidAmount)?;
        let more = wallet - holding.map_or(Amount::ZERO, |it| it.positions[side as usize].wallet);
        let free = self.ledger.balance(account, market.quote).free;
        require(
            wallet.is_zero() || more <= free.max(Amount::ZERO),
            RejectReason::InsufficientBalance,
        )?;
        Ok((PositionSettingsSet { account, instrument, leverage, margin_type }, wallet))
    }

    fn check_position_size(
        &self,
        (account, instrument, side): (AccountId, InstrumentId, PositionSide),
        quantity: Amount,
    ) -> CheckResult {
        let (market, holding) = (self.market(instrument), self.find_holding(account, instrument));
        let (contract, is_house) = (market.contract(), self.futures.account(account).is_house);
        require(
            !contract.prices.mark.is_zero() && !market.is_delisted,
            RejectReason::MarketClosed,
        )?;
        self.check_position_side(account, side)?;
        let opening = if quantity.0 < 0 { Side::Sell } else { Side::Buy };
        require(
            quantity.is_zero() || !side.is_closed_by(opening),
            RejectReason::PositionSideMismatch,
        )?;
        let open = holding.map_or(0, |it| self.orders.owned(it.owner).open[opening as usize].0);
        let most = i128::from(Quantity::MAX.0) - if is_house { 0 } else { open };
        require(
            quantity.is_zero() || (-most..=most).contains(&quantity.0),
            RejectReason::InvalidQuantity,
        )
    }

    /// Adds to the position of the insurance account. If that leaves it flat, it realises what remains of the cost.
    fn shift_insurance(
        &mut self,
        instrument: InstrumentId,
        quantity: Amount,
        cost: Amount,
        out: &mut EventBuffer,
    ) {
        if quantity.is_zero() && cost.is_zero() {
            return;
        }
        let key = self.insurance_position(instrument);
        let position = &mut self.futures.holding_mut(key.0).positions[key.1 as usize];
        position.quantity += quantity;
        position.cost += cost;
        let mut realised = Amount::ZERO;
        if position.is_flat() {
            realised = -position.cost;
            *position = Position {
                realised_total: position.realised_total + realised,
                ..Position::default()
            };
        }
        self.book_position_change(
            key,
            PositionCause::Operator,
            [realised, Amount::ZERO, Amount::ZERO],
            out,
        );
        self.after_position_change(key, Amount::ZERO, out);
        self.cut_reduce_only_orders(key.0, out);
    }

    pub(super) fn insurance_position(&mut self, instrument: InstrumentId) -> PositionKey {
        let insurance = self.contract(instrument).defined.insurance;
        (self.ensure_holding(insurance, instrument), PositionSide::Both)
    }

    /// The open positions of a contract, by account and position side.
    pub(super) fn positions_on(&self, instrument: InstrumentId) -> Vec<PositionKey> {
        let holdings = self.contract(instrument).holdings.values();
        let keys = |at: &u32| {
            let at = *at;
            self.futures.holding(at).open_positions().map(move |(side, _)| (at, side))
        };
        holdings.flat_map(keys).collect()
    }

    /// Closes all positions of a delisted contract at the mark.
    pub(crate) fn close_delisted_positions(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        let price = self.contract(instrument).prices.mark;
        for key in self.positions_on(instrument) {
            if self.is_strict()
                && !self.futures.account(self.futures.holding(key.0).account).is_house
            {
                self.close_against_insurance(key, OrderSource::Delisting, (price, None), out);
            }
        }
        for key in self.positions_on(instrument) {
            let position = self.futures.holding(key.0).positions[key.1 as usize];
            let side = position.closing_side().expect("it is open");
            let (quantity, quote) = (position.quantity.abs(), position.notional(price).abs());
            let fill = PositionFill { side, price, quantity, quote, commission: Amount::ZERO };
            let deficit = self.fill_position(key, &fill, PositionCause::Delisting, out);
            self.after_position_change(key, deficit, out);
        }
        // Each notional was cut on its own, and the venue has taken the difference.
        self.venue.market_mut(instrument).contract_mut().realised = Amount::ZERO;
    }
}

fn check_cost(quantity: Amount, cost: Amount) -> CheckResult {
    let dearest = scaled(quantity, CONTRACT_PRICE_MAX.0);
    let costs = dearest.min(Amount::ZERO)..=dearest.max(Amount::ZERO);
    require(costs.contains(&cost), RejectReason::InvalidPrice)
}
