//! Checkpoints that an operator can revert to, as tests do between cases. A revert consists of ordinary
//! commands, so the log, its ids and its time move forward, and every view and stream stays correct. Mirrors
//! keep following their sources, and the demo's bots their generated prices.

use std::collections::{BTreeMap, BTreeSet};

use accounts::{Account, Accounts, Order};
use marketdata::Instrument;
use protocol::command::{
    AccountName, LISTED_ORDERS_MAX, ListedOrder, NewOrderList, NewOrderWithDetails,
    NewOrderWithTerms, OrderRequest, OrderTerms, RestoreOrder, SetIdempotencyWindow,
    SetInstrumentStatus, Transfer, TransferId, account_permission,
};
use protocol::futures::{ContractOrderWithOptions, NewContractOrder};
use protocol::instrument::Symbol;
use protocol::rounds::BeginRound;
use protocol::rules::RULES_ROUNDS;
use protocol::{
    AccountId, Amount, AssetId, Command, Envelope, InstrumentStatus, OrderKind, OrderListId,
    OrderListKind, Quantity, QuantityUnit, Stamp, TimeInForce, TransferDirection,
};

use super::Views;
use super::futures_checkpoint::{self, FuturesCheckpoint};
use super::loans_checkpoint::{LoansCheckpoint, is_buy_in, permit, remove_loans};
use super::own_accounts::{demo_bots, local_accounts};

/// The maximum number of checkpoints.
pub const CHECKPOINTS_MAX: usize = 64;

/// Free plus locked.
pub(super) type Balances = BTreeMap<(AccountId, AssetId), Amount>;

/// The balances, debts, open orders, positions and instrument statuses at one time.
#[derive(Debug, Clone)]
pub struct Checkpoint {
    pub stamp: Stamp,
    balances: Balances,
    /// The highest id of an account.
    last_account: Option<AccountId>,
    /// Commands that place the open orders again, in the order of their priority.
    orders: Vec<Command>,
    statuses: Vec<(Symbol, InstrumentStatus)>,
    /// The phases of the stocks that were halted.
    halted_phases: Vec<(Symbol, InstrumentStatus)>,
    futures: FuturesCheckpoint,
    loans: LoansCheckpoint,
    /// The outcome of the last revert to it, as JSON.
    pub last_revert: Option<String>,
}

impl Checkpoint {
    pub fn of(views: &Views) -> Checkpoint {
        Checkpoint {
            stamp: views.stamp,
            balances: balances_of(local_accounts(views)),
            last_account: views.accounts.iter().map(|account| account.id).max(),
            orders: open(views),
            statuses: statuses(views),
            halted_phases: halted_phases(views),
            futures: FuturesCheckpoint::of(views),
            loans: LoansCheckpoint::of(views),
            last_revert: None,
        }
    }

    /// Returns the number of orders, order lists and algo orders that were open.
    pub fn open_count(&self) -> usize {
        self.orders.len() + self.futures.algo_orders.len()
    }

    /// Returns the accounts whose orders a revert cancels first. `NONE` stands for all.
    pub fn owners_to_cancel(views: &Views) -> Vec<AccountId> {
        // The quotes of the demo's bots stay, so that no restored order rests at an old price in an empty book.
        if demo_bots(views).all(|bot| bot.all_open_count() == 0) {
            return vec![AccountId::NONE];
        }
        local_accounts(views).map(|account| account.id).collect()
    }

    /// Returns the commands that remove the positions and the debts of all users.
    pub fn remove_positions(views: &Views) -> Vec<Command> {
        let positions = futures_checkpoint::remove_positions(views, local_accounts(views));
        remove_loans(views, local_accounts(views)).chain(positions).collect()
    }

    /// Returns the commands that restore the checkpoint. All open orders and positions must be gone.
    pub fn revert_commands(&self, views: &Views) -> Vec<Command> {
        // The orders reuse the client order ids of orders that were just closed.
        let window_s = Some(views.controls.idempotency_window_s).filter(|window_s| *window_s > 0);
        let mut commands: Vec<Command> = window_s.map(|_| set_window(0)).into_iter().collect();
        // A buy-in or a fee can have made a new debt since the others were removed.
        commands.extend(remove_loans(views, local_accounts(views)));
        commands.extend(self.loans.restore_settings(views));
        commands.extend(openings(views));
        commands.extend(transfers(
            views,
            &balances_of(local_accounts(views)),
            &self.wanted_balances(views),
        ));
        commands.extend(self.futures.restore_settings(views));
        let shared = self
            .futures
            .shared_margin()
            .into_iter()
            .filter_map(|id| views.market.any_instrument(id));
        let halted = Vec::from_iter(
            shared.filter(|it| !is_suspended(views, it)).map(|it| it.definition.symbol),
        );
        commands.extend(halted.iter().map(|it| set_status(*it, InstrumentStatus::Halt)));
        commands.extend(self.futures.restore_positions(views, &self.balances));
        commands.extend(halted.iter().map(|it| set_status(*it, InstrumentStatus::Trading)));
        let (for_opening, others): (Vec<_>, Vec<_>) =
            self.orders.iter().cloned().partition(is_for_opening);
        commands.extend(others);
        commands.extend(self.futures.algo_orders.iter().cloned());
        commands.extend(self.closings());
        commands.extend(for_opening);
        commands.extend(self.loans.restore_loans(views));
        commands.extend(window_s.map(set_window));
        commands.extend(begin_round(views, AccountName::EMPTY));
        commands
    }

