//! The formulas of margin, computed from the positions and orders each time. Only `mul_div` is shared with the
//! engine.

use super::*;

const ONE: i128 = SCALE as i128;

/// The product of an amount and a price or rate, cut toward 0.
pub(super) fn times(amount: i128, factor: impl Into<i128>) -> i128 {
    mul_div(amount, factor.into(), ONE)
}

/// 1 / leverage is rounded up.
pub(super) fn margin_of(notional: i128, leverage: u16) -> i128 {
    let leverage = i128::from(leverage);
    times(notional.abs(), (ONE + leverage - 1) / leverage)
}

pub(super) fn loss_at_mark(side: Side, price: Price, quantity: i128, mark: Price) -> i128 {
    times(quantity, (sign(side) * (i128::from(price.0) - i128::from(mark.0))).max(0))
}

impl Contract {
    fn brackets(&self) -> impl Iterator<Item = &Bracket> {
        self.definition.brackets.iter().filter(|it| !it.cap.is_zero())
    }

    pub(super) fn maintenance(&self, notional: i128) -> i128 {
        let (mut floor, mut rate, mut cum) = (0, 0, 0);
        for bracket in self.brackets() {
            cum += times(floor, bracket.rate - rate);
            (floor, rate) = (bracket.cap.0, bracket.rate);
            if notional.abs() <= bracket.cap.0 {
                break;
            }
        }
        times(notional.abs(), rate) - cum
    }

    /// The largest cap that allows this leverage.
    pub(super) fn cap(&self, leverage: u16) -> i128 {
        self.brackets().filter(|it| it.leverage >= leverage).map(|it| it.cap.0).max().unwrap_or(0)
    }
}

impl Model {
    pub(super) fn notional_of(&self, key: Key) -> i128 {
        times(self.position(key).quantity.0, self.mark(key.1).0)
    }

    pub(super) fn unrealised(&self, key: Key) -> i128 {
        self.notional_of(key) - self.position(key).cost.0
    }

    /// The resting orders of a position on one side, in the order in which they would fill.
    pub(super) fn resting_of(&self, key: Key, side: Side) -> Vec<&Order> {
        self.book(key.1, side).into_iter().filter(|order| order.key() == key).collect()
    }

    /// The exposure of a position, with `added` more notional in orders on one side.
    pub(super) fn exposure(&self, key: Key, added: Option<(Side, i128)>) -> i128 {
        let open = |side| -> i128 {
            let orders = self.resting_of(key, side).into_iter().filter(|it| !it.is_reduce_only());
            let resting: i128 = orders.map(|it| times(it.remaining().into(), it.price().0)).sum();
            resting + added.filter(|it| it.0 == side).map_or(0, |it| it.1)
        };
        let notional = self.notional_of(key);
        (notional + open(Side::Buy)).abs().max((notional - open(Side::Sell)).abs())
    }

    /// The positions that an account can have in a wallet, flat or not, by instrument id.
    pub(super) fn keys_in(&self, account: AccountId, wallet: AssetId) -> Vec<Key> {
        let sides = PositionSide::of_mode(self.futures.hedged.contains(&account));
        let contracts = self.futures.contracts.keys().filter(|id| self.wallet(**id) == wallet);
        contracts.flat_map(|id| sides.iter().map(|side| (account, *id, *side))).collect()
    }

    /// What is available for new orders of this margin type. It may be negative.
    pub(super) fn available(&self, account: AccountId, wallet: AssetId, kind: MarginType) -> i128 {
        let cross_wallet = self.balance(account, wallet).free;
        let (mut available, mut for_isolated) = (cross_wallet, cross_wallet);
        for key in self.keys_in(account, wallet) {
            let (leverage, margin_type) = self.settings(account, key.1);
            let of_position = margin_of(self.notional_of(key), leverage);
            let of_orders = margin_of(self.exposure(key, None), leverage) - of_position;
            available -= of_orders;
            match margin_type {
                MarginType::Cross => available += self.unrealised(key) - of_position,
                MarginType::Isolated => for_isolated -= of_orders,
            }
        }
        if kind == MarginType::Cross { available } else { available.min(for_isolated) }
    }

    /// What may leave the free balance of any asset.
    pub(in crate::model) fn withdrawable(&self, account: AccountId, asset: AssetId) -> i128 {
        let free = self.balance(account, asset).free;
        if self.may_sell_short(account) && !self.is_wallet(asset) {
            return self.withdrawable_beside_loans(account, asset);
        }
        if self.is_house(account) {
            return free;
        }
        free.min(self.available(account, asset, MarginType::Cross)).max(0)
    }

    /// The equity and the maintenance margin of one isolated position, or of all cross positions of a wallet.
    pub(super) fn equity_and_maintenance(&self, keys: &[Key]) -> (i128, i128) {
        let wallet = match self.is_isolated(keys[0]) {
            true => self.position(keys[0]).wallet.0,
            false => self.balance(keys[0].0, self.wallet(keys[0].1)).free,
        };
        let unrealised: i128 = keys.iter().map(|key| self.unrealised(*key)).sum();
        let maintenance = |key: &Key| self.contract(key.1).maintenance(self.notional_of(*key));
        (wallet + unrealised, keys.iter().map(maintenance).sum())
    }
}
