//! Commission that is paid in BNB. (§17)

use super::matching::Print;
use super::*;

impl Model {
    pub(super) fn set_bnb_burn(&mut self, command: &SetBnbBurn) -> CheckResult {
        if self.rules < 5 {
            return Err(RejectReason::UnknownRules);
        }
        let account = self.find_account(&command.account).ok_or(RejectReason::UnknownAccount)?;
        let is_changed = match command.is_enabled {
            true => self.bnb_burn.insert(account),
            false => self.bnb_burn.remove(&account),
        };
        if !is_changed {
            return Err(RejectReason::NoChange);
        }
        self.emit(BnbBurnSet { account, is_enabled: command.is_enabled });
        Ok(())
    }

    /// Returns the asset BNB and the order's commission in it, if the order pays that way. Unless the order
    /// receives BNB, this takes the commission from the free balance.
    pub(super) fn pay_in_bnb(
        &mut self,
        order: &Order,
        print: &Print,
        rate: u32,
    ) -> Option<(AssetId, i128)> {
        let OrderRequest { account, instrument, side, .. } = order.request;
        if !self.bnb_burn.contains(&account) || self.is_charged_in_quote(instrument) {
            return None;
        }
        let bnb = AssetId(self.assets.iter().position(|it| it.as_str() == "BNB")? as u32 + 1);
        let Instrument { base, quote, .. } = *self.instrument(instrument);
        let (quantity, cost) = (print.quantity.0.into(), notional(print.price, print.quantity).0);
        let value = if quote == bnb {
            cost
        } else if base == bnb {
            quantity
        } else {
            self.converted(cost, quote, bnb).or(self.converted(quantity, base, bnb))?
        };
        let commission = value.checked_mul(rate.into())? / i128::from(SCALE) * 3 / 4;
        if bnb != if side == Side::Buy { base } else { quote } {
            let is_uncross = self.instrument(instrument).collecting;
            if quote == bnb && is_uncross && self.has_stock_auctions(instrument) {
                return None;
            }
            let spare = self.balance(account, bnb).free - self.left_for_taker(account, bnb, print);
            if spare <= 0 || spare < commission {
                return None;
            }
            self.balance_mut(account, bnb).free -= commission;
            self.balance_mut(AccountId::VENUE, bnb).free += commission;
        }
        Some((bnb, commission))
    }

    fn converted(&self, amount: i128, asset: AssetId, bnb: AssetId) -> Option<i128> {
        let mut instruments = self.instruments.iter();
        let it =
            instruments.find(|it| [(asset, bnb), (bnb, asset)].contains(&(it.base, it.quote)))?;
        let (price, scale) = (i128::from(self.last_price(it.id)?.0), i128::from(SCALE));
        match it.quote == bnb {
            true => Some(amount.checked_mul(price)? / scale),
            false => Some(amount.checked_mul(scale)? / price),
        }
    }

    /// The free BNB of the account that the taker still needs.
    fn left_for_taker(&self, account: AccountId, bnb: AssetId, print: &Print) -> i128 {
        let taker = self.order(print.taker);
        let OrderRequest { instrument, kind, side, .. } = taker.request;
        let is_unheld = !self.instrument(instrument).collecting
            && (kind == OrderKind::Market || !kind.is_limit() && side == Side::Buy);
        if !is_unheld || taker.request.account != account || self.held_asset(taker) != bnb {
            return 0;
        }
        let highest_ask = self.book(instrument, Side::Sell).last().map(|it| it.price());
        match side {
            Side::Sell => i128::from(print.quantity.0) + i128::from(print.wanted_after.0),
            Side::Buy => {
                let later = notional(highest_ask.unwrap_or_default(), print.wanted_after);
                notional(print.price, print.quantity).0 + later.0
            }
        }
    }
}
