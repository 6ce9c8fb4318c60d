//! Margin and liquidation prices (docs/internals/rules-futures.md §22 and 26).

use crate::futures::arithmetic::{mul_div, scaled};
use crate::futures::contract::{BracketRange, ContractDefinition};
use crate::futures::enums::MarginType;
use crate::futures::position::{Position, initial_margin};
use crate::number::{Amount, Price, SCALE};

/// The notionals of the resting bids and asks of one position, indexed by `Side`. Each order counts with
/// `notional(price, remaining)`. Orders that can only reduce the position do not count.
pub type OpenNotionals = [Amount; 2];

/// The largest notional that a position reaches if all its bids, or all its asks, fill.
#[inline(always)]
pub fn exposure(notional: Amount, [bids, asks]: OpenNotionals) -> Amount {
    (notional + bids).max(asks - notional)
}

/// The figures of one position and its orders at a mark price.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PositionMargin {
    /// Negative for a short position.
    pub notional: Amount,
    pub unrealised: Amount,
    pub position_margin: Amount,
    pub order_margin: Amount,
}

impl PositionMargin {
    #[inline(always)]
    pub fn of(position: &Position, open: OpenNotionals, mark: Price, leverage: u16) -> Self {
        let notional = position.notional(mark);
        let position_margin = initial_margin(notional, leverage);
        PositionMargin {
            notional,
            unrealised: notional - position.cost,
            position_margin,
            order_margin: initial_margin(exposure(notional, open), leverage) - position_margin,
        }
    }

    /// The margin that may be taken out of an isolated position with this wallet.
    pub fn removable(&self, wallet: Amount) -> Amount {
        (wallet.min(wallet + self.unrealised) - self.position_margin).max(Amount::ZERO)
    }
}

/// The sums over an account's positions in one wallet. Start with the cross wallet, and `add` each position.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct WalletMargin {
    pub cross_wallet: Amount,
    /// What is left for new orders; it may be negative.
    pub available: Amount,
    pub isolated_order_margin: Amount,
}

impl WalletMargin {
    #[inline(always)]
    pub fn new(cross_wallet: Amount) -> WalletMargin {
        WalletMargin { cross_wallet, available: cross_wallet, isolated_order_margin: Amount::ZERO }
    }

    #[inline(always)]
    pub fn add(&mut self, margin: &PositionMargin, margin_type: MarginType) {
        self.available -= margin.order_margin;
        match margin_type {
            MarginType::Cross => self.available += margin.unrealised - margin.position_margin,
            MarginType::Isolated => self.isolated_order_margin += margin.order_margin,
        }
    }

    /// What is left for new orders of this margin type. Unrealised profit cannot fund an isolated wallet.
    #[inline(always)]
    pub fn available_for(&self, margin_type: MarginType) -> Amount {
        match margin_type {
            MarginType::Cross => self.available,
            MarginType::Isolated => {
                self.available.min(self.cross_wallet - self.isolated_order_margin)
            }
        }
    }

    /// What may leave the cross wallet.
    pub fn withdrawable(&self) -> Amount {
        self.cross_wallet.min(self.available).max(Amount::ZERO)
    }
}

/// The mark price at which positions of one contract are liquidated; 0 if there is none. If there are two such
/// prices, it is the one nearer to the mark.
///
/// For an isolated position, pass its wallet and a default `Position`. For cross margin, pass the cross wallet
/// plus unrealised profit less maintenance margin of the other contracts, and both sides in hedge mode.
pub fn liquidation_price(
    contract: &ContractDefinition,
    collateral: Amount,
    positions: [&Position; 2],
    mark: Price,
) -> Amount {
    let last_cap = contract.ranges().last().map_or(Amount::ZERO, |range| range.bracket.cap);
    let ranges = |position: &Position| {
        contract.ranges().take(if position.is_flat() { 1 } else { usize::MAX })
    };
    let solve = |ranges: [BracketRange; 2]| {
        let (mut numerator, mut denominator) = (collateral, 0);
        for (position, range) in positions.iter().zip(&ranges) {
            numerator += range.deduction - position.cost;
            denominator += position.quantity.0.abs() * i128::from(range.bracket.rate)
                - position.quantity.0 * i128::from(SCALE);
        }
        let price = (denominator != 0)
            .then(|| mul_div(numerator.0, i128::from(SCALE).pow(2), denominator))
            .filter(|price| (1..=i128::from(Price::MAX.0)).contains(price))?;
        // The price is cut, so the exact one lies between it and the next.
        let fits = |(position, range): (&&Position, &BracketRange)| {
            let size = |price: i128| scaled(position.quantity.abs(), price as u64);
            let cap = range.bracket.cap;
            size(price + 1) >= range.floor && (size(price) <= cap || cap == last_cap)
        };
        positions.iter().zip(&ranges).all(fits).then_some(price)
    };
    let pairs = ranges(positions[0]).flat_map(|one| ranges(positions[1]).map(move |it| [one, it]));
    let nearest = pairs.filter_map(solve).min_by_key(|price| price.abs_diff(mark.0.into()));
    Amount(nearest.unwrap_or(0))
}

/// The price at which closing a position uses up its share of the equity. `total` is the sum of the absolute
/// notionals of all positions that share the equity.
pub fn bankruptcy_price(position: &Position, mark: Price, equity: Amount, total: Amount) -> Price {
    let mark = i128::from(mark.0);
    let distance = if total.is_zero() { 0 } else { mul_div(mark, equity.0, total.0) };
    let price = mark.saturating_sub(distance * position.quantity.0.signum());
    Price(price.clamp(1, Price::MAX.0.into()) as u64)
}
