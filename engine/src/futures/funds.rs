//! Wallets: available margin, transfers, and isolated margin (docs/internals/rules-futures.md §22).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::state::Holding;
use crate::order_manager::ledger::{Entry, Row};
use protocol::futures::*;
use protocol::*;

/// The most that all accounts together can bring into a wallet. It leaves room for their profits.
const WALLET_TOTAL_MAX: Amount = Amount(Amount::MAX.0 / 100);

impl Engine {
    /// The sums over all positions and orders that use this wallet.
    #[inline(always)]
    pub(super) fn wallet_margin(&self, wallet: Row) -> WalletMargin {
        let entry = self.ledger.entry(wallet);
        let sides = PositionSide::of_mode(self.futures.account(entry.account).is_hedged);
        let mut sums = WalletMargin::new(entry.balance.free);
        for holding in self.futures.holdings_of(entry.account).filter(|it| it.wallet == wallet) {
            for side in sides {
                sums.add(&self.position_margin(holding, *side), holding.margin_type);
            }
        }
        sums
    }

    #[inline(always)]
    pub(super) fn position_margin(&self, holding: &Holding, side: PositionSide) -> PositionMargin {
        let (contract, at) = (self.contract(holding.instrument), side as usize);
        let leverage = contract.leverage(Some(holding));
        PositionMargin::of(&holding.positions[at], holding.open[at], contract.prices.mark, leverage)
    }

    /// Whether the cross wallet may be below 0: that of a house account, or while cross positions carry it.
    pub(super) fn may_owe(&self, account: AccountId, wallet: Row) -> bool {
        let carries = |it: &Holding| it.wallet == wallet && !it.is_isolated() && it.has_position();
        self.futures.account(account).is_house || self.futures.holdings_of(account).any(carries)
    }

    /// What may leave an account's balance of any asset.
    pub(crate) fn withdrawable(&self, account: AccountId, asset: AssetId) -> Amount {
        let Some(row) = self.ledger.find(account, asset) else { return Amount::ZERO };
        if self.futures.is_wallet(asset) && !self.futures.account(account).is_house {
            self.wallet_margin(row).withdrawable()
        } else if self.may_sell_short(account) {
            self.withdrawable_beside_loans(self.ledger.entry(row))
        } else {
            self.ledger.entry(row).balance.free
        }
    }

    /// Whether the venue can give out this much more of any asset.
    pub(crate) fn can_issue(&self, asset: AssetId, amount: Amount) -> bool {
        let most = if self.futures.is_wallet(asset) { WALLET_TOTAL_MAX } else { Amount::MAX };
        self.ledger.balance(AccountId::VENUE, asset).free - amount >= -most
    }

    /// Moves an amount from the venue to an account's free balance, or back if it is negative.
    pub(crate) fn credit(&mut self, row: Row, amount: Amount, out: &mut EventBuffer) {
        let Entry { account, asset, .. } = *self.ledger.entry(row);
        let venue = self.ledger.row(AccountId::VENUE, asset);
        self.ledger.adjust(venue, -amount, Amount::ZERO);
        out.emit(self.ledger.adjust(row, amount, Amount::ZERO));
        self.futures.note_change(account);
    }

    pub(crate) fn move_funds(&mut self, command: &MoveFunds, out: &mut EventBuffer) -> CheckResult {
        let MoveFunds { account, from, to, amount, .. } = *command;
        self.check_futures_account(account)?;
        let spot_asset =
            |wallet| self.futures.wallets.get(&wallet).and_then(|it| self.venue.asset_named(it));
        require(
            spot_asset(from) == Some(to) || spot_asset(to) == Some(from),
            RejectReason::UnknownAsset,
        )?;
        let is_valid = Amount::ZERO < amount && amount <= Amount::MAX && self.can_issue(to, amount);
        require(is_valid, RejectReason::InvalidAmount)?;
        require(amount <= self.withdrawable(account, from), RejectReason::InsufficientBalance)?;
        out.emit(FundsMoved { account, from, to, amount });
        for (asset, amount) in [(from, -amount), (to, amount)] {
            let row = self.ledger.row(account, asset);
            self.credit(row, amount, out);
            self.track_stock(account, asset);
        }
        Ok(())
    }

    pub(crate) fn move_margin(
        &mut self,
        command: &MoveMargin,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let MoveMargin { account, instrument, position_side: side, amount, .. } = *command;
        self.check_holder(account, instrument)?;
        let is_valid = !amount.is_zero() && (-Amount::MAX..=Amount::MAX).contains(&amount);
        require(is_valid, RejectReason::InvalidAmount)?;
        self.check_position_side(account, side)?;
        let holding = self.find_holding(account, instrument).filter(|it| it.is_isolated());
        let holding = holding.ok_or(RejectReason::NotIsolated)?;
        let position = &holding.positions[side as usize];
        require(!position.is_flat(), RejectReason::NoPosition)?;
        let most = match amount > Amount::ZERO {
            true => self.wallet_margin(holding.wallet).withdrawable(),
            false => self.position_margin(holding, side).removable(position.wallet),
        };
        require(amount.abs() <= most, RejectReason::InsufficientBalance)?;
        let holding = self.ensure_holding(account, instrument);
        self.futures.holding_mut(holding).positions[side as usize].wallet += amount;
        let amounts = [Amount::ZERO, Amount::ZERO, amount];
        self.book_position_change((holding, side), PositionCause::Margin, amounts, out);
        Ok(())
    }
}
