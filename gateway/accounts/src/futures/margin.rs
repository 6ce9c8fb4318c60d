//! An account's margin and the figures of its positions, by the formulas of [`protocol::futures`].

use protocol::futures::{
    MarginType, Position, PositionMargin, PositionSide, WalletMargin, liquidation_price,
};
use protocol::{Amount, InstrumentId, Price, Stamp};

use super::account::{FuturesAccount, Settings, Wallet};
use super::contracts::{Contract, Contracts};

/// The notionals of a position's resting orders, without those that can only reduce it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct OpenNotionals {
    pub bids: Amount,
    pub asks: Amount,
}

/// A position and its orders at the current mark price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PositionFigures {
    pub instrument: InstrumentId,
    pub side: PositionSide,
    pub position: Position,
    pub leverage: u16,
    pub margin_type: MarginType,
    /// The largest notional that the leverage allows.
    pub notional_max: Amount,
    pub mark: Price,
    /// Negative for a short position.
    pub notional: Amount,
    pub unrealised: Amount,
    pub entry_price: Amount,
    pub break_even_price: Amount,
    /// 0 if no mark price liquidates it.
    pub liquidation_price: Amount,
    pub position_margin: Amount,
    pub order_margin: Amount,
    /// The sum of the two.
    pub initial_margin: Amount,
    pub maintenance_margin: Amount,
    /// The isolated wallet plus unrealised profit; 0 with cross margin.
    pub isolated_margin: Amount,
    pub bids: Amount,
    pub asks: Amount,
    /// When the position last changed; 0 if it never has.
    pub updated: Stamp,
}

impl PositionFigures {
    /// Leaves out the liquidation price, which depends on the other positions.
    pub(crate) fn of(
        account: &FuturesAccount,
        contract: &Contract,
        side: PositionSide,
        OpenNotionals { bids, asks }: OpenNotionals,
    ) -> PositionFigures {
        let (instrument, definition) = (contract.defined.instrument, &contract.defined.contract);
        let Settings { leverage, margin_type } = settings(account, contract);
        let known = account.positions.get(&(instrument, side));
        let (position, updated) = known.copied().unwrap_or_default();
        let PositionMargin { notional, unrealised, position_margin, order_margin } =
            PositionMargin::of(&position, [bids, asks], contract.mark, leverage);
        PositionFigures {
            instrument,
            side,
            position,
            leverage,
            margin_type,
            notional_max: definition.notional_max(leverage),
            mark: contract.mark,
            notional,
            unrealised,
            entry_price: position.entry_price(),
            break_even_price: position.break_even_price(),
            liquidation_price: Amount::ZERO,
            position_margin,
            order_margin,
            initial_margin: position_margin + order_margin,
            maintenance_margin: definition.maintenance_margin(notional),
            isolated_margin: match margin_type {
                MarginType::Cross => Amount::ZERO,
                MarginType::Isolated => position.wallet + unrealised,
            },
            bids,
            asks,
            updated,
        }
    }

    fn is_cross(&self) -> bool {
        self.margin_type == MarginType::Cross
    }
}

/// The totals of one wallet of an account.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MarginSummary {
    /// The cross wallet and all isolated ones.
    pub wallet_balance: Amount,
    pub cross_wallet: Amount,
    pub unrealised: Amount,
    pub cross_unrealised: Amount,
    /// The wallet balance plus unrealised profit.
    pub margin_balance: Amount,
    pub position_margin: Amount,
    pub order_margin: Amount,
    /// The sum of the two.
    pub initial_margin: Amount,
    pub maintenance_margin: Amount,
    /// What is left for new orders, but at least 0.
    pub available: Amount,
    pub withdrawable: Amount,
    /// When the wallet last changed.
    pub updated: Stamp,
    /// Those that are not flat or have an open order, by instrument and side.
    pub positions: Vec<PositionFigures>,
}

impl MarginSummary {
    /// Adds up the positions, and gives each its liquidation price.
    pub(crate) fn of(
        wallet: Wallet,
        positions: Vec<PositionFigures>,
        contracts: &Contracts,
    ) -> MarginSummary {
        let (mut total, mut margin) = (MarginSummary::default(), WalletMargin::new(wallet.cross));
        for it in &positions {
            let PositionFigures { notional, unrealised, position_margin, order_margin, .. } = *it;
            let own = PositionMargin { notional, unrealised, position_margin, order_margin };
            margin.add(&own, it.margin_type);
            total.unrealised += unrealised;
            total.cross_unrealised += if it.is_cross() { unrealised } else { Amount::ZERO };
            total.position_margin += position_margin;
            total.order_margin += order_margin;
            total.maintenance_margin += it.maintenance_margin;
        }
        let with_price = |it: &PositionFigures| PositionFigures {
            liquidation_price: price_of_liquidation(it, &positions, wallet.cross, contracts),
            ..*it
        };
        MarginSummary {
            wallet_balance: wallet.cross + wallet.isolated,
            cross_wallet: wallet.cross,
            margin_balance: wallet.cross + wallet.isolated + total.unrealised,
            initial_margin: total.position_margin + total.order_margin,
            available: margin.available.max(Amount::ZERO),
            withdrawable: margin.withdrawable(),
            updated: wallet.updated,
            positions: positions.iter().map(with_price).collect(),
            ..total
        }
    }
}

fn price_of_liquidation(
    own: &PositionFigures,
    all: &[PositionFigures],
    cross_wallet: Amount,
    contracts: &Contracts,
) -> Amount {
    let Some(contract) = contracts.get(own.instrument).filter(|_| !own.position.is_flat()) else {
        return Amount::ZERO;
    };
    let mut collateral = if own.is_cross() { cross_wallet } else { own.position.wallet };
    let mut other_side = Position::default();
    for other in all.iter().filter(|it| own.is_cross() && it.is_cross()) {
        if other.instrument != own.instrument {
            collateral += other.unrealised - other.maintenance_margin;
        } else if other.side != own.side {
            other_side = other.position;
        }
    }
    let definition = &contract.defined.contract;
    liquidation_price(definition, collateral, [&own.position, &other_side], own.mark)
}

/// Returns what the account has chosen, or else the contract's defaults.
pub(crate) fn settings(account: &FuturesAccount, contract: &Contract) -> Settings {
    account.settings.get(&contract.defined.instrument).copied().unwrap_or(Settings {
        leverage: contract.defined.contract.default_leverage(),
        margin_type: MarginType::Cross,
    })
}
