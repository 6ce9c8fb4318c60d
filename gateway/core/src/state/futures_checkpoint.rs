//! The part of a checkpoint that orders and transfers cannot restore: prices, settings and positions of contracts.

use std::collections::{BTreeMap, BTreeSet};

use accounts::Account;
use protocol::futures::{
    MarginType, NewAlgoOrder, Position, PositionSide, PriceMode, SetContractPrices, SetCountdown,
    SetLeverage, SetMarginType, SetPosition, SetPositionMode,
};
use protocol::{AccountId, Command, Envelope, InstrumentId, Stamp};

use super::Views;

const ENVELOPE: Envelope = Envelope::INTERNAL;

#[derive(Debug, Clone)]
pub(super) struct FuturesCheckpoint {
    /// With the mode `Release` if they were not pinned.
    prices: Vec<SetContractPrices>,
    hedged: BTreeSet<AccountId>,
    /// The leverages and margin types that are not the default.
    settings: BTreeMap<(AccountId, InstrumentId), (u16, MarginType)>,
    pub(super) positions: Vec<Command>,
    pub(super) algo_orders: Vec<Command>,
}

impl FuturesCheckpoint {
    pub(super) fn of(views: &Views) -> FuturesCheckpoint {
        let hedged = local_accounts(views).filter(|it| it.futures.is_hedged).map(|it| it.id);
        let changed = all_settings(views).filter(|(_, now, default)| now != default);
        let algos = local_accounts(views).flat_map(|it| it.futures.open_algos());
        let mut algos: Vec<_> = algos.map(|it| (it.id, it.request)).collect();
        algos.sort_unstable_by_key(|(id, _)| *id);
        let place = |(_, request)| NewAlgoOrder { envelope: ENVELOPE, request }.into();
        FuturesCheckpoint {
            prices: prices(views).collect(),
            hedged: hedged.collect(),
            settings: changed.map(|(place, now, _)| (place, now)).collect(),
            positions: open_positions(views).map(|(place, it)| set_position(place, it)).collect(),
            algo_orders: algos.into_iter().map(place).collect(),
        }
    }

    /// Returns the commands that stop countdowns and restore modes, settings and prices. There must be no orders and
    /// no positions.
    pub(super) fn restore_settings(&self, views: &Views) -> Vec<Command> {
        let (mut commands, envelope) = (Vec::<Command>::new(), ENVELOPE);
        for &(account, instrument) in &views.controls.countdowns {
            commands.push(SetCountdown { envelope, account, instrument, duration_ms: 0 }.into());
        }
        for account in local_accounts(views) {
            let is_hedged = self.hedged.contains(&account.id);
            if is_hedged != account.futures.is_hedged {
                commands.push(SetPositionMode { envelope, account: account.id, is_hedged }.into());
            }
        }
        for (place @ (account, instrument), now, default) in all_settings(views) {
            let (leverage, margin_type) = self.settings.get(&place).copied().unwrap_or(default);
            if leverage != now.0 {
                commands.push(SetLeverage { envelope, account, instrument, leverage }.into());
            }
            if margin_type != now.1 {
                commands.push(SetMarginType { envelope, account, instrument, margin_type }.into());
            }
        }
        for (&then, now) in self.prices.iter().zip(prices(views)).filter(|it| *it.0 != it.1) {
            let is_released = then.mode == PriceMode::Release;
            let is_pinned_again = !is_released || !has_source(views, then.instrument);
            if is_pinned_again {
                commands.push(SetContractPrices { mode: PriceMode::Pin, ..then }.into());
            }
            if is_released && (is_pinned_again || now.mode == PriceMode::Pin) {
                commands.push(then.into());
            }
        }
        commands
    }
}

/// Returns the commands that remove all positions of users.
pub(super) fn remove_positions(views: &Views) -> Vec<Command> {
    open_positions(views).map(|(place, _)| set_position(place, Position::default())).collect()
}

/// The accounts that a checkpoint restores: all but those of mirrors and of insurance.
pub(super) fn local_accounts(views: &Views) -> impl Iterator<Item = &Account> {
    let mirrors = views.controls.mirrors.values().map(|it| it.account);
    let house: BTreeSet<_> =
        mirrors.chain(views.market.contracts().map(|it| it.1.insurance)).collect();
    views.accounts.iter().filter(move |it| !house.contains(&it.id))
}

fn has_source(views: &Views, id: InstrumentId) -> bool {
    let has_index =
        views.market.contract(id).is_some_and(|it| !it.1.definition.index_symbol.is_empty());
    has_index || views.controls.mirrors.contains_key(&id)
}

/// By ascending instrument id, so a contract keeps its place when others are added.
fn prices(views: &Views) -> impl Iterator<Item = SetContractPrices> {
    views.market.contracts().map(|(instrument, contract)| SetContractPrices {
        envelope: ENVELOPE,
        instrument: instrument.id,
        mode: if contract.is_pinned { PriceMode::Pin } else { PriceMode::Release },
        index: contract.index,
        mark: contract.mark,
        has_funding_rate: true,
        funding_rate: contract.funding_rate,
        next_funding: Stamp(0),
    })
}

type Settings = (u16, MarginType);

/// The settings of each account on each contract, and their default.
fn all_settings(
    views: &Views,
) -> impl Iterator<Item = ((AccountId, InstrumentId), Settings, Settings)> {
    local_accounts(views).flat_map(move |account| {
        views.market.contracts().map(move |(instrument, contract)| {
            let now = views.accounts.settings(account.id, instrument.id);
            let default = (contract.definition.default_leverage(), MarginType::Cross);
            let now = now.map_or(default, |it| (it.leverage, it.margin_type));
            ((account.id, instrument.id), now, default)
        })
    })
}

type PositionId = (AccountId, InstrumentId, PositionSide);

fn open_positions(views: &Views) -> impl Iterator<Item = (PositionId, Position)> {
    local_accounts(views).flat_map(|account| {
        let open = account.futures.positions().filter(|(.., it)| !it.is_flat());
        open.map(|(instrument, side, position)| ((account.id, instrument, side), *position))
    })
}

fn set_position((account, instrument, position_side): PositionId, position: Position) -> Command {
    let Position { quantity, cost, wallet, .. } = position;
    Command::from(SetPosition {
        envelope: ENVELOPE,
        account,
        instrument,
        position_side,
        quantity,
        cost,
        leverage: 0,
        has_margin_type: false,
        margin_type: MarginType::Cross,
        has_wallet: !wallet.is_zero(),
        wallet,
    })
}
