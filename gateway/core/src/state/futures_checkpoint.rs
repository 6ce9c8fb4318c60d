//! The part of a checkpoint that orders and transfers cannot restore: prices, settings and positions of contracts.

use std::collections::{BTreeMap, BTreeSet};

use accounts::{Account, AlgoOrder};
use protocol::futures::*;
use protocol::{AccountId, Amount, AssetId, Command, Envelope, InstrumentId, Price, Stamp};

use super::Views;
use super::own_accounts::local_accounts;

const ENVELOPE: Envelope = Envelope::INTERNAL;

#[derive(Debug, Clone)]
pub(super) struct FuturesCheckpoint {
    /// With the mode `Release` if they were not pinned.
    prices: Vec<SetContractPrices>,
    hedged: BTreeSet<AccountId>,
    /// The leverages and margin types that are not the default.
    settings: BTreeMap<(AccountId, InstrumentId), (u16, MarginType)>,
    /// A flat position has a total of realised profit.
    positions: BTreeMap<PositionId, Position>,
    pub(super) algo_orders: Vec<Command>,
}

impl FuturesCheckpoint {
    pub(super) fn of(views: &Views) -> FuturesCheckpoint {
        let hedged = local_accounts(views).filter(|it| it.futures.is_hedged).map(|it| it.id);
        let changed = all_settings(views).filter(|(_, now, default)| now != default);
        let algos = local_accounts(views).flat_map(|of| {
            of.futures.open_algos().map(move |it| (it.id, place_algo(views, of, it)))
        });
        FuturesCheckpoint {
            prices: prices(views).collect(),
            hedged: hedged.collect(),
            settings: changed.map(|(place, now, _)| (place, now)).collect(),
            positions: positions_of(views, local_accounts(views))
                .filter(|(_, position)| *position != Position::default())
                .collect(),
            algo_orders: BTreeMap::from_iter(algos).into_values().collect(),
        }
    }

    /// Returns the commands that restore the positions, and with them the wallets whose `balances` are below 0.
    pub(super) fn restore_positions(
        &self,
        views: &Views,
        balances: &BTreeMap<(AccountId, AssetId), Amount>,
    ) -> Vec<Command> {
        let mut by_wallet = BTreeMap::<_, Vec<RestorePosition>>::new();
        for (id @ (account, instrument, _), now) in positions_of(views, local_accounts(views)) {
            let position = self.positions.get(&id).copied().unwrap_or_default();
            if let Some((_, contract)) =
                views.market.contract(instrument).filter(|_| position != now)
            {
                by_wallet
                    .entry((account, contract.wallet))
                    .or_default()
                    .push(restore(id, position));
            }
        }
        for (wallet, steps) in &mut by_wallet {
            // In this order, a cross wallet is below 0 only while a cross position carries it.
            steps.sort_by_key(|it| it.position.wallet);
            let debt = balances.get(wallet).map_or(Amount::ZERO, |it| (-*it).max(Amount::ZERO));
            steps.last_mut().into_iter().for_each(|it| it.debt = debt);
        }
        by_wallet.into_values().flatten().map(Command::from).collect()
    }

    /// The contracts on which an account has one of several positions. While only some of those are restored, the
    /// account could be liquidated.
    pub(super) fn shared_margin(&self) -> BTreeSet<InstrumentId> {
        let open =
            Vec::from_iter(self.positions.iter().filter(|it| !it.1.is_flat()).map(|it| *it.0));
        open.chunk_by(|one, next| one.0 == next.0)
            .filter(|it| it.len() > 1)
            .flatten()
            .map(|it| it.1)
            .collect()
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

/// Returns the commands that remove the positions of these accounts.
pub(super) fn remove_positions<'a>(
    views: &'a Views,
    accounts: impl Iterator<Item = &'a Account>,
) -> Vec<Command> {
    let remove = |(id, Position { realised_total, .. })| {
        restore(id, Position { realised_total, ..Position::default() }).into()
    };
    positions_of(views, accounts).filter(|(_, position)| !position.is_flat()).map(remove).collect()
}

fn restore(id: PositionId, position: Position) -> RestorePosition {
    let (account, instrument, position_side) = id;
    let debt = Amount::ZERO;
    RestorePosition { envelope: ENVELOPE, account, instrument, position_side, position, debt }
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

fn positions_of<'a>(
    views: &'a Views,
    accounts: impl Iterator<Item = &'a Account>,
) -> impl Iterator<Item = (PositionId, Position)> {
    accounts.flat_map(|account| {
        let places = views
            .market
            .contracts()
            .flat_map(|it| PositionSide::ALL.iter().map(|side| (it.0.id, *side)));
        places.map(|(instrument, side)| {
            ((account.id, instrument, side), account.futures.position(instrument, side))
        })
    })
}

/// A trailing stop that was activated will trail from the current price.
fn place_algo(
    views: &Views,
    account: &Account,
    &AlgoOrder { id, request, .. }: &AlgoOrder,
) -> Command {
    let trailed =
        views.market.contract(request.instrument).filter(|_| account.futures.is_activated(id));
    let extreme = trailed.map_or(Price::ZERO, |(instrument, contract)| {
        instrument
            .last_price()
            .filter(|_| request.working_type == WorkingType::LastPrice)
            .unwrap_or(contract.mark)
    });
    let (plain, options) =
        (NewAlgoOrder { envelope: ENVELOPE, request }, account.futures.algo_options(id));
    AlgoOrderWithOptions { plain, options, is_restored: true, extreme }.into()
}
