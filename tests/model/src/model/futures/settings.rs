//! Settings of accounts, positions that an operator sets, and moves of funds. (§28, §22)

use super::margin::{margin_of, times};
use super::*;
use crate::model::futures_state::Key;
use RejectReason::*;
use protocol::instrument::filter;

/// What all accounts together can bring into a wallet: 10^26.
const WALLET_MAX: i128 = 10i128.pow(34);

impl Model {
    pub(super) fn set_leverage(&mut self, command: &SetLeverage) -> CheckResult {
        let SetLeverage { account, instrument, leverage, .. } = *command;
        self.check_contract(instrument, account)?;
        require(!self.is_house(account), HouseAccount)?;
        self.check_leverage(instrument, leverage)?;
        let ((before, margin_type), wallet) =
            (self.settings(account, instrument), self.wallet(instrument));
        let mut keys = self.keys_in(account, wallet);
        keys.retain(|key| key.1 == instrument);
        let cap = self.contract(instrument).cap(leverage);
        require(
            leverage == before || keys.iter().all(|key| self.exposure(*key, None) <= cap),
            PositionTooLarge,
        )?;
        if leverage < before {
            let is_flat = keys.iter().all(|key| self.position(*key).quantity.0 == 0);
            require(margin_type == MarginType::Cross || is_flat, IsolatedLeverageReduction)?;
            let margin = |leverage| -> i128 {
                keys.iter().map(|key| margin_of(self.exposure(*key, None), leverage)).sum()
            };
            let more = margin(leverage) - margin(before);
            require(
                more == 0 || more <= self.available(account, wallet, margin_type),
                LeverageNotCovered,
            )?;
        }
        self.store_settings(account, instrument, leverage, margin_type);
        Ok(())
    }

    fn check_leverage(&self, instrument: InstrumentId, leverage: u16) -> CheckResult {
        let highest = self.contract(instrument).definition.brackets[0].leverage;
        require((1..=highest).contains(&leverage), InvalidLeverage)
    }

    fn store_settings(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        leverage: u16,
        margin_type: MarginType,
    ) {
        self.futures.settings.insert((account, instrument), (leverage, margin_type));
        self.emit(PositionSettingsSet { account, instrument, leverage, margin_type });
    }

    pub(super) fn set_margin_type(&mut self, command: &SetMarginType) -> CheckResult {
        let SetMarginType { account, instrument, margin_type, .. } = *command;
        self.check_contract(instrument, account)?;
        require(!self.is_house(account), HouseAccount)?;
        let (leverage, before) = self.settings(account, instrument);
        require(margin_type != before, NoChange)?;
        self.check_idle(account, Some(instrument))?;
        self.store_settings(account, instrument, leverage, margin_type);
        Ok(())
    }

    pub(super) fn set_position_mode(&mut self, command: &SetPositionMode) -> CheckResult {
        let SetPositionMode { account, is_hedged, .. } = *command;
        self.check_account(account)?;
        require(!self.is_house(account), HouseAccount)?;
        require(is_hedged != self.futures.hedged.contains(&account), NoChange)?;
        self.check_idle(account, None)?;
        match is_hedged {
            true => self.futures.hedged.insert(account),
            false => self.futures.hedged.remove(&account),
        };
        self.emit(PositionModeSet { account, is_hedged });
        Ok(())
    }

    /// Checks that the account has no order and no position on this contract, or on any.
    pub(super) fn check_idle(&self, account: AccountId, only: Option<InstrumentId>) -> CheckResult {
        let is_own = |owner, id| owner == account && only.is_none_or(|only| id == only);
        let has_order = self.open_orders(account, only).iter().any(|it| it.contract.is_some());
        let has_algo =
            self.futures.algos.values().any(|it| is_own(it.request.account, it.request.instrument));
        require(!has_order && !has_algo, HasOpenOrders)?;
        require(self.open_positions(|key| is_own(key.0, key.1)).is_empty(), HasPosition)
    }

    pub(super) fn move_margin(&mut self, command: &MoveMargin) -> CheckResult {
        let MoveMargin { account, instrument, position_side, amount: Amount(amount), .. } =
            *command;
        let key = (account, instrument, position_side);
        self.check_contract(instrument, account)?;
        require(amount != 0 && (-Amount::MAX.0..=Amount::MAX.0).contains(&amount), InvalidAmount)?;
        self.check_position_side(key)?;
        require(self.is_isolated(key), NotIsolated)?;
        let mut position = self.position(key);
        require(position.quantity.0 != 0, NoPosition)?;
        let margin = margin_of(self.notional_of(key), self.settings(account, instrument).0);
        let most = match amount > 0 {
            true => self.withdrawable(account, self.wallet(instrument)),
            false => position.wallet.0 + self.unrealised(key).min(0) - margin,
        };
        require(amount.abs() <= most, InsufficientBalance)?;
        position.wallet.0 += amount;
        self.change_position(key, position, PositionCause::Margin, 0, 0);
        Ok(())
    }

    /// What the venue's balance of an asset may fall to.
    pub(in crate::model) fn venue_floor(&self, asset: AssetId) -> i128 {
        if self.is_wallet(asset) { -WALLET_MAX } else { -Amount::MAX.0 }
    }

