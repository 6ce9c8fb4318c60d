//! The records in which the futures state of an account is saved. An exchange without contracts has none.

use protocol::futures::{
    AlgoActivated, ContractOptionsSet, Position, PositionModeSet, PositionSettingsSet, PositionSide,
};
use protocol::saved::Writer;
use protocol::{AccountId, Amount, AssetId, InstrumentId, OrderId, Stamp, TradeId};

use super::account::{FuturesAccount, Settings, Wallet};
use super::algos::AlgoOrder;
use super::income::{Income, IncomeKind};

record! { 0x0399, length 48,
    pub struct WalletState {
        pub account: AccountId,
        pub asset: AssetId,
        pub cross: Amount,
        pub isolated: Amount,
        pub updated: Stamp,
    }
}

record! { 0x039a, length 97,
    pub struct PositionState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub position: Position,
        pub updated: Stamp,
    }
}

record! { 0x039b, length 125,
    /// Those that have ended are saved last, in the order of ending.
    pub struct AlgoOrderState {
        pub row: AlgoOrder,
    }
}

record! { 0x039c, length 53,
    pub struct IncomeState {
        pub account: AccountId,
        pub id: u64,
        /// The index in `IncomeKind::ALL`.
        pub kind: u8,
        pub instrument: InstrumentId,
        pub asset: AssetId,
        pub amount: Amount,
        pub trade: TradeId,
        pub stamp: Stamp,
    }
}

record! { 0x039d, length 25,
    /// There is one for each fill on a contract, in the same order.
    pub struct FillOutcomeState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub realised: Amount,
    }
}

impl IncomeState {
    /// Returns `None` if the kind is unknown.
    pub(crate) fn row(&self) -> Option<Income> {
        let IncomeState { id, instrument, asset, amount, trade, stamp, .. } = *self;
        let kind = *IncomeKind::ALL.get(usize::from(self.kind))?;
        Some(Income { id, kind, instrument, asset, amount, trade, stamp })
    }
}

/// Writes everything but the liquidation orders.
pub(crate) fn save_futures(writer: &mut Writer, account: AccountId, futures: &FuturesAccount) {
    for (&asset, &Wallet { cross, isolated, updated }) in &futures.wallets {
        writer.write(&WalletState { account, asset, cross, isolated, updated });
    }
    if futures.is_hedged {
        writer.write(&PositionModeSet { account, is_hedged: true });
    }
    for (&instrument, &Settings { leverage, margin_type }) in &futures.settings {
        writer.write(&PositionSettingsSet { account, instrument, leverage, margin_type });
    }
    for (&(instrument, position_side), &(position, updated)) in &futures.positions {
        writer.write(&PositionState { account, instrument, position_side, position, updated });
    }
    futures.algos.in_order().for_each(|&row| writer.write(&AlgoOrderState { row }));
    for (&algo, &options) in &futures.algos.options {
        writer.write(&ContractOptionsSet { account, order: OrderId::NONE, algo, options });
    }
    futures.algos.activated.iter().for_each(|&algo| writer.write(&AlgoActivated { account, algo }));
    futures.margin_changes.iter().for_each(|change| writer.write(change));
    for &Income { id, kind, instrument, asset, amount, trade, stamp } in &futures.income {
        let kind = kind as u8;
        writer.write(&IncomeState { account, id, kind, instrument, asset, amount, trade, stamp });
    }
}
