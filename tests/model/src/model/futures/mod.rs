//! Futures, as docs/internals/rules-futures.md describes them. Nothing is cached or indexed: each margin is
//! summed anew, and each scan for liquidations visits every position.

mod algos;
mod contracts;
mod fills;
mod liquidation;
mod margin;
mod orders;
mod settings;
mod version_11;

use protocol::futures::*;

use super::futures_state::{Algo, Contract, Futures, Key, Prices};
use super::*;

fn sign(side: Side) -> i128 {
    if side == Side::Buy { 1 } else { -1 }
}

fn require(holds: bool, reason: RejectReason) -> CheckResult {
    if holds { Ok(()) } else { Err(reason) }
}

impl Order {
    fn key(&self) -> Key {
        let side = self.contract.map_or(PositionSide::Both, |terms| terms.position_side);
        (self.request.account, self.request.instrument, side)
    }

    fn is_reduce_only(&self) -> bool {
        self.contract.is_some_and(|terms| terms.is_reduce_only)
    }
}

impl Model {
    pub(super) fn execute_futures(&mut self, command: &Command) -> CheckResult {
        require(self.rules >= 8, RejectReason::UnknownRules)?;
        match command {
            Command::DefineContract(command) => self.define_contract(command),
            Command::SetContractPrices(command) => self.set_contract_prices(command),
            Command::SettleFunding(command) => self.settle_funding(command),
            Command::SetLeverage(command) => self.set_leverage(command),
            Command::SetMarginType(command) => self.set_margin_type(command),
            Command::SetPositionMode(command) => self.set_position_mode(command),
            Command::MoveMargin(command) => self.move_margin(command),
            Command::MoveFunds(command) => self.move_funds(command),
            Command::NewContractOrder(command) => {
                self.new_contract_order(command, ContractOptions::NONE)
            }
            Command::ModifyContractOrder(command) => self.modify_contract_order(&(*command).into()),
            Command::NewAlgoOrder(command) => self.new_algo_order(&(*command).into()),
            Command::CancelAlgoOrder(command) => self.cancel_algo_order(command),
            Command::CancelAllAlgoOrders(command) => self.cancel_all_algo_orders(command),
            Command::SetCountdown(command) => self.set_countdown(command),
            Command::SetPosition(command) => self.set_position(command),
            other => self.execute_version_11(other),
        }
    }

    pub(super) fn is_contract(&self, id: InstrumentId) -> bool {
        self.futures.contracts.contains_key(&id)
    }

    pub(super) fn is_wallet(&self, asset: AssetId) -> bool {
        self.futures.contracts.keys().any(|id| self.wallet(*id) == asset)
    }

    fn contract(&self, id: InstrumentId) -> &Contract {
        &self.futures.contracts[&id]
    }

    fn contract_mut(&mut self, id: InstrumentId) -> &mut Contract {
        self.futures.contracts.get_mut(&id).expect("a contract")
    }

    fn mark(&self, id: InstrumentId) -> Price {
        self.contract(id).prices.mark
    }

    fn wallet(&self, id: InstrumentId) -> AssetId {
        self.instrument(id).quote
    }

    fn is_trading(&self, id: InstrumentId) -> bool {
        self.instrument(id).definition.status == InstrumentStatus::Trading
    }

    fn is_house(&self, account: AccountId) -> bool {
        self.futures.houses.contains(&account)
    }

    fn position(&self, key: Key) -> Position {
        self.futures.positions.get(&key).copied().unwrap_or_default()
    }

    /// The positions that are not flat, by account, instrument and side.
    fn open_positions(&self, wanted: impl Fn(Key) -> bool) -> Vec<Key> {
        let open = self.futures.positions.iter().filter(|(_, it)| it.quantity.0 != 0);
        open.map(|(key, _)| *key).filter(|key| wanted(*key)).collect()
    }

    /// The size of the position if an order of this side reduces it, else 0.
    fn reducible(&self, key: Key, side: Side) -> i128 {
        (-sign(side) * self.position(key).quantity.0).max(0)
    }

    fn settings(&self, account: AccountId, id: InstrumentId) -> (u16, MarginType) {
        let default =
            (self.contract(id).definition.brackets[0].leverage.min(20), MarginType::Cross);
        self.futures.settings.get(&(account, id)).copied().unwrap_or(default)
    }

    fn is_isolated(&self, key: Key) -> bool {
        self.settings(key.0, key.1).1 == MarginType::Isolated
    }

    fn check_contract(&self, id: InstrumentId, account: AccountId) -> CheckResult {
        require(self.is_contract(id), RejectReason::UnknownInstrument)?;
        self.check_known(id, account)
    }

    fn check_account(&self, account: AccountId) -> CheckResult {
        require(
            (1..=self.accounts.len()).contains(&(account.0 as usize)),
            RejectReason::UnknownAccount,
        )
    }

    fn check_position_side(&self, (account, _, side): Key) -> CheckResult {
        let fits = self.futures.hedged.contains(&account) == (side != PositionSide::Both);
        require(fits, RejectReason::PositionSideMismatch)
    }

    /// The isolated wallets, which are what is locked of the wallets of contracts.
    pub(super) fn isolated_wallets(&self) -> impl Iterator<Item = ((AccountId, AssetId), i128)> {
        self.futures.positions.iter().map(|(key, it)| ((key.0, self.wallet(key.1)), it.wallet.0))
    }

    pub(super) fn has_contracts(&self) -> bool {
        !self.futures.contracts.is_empty()
    }

    /// Asserts the invariants of §30 that `check_sums` does not.
    pub(super) fn check_futures_sums(&self) {
        for (id, contract) in &self.futures.contracts {
            let positions = self.futures.positions.iter().filter(|(key, _)| key.1 == *id);
            let sums = positions
                .fold((0, 0), |sums, (_, it)| (sums.0 + it.quantity.0, sums.1 + it.cost.0));
            assert_eq!(sums, (0, contract.realised), "quantities and costs of contract {id}");
        }
        for (key, it) in self.futures.positions.iter().filter(|(_, it)| it.quantity.0 == 0) {
            assert_eq!((it.cost.0, it.wallet.0), (0, 0), "the flat position {key:?}");
        }
        for (&(account, asset), balance) in &self.balances {
            let may_owe = || {
                account == AccountId::VENUE
                    || self.is_house(account)
                    || self.has_cross(account, asset)
            };
            assert!(balance.free >= 0 || may_owe(), "account {account} owes asset {asset}");
        }
        for order in self
            .orders
            .values()
            .filter(|it| it.is_reduce_only() && !self.is_house(it.request.account))
        {
            let orders = self.resting_of(order.key(), order.request.side);
            let at = orders.iter().position(|it| it.id == order.id).expect("a resting order");
            let needed: i128 = orders[..=at].iter().map(|it| i128::from(it.remaining())).sum();
            assert!(
                needed <= self.reducible(order.key(), order.request.side),
                "no room for {}",
                order.id
            );
        }
    }

    fn has_cross(&self, account: AccountId, wallet: AssetId) -> bool {
        let is_open_cross =
            |key: &Key| self.position(*key).quantity.0 != 0 && !self.is_isolated(*key);
        self.keys_in(account, wallet).iter().any(is_open_cross)
    }
}