    pub(super) fn move_funds(&mut self, command: &MoveFunds) -> CheckResult {
        let MoveFunds { account, from, to, amount, .. } = *command;
        self.check_account(account)?;
        let connects = |(id, contract): (&InstrumentId, &Contract)| {
            let spot = self.find_asset(&contract.definition.margin_asset);
            [(from, Some(to)), (to, Some(from))].contains(&(self.wallet(*id), spot))
        };
        require(self.futures.contracts.iter().any(connects), UnknownAsset)?;
        require(amount.0 > 0 && amount <= Amount::MAX, InvalidAmount)?;
        require(
            self.balance(AccountId::VENUE, to).free - amount.0 >= self.venue_floor(to),
            InvalidAmount,
        )?;
        require(amount.0 <= self.withdrawable(account, from), InsufficientBalance)?;
        self.emit(FundsMoved { account, from, to, amount });
        for (asset, change) in [(from, -amount.0), (to, amount.0)] {
            self.balance_mut(AccountId::VENUE, asset).free -= change;
            self.balance_mut(account, asset).free += change;
            self.emit_balance(account, asset);
        }
        Ok(())
    }

    pub(super) fn set_position(&mut self, command: &SetPosition) -> CheckResult {
        let SetPosition { account, instrument, position_side, quantity, cost, .. } = *command;
        let key = (account, instrument, position_side);
        self.check_set_position(command)?;
        let (before, (leverage, margin_type_before)) =
            (self.position(key), self.settings(account, instrument));
        let leverage = if command.leverage == 0 { leverage } else { command.leverage };
        let margin_type =
            if command.has_margin_type { command.margin_type } else { margin_type_before };
        let others = self.open_positions(|it| (it.0, it.1) == (account, instrument) && it != key);
        require(margin_type == margin_type_before || others.is_empty(), HasPosition)?;
        let is_isolated = margin_type == MarginType::Isolated && quantity.0 != 0;
        let usual = if is_isolated { margin_of(cost.0, leverage) } else { 0 };
        let wallet = if command.has_wallet { command.wallet } else { Amount(usual) };
        require(is_isolated || wallet.is_zero(), NotIsolated)?;
        require(!command.has_wallet || (0..=Amount::MAX.0).contains(&wallet.0), InvalidAmount)?;
        let free = self.balance(account, self.wallet(instrument)).free;
        require(
            wallet.is_zero() || wallet.0 - before.wallet.0 <= free.max(0),
            InsufficientBalance,
        )?;

        if command.leverage != 0 || command.has_margin_type {
            self.store_settings(account, instrument, leverage, margin_type);
        }
        let position = Position { quantity, cost, wallet, expenses: Amount::ZERO, ..before };
        self.replace_position(key, position, 0);
        Ok(())
    }

    pub(super) fn replace_position(&mut self, key: Key, position: Position, payment: i128) {
        let ((account, instrument, _), before, Position { quantity, cost, .. }) =
            (key, self.position(key), position);
        self.change_position(key, position, PositionCause::Operator, 0, payment);
        if (quantity, cost) != (before.quantity, before.cost) {
            self.give_to_insurance(instrument, before.quantity - quantity, before.cost - cost);
        }
        self.cover(key, 0);
        self.expire_closing_algos(key);
        self.cut_reduce_only(account, instrument);
    }

    /// Checks 1 to 3.
    fn check_set_position(&self, command: &SetPosition) -> CheckResult {
        let SetPosition { account, instrument, position_side, leverage, .. } = *command;
        let (key, quantity) = ((account, instrument, position_side), command.quantity.0);
        self.check_contract(instrument, account)?;
        let (is_house, has_settings) =
            (self.is_house(account), leverage != 0 || command.has_margin_type);
        require(
            account != self.contract(instrument).insurance && !(is_house && has_settings),
            HouseAccount,
        )?;
        self.check_position_size(key, quantity)?;
        let filters = &self.instrument(instrument).definition.filters;
        let step = if filters.has(filter::LOT_SIZE) { filters.lot_size.step.0.max(1) } else { 1 };
        require(is_house || quantity % i128::from(step) == 0, LotSize)?;
        let most = times(quantity, 1_000_000_000 * SCALE);
        require((most.min(0)..=most.max(0)).contains(&command.cost.0), InvalidPrice)?;
        if leverage == 0 { Ok(()) } else { self.check_leverage(instrument, leverage) }
    }

    pub(super) fn check_position_size(&self, key: Key, quantity: i128) -> CheckResult {
        let (_, instrument, position_side) = key;
        require(
            !self.mark(instrument).is_zero() && !self.instrument(instrument).is_delisted,
            MarketClosed,
        )?;
        self.check_position_side(key)?;
        let is_opposite = matches!(
            (position_side, quantity.signum()),
            (PositionSide::Long, -1) | (PositionSide::Short, 1)
        );
        require(!is_opposite, PositionSideMismatch)?;
        let open = self.open_quantity(
            key,
            if quantity > 0 { Side::Buy } else { Side::Sell },
            OrderId::NONE,
        );
        require(
            quantity.unsigned_abs() + open.unsigned_abs() <= Quantity::MAX.0.into(),
            InvalidQuantity,
        )
    }

    fn give_to_insurance(&mut self, instrument: InstrumentId, quantity: Amount, cost: Amount) {
        let key = (self.contract(instrument).insurance, instrument, PositionSide::Both);
        let (mut position, mut realised) = (self.position(key), 0);
        position.quantity += quantity;
        position.cost += cost;
        if position.quantity.is_zero() {
            realised = -position.cost.0;
            position = Position {
                realised_total: Amount(position.realised_total.0 + realised),
                ..Position::default()
            };
        }
        self.change_position(key, position, PositionCause::Operator, realised, 0);
        self.expire_closing_algos(key);
        self.cut_reduce_only(key.0, instrument);
    }
}