    /// An account that was added to the ranking since the checkpoint gets its starting funds. Any other new one is emptied.
    fn wanted_balances(&self, views: &Views) -> Balances {
        let added = views.controls.added_funds.iter();
        let later = added.filter(|((account, _), _)| Some(*account) > self.last_account);
        self.balances.iter().chain(later).map(|(place, amount)| (*place, *amount)).collect()
    }

    /// Returns the commands that close the markets that were closed.
    fn closings(&self) -> impl Iterator<Item = Command> {
        // Any other status would lift a halt, so the phase of a halted stock comes first.
        let all = self.halted_phases.iter().chain(&self.statuses);
        let closed = all.filter(|(_, status)| *status != InstrumentStatus::Trading);
        closed.map(|(symbol, status)| set_status(*symbol, *status))
    }
}

/// Returns the command that begins a round for this account, or with an empty name for all. It is `None` during an
/// upgrade, while a node of the cluster does not know rounds.
pub(super) fn begin_round(views: &Views, account: AccountName) -> Option<Command> {
    let command = BeginRound { envelope: Envelope::INTERNAL, account };
    (views.controls.rules_version >= RULES_ROUNDS).then(|| command.into())
}

/// Returns the transfers that turn the current balances into the wanted ones.
pub(super) fn transfers(views: &Views, now: &Balances, wanted: &Balances) -> Vec<Command> {
    let places: BTreeSet<_> = wanted.keys().chain(now.keys()).copied().collect();
    let (mut transfers, mut closed) = (Vec::new(), BTreeSet::new());
    for place in places {
        let of =
            |balances: &BTreeMap<_, Amount>| balances.get(&place).copied().unwrap_or(Amount::ZERO);
        let (had, has) = (of(wanted).max(Amount::ZERO), of(now));
        let account = views.accounts.account(place.0);
        let asset = views.market.asset(place.1).copied();
        let Some((account, asset)) = account.zip(asset).filter(|_| had != has) else {
            continue;
        };
        let (direction, amount) = match had > has {
            true => (TransferDirection::Deposit, Amount(had.0 - has.0)),
            false => (TransferDirection::Withdrawal, Amount(has.0 - had.0)),
        };
        // The id is unique, because the sequence only increases.
        let id = format!("revert-{}-{}", views.sequence.0, transfers.len());
        let transfer = TransferId::new(&id).unwrap_or(TransferId::EMPTY);
        let (envelope, name) = (Envelope::INTERNAL, account.name);
        transfers
            .push(Transfer { envelope, transfer, account: name, asset, direction, amount }.into());
        if account.permissions & account_permission::ALL != account_permission::ALL {
            closed.insert(account.id);
        }
    }
    // Accounts that may not deposit or withdraw get the permission temporarily.
    let closed = closed.iter().filter_map(|id| views.accounts.account(*id));
    let (opened, closed): (Vec<_>, Vec<_>) = closed
        .map(|account| {
            let opened = permit(account, account.permissions | account_permission::ALL);
            (opened, permit(account, account.permissions))
        })
        .unzip();
    opened.into_iter().chain(transfers).chain(closed).collect()
}

/// Returns the commands that open every market, so that orders can be placed.
fn openings(views: &Views) -> impl Iterator<Item = Command> {
    let closed = statuses(views).into_iter().filter(|it| it.1 != InstrumentStatus::Trading);
    closed.map(|(symbol, _)| set_status(symbol, InstrumentStatus::Trading))
}

fn set_window(window_s: u32) -> Command {
    SetIdempotencyWindow { envelope: Envelope::INTERNAL, window_s }.into()
}

fn set_status(symbol: Symbol, status: InstrumentStatus) -> Command {
    SetInstrumentStatus { envelope: Envelope::INTERNAL, symbol, status }.into()
}

/// Whether it is a mirror that waits for its source. Any other status is an operator's.
fn is_suspended(views: &Views, instrument: &Instrument) -> bool {
    let (mirror, status) =
        (views.controls.mirrors.get(&instrument.id), instrument.definition.status);
    status != InstrumentStatus::Trading
        && mirror.is_some_and(|it| it.policy.withdrawn_status == status)
}

fn statuses(views: &Views) -> Vec<(Symbol, InstrumentStatus)> {
    let own = views.market.all_instruments().filter(|it| !is_suspended(views, it));
    own.map(|it| (it.definition.symbol, it.definition.status)).collect()
}

fn halted_phases(views: &Views) -> Vec<(Symbol, InstrumentStatus)> {
    let phase = |instrument: &Instrument| {
        let day = instrument.day.filter(|day| day.status() != day.phase)?;
        Some((instrument.definition.symbol, day.phase))
    };
    views.market.all_instruments().filter_map(phase).collect()
}

/// Whether this command places an order that only an opening auction accepts.
fn is_for_opening(command: &Command) -> bool {
    matches!(command.plain(), Some(Command::NewOrderWithTerms(new)) if new.request.time_in_force == TimeInForce::AtOpening)
}

pub(super) fn balances_of<'a>(accounts: impl Iterator<Item = &'a Account>) -> Balances {
    let of_account = |account: &Account| {
        let id = account.id;
        let balances = account.all_balances();
        let all = balances.map(move |(asset, it)| ((id, asset), Amount(it.free.0 + it.locked.0)));
        all.collect::<Vec<_>>()
    };
    accounts.flat_map(of_account).collect()
}

/// Returns the commands that place all open orders in their current state.
fn open(views: &Views) -> Vec<Command> {
    let accounts = &views.accounts;
    let ids = local_accounts(views).flat_map(Account::all_open);
    let mut orders: Vec<&Order> = ids.filter_map(|id| accounts.any_order(id)).collect();
    orders.retain(|order| !is_buy_in(views, order));
    orders.sort_unstable_by_key(|order| (order.contract.and(order.working), order.id));
    let mut lists: BTreeMap<OrderListId, Vec<&Order>> = BTreeMap::new();
    for order in orders.iter().filter(|order| order.is_of_list()) {
        lists.entry(order.list).or_default().push(order);
    }
    let place = |order: &&Order| {
        let legs = lists.get(&order.list).filter(|legs| legs.len() > 1);
        match legs {
            None => Some(place_single(order)),
            // The whole list is placed with its first order.
            Some(legs) if legs.first().is_some_and(|first| first.id == order.id) => {
                Some(place_list(accounts, legs))
            }
            Some(_) => None,
        }
    };
    orders.iter().filter_map(place).collect()
}

fn place_single(order: &Order) -> Command {
    let ListedOrder { request, terms } = recreate(order);
    let (envelope, dry_run) = (Envelope::INTERNAL, false);
    let Some(contract) = order.contract else {
        let plain = NewOrderWithTerms { envelope, request, terms, dry_run };
        return match order.details.as_deref() {
            Some(&details) => NewOrderWithDetails { plain, details, is_restored: true }.into(),
            None => RestoreOrder { plain }.into(),
        };
    };
    // In hedge mode the position side says that an order reduces.
    let position_side = contract.position_side;
    let is_reduce_only = contract.is_reduce_only && !position_side.is_closed_by(order.side);
    let plain = NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run };
    ContractOrderWithOptions { plain, options: order.contract_options(), is_restored: true }.into()
}

fn place_list(accounts: &Accounts, legs: &[&Order]) -> Command {
    let mut orders = [ListedOrder::EMPTY; LISTED_ORDERS_MAX];
    for (place, leg) in orders.iter_mut().zip(legs) {
        *place = recreate(leg);
    }
    let list = legs.first().and_then(|leg| accounts.list_of(leg));
    let kind = list.map_or(OrderListKind::Oco, |list| match list.legs().count() == legs.len() {
        true => list.kind,
        // The working order is done, so the remaining pair is an OCO.
        false => OrderListKind::Oco,
    });
    let (account, instrument) =
        legs.first().map_or((AccountId::NONE, protocol::InstrumentId::NONE), |leg| {
            (leg.account, leg.instrument)
        });
    let list_client_order_id = list.map(|list| list.client_order_id).unwrap_or_default();
    let envelope = Envelope::INTERNAL;
    NewOrderList { envelope, account, instrument, kind, list_client_order_id, orders }.into()
}

/// Returns the request that recreates the order in its current state.
fn recreate(order: &Order) -> ListedOrder {
    let is_by_quote = order.quantity.is_zero() && !order.quote_quantity.is_zero();
    let open = order.quantity.0 - order.executed.0 - order.prevented.0;
    let (quantity_unit, quantity) = match is_by_quote {
        true => (QuantityUnit::Quote, order.quote_quantity),
        false => (QuantityUnit::Base, Quantity(open)),
    };
    // A triggered stop order is placed as an ordinary order.
    let has_trigger = !order.stop_price.is_zero() || order.terms.trailing_delta > 0;
    let has_fired = order.working.is_some() && has_trigger;
    let (kind, stop_price, trailing_delta) = match has_fired {
        true => (OrderKind::Limit, protocol::Price::ZERO, 0),
        false => (order.kind, order.stop_price, order.terms.trailing_delta),
    };
    let iceberg = match order.terms.iceberg < quantity {
        true => order.terms.iceberg,
        false => Quantity::ZERO,
    };
    ListedOrder {
        request: OrderRequest {
            account: order.account,
            instrument: order.instrument,
            side: order.side,
            kind,
            time_in_force: order.time_in_force,
            stp_mode: order.stp_mode,
            quantity_unit,
            price: order.price,
            quantity,
            stop_price,
            client_order_id: order.client_order_id,
            strategy_id: order.strategy_id,
            strategy_type: order.strategy_type,
        },
        terms: OrderTerms { iceberg, trailing_delta, ..order.terms },
    }
}
