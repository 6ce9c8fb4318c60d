//! The state of futures: contracts, accounts, positions and algo orders.

use crate::order_manager::ledger::Row;
use crate::order_manager::stops::Stops;
use crate::order_manager::trailing::TrailingStops;
use crate::paged::{Paged, size};
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use protocol::futures::*;
use protocol::instrument::AssetName;
use protocol::*;

/// What a market has if it is a contract. The market's own stops hold the algo orders that watch the last price.
#[derive(Debug)]
pub(crate) struct Contract {
    pub(crate) defined: ContractDefined,
    pub(crate) prices: ContractPricesSet,
    /// The latest scheduled funding time that was paid.
    pub(crate) funded_until: Stamp,
    /// The mark at the next point of a synthetic book; 0 if there is none.
    pub(crate) mark_target: Price,
    /// Mark and index are the price of a synthetic book.
    pub(crate) follows_trades: bool,
    /// All profit realised on it, which equals the sum of the costs of its positions.
    pub(crate) realised: Amount,
    /// The algo orders that watch the mark.
    pub(crate) stops: Stops,
    pub(crate) trailing: TrailingStops,
    pub(crate) holdings: BTreeMap<AccountId, u32>,
    /// The marks at which an account must be checked for liquidation: on a fall, and on a rise.
    pub(crate) checks: [BTreeSet<(Price, AccountId)>; 2],
}

impl Contract {
    pub(crate) fn new(defined: ContractDefined, prices: ContractPricesSet) -> Contract {
        Contract {
            defined,
            prices,
            funded_until: Stamp(0),
            mark_target: Price::ZERO,
            follows_trades: false,
            realised: Amount::ZERO,
            stops: Stops::default(),
            trailing: TrailingStops::default(),
            holdings: BTreeMap::new(),
            checks: Default::default(),
        }
    }

    #[inline]
    pub(crate) fn definition(&self) -> &ContractDefinition {
        &self.defined.contract
    }

    /// The leverage of an account that may not have used the contract yet.
    #[inline]
    pub(crate) fn leverage(&self, holding: Option<&Holding>) -> u16 {
        match holding.map_or(0, |holding| holding.leverage) {
            0 => self.definition().default_leverage(),
            chosen => chosen,
        }
    }
}

/// An account's positions and settings on one contract. Arrays of three are indexed by `PositionSide`.
#[derive(Debug, Clone)]
pub(crate) struct Holding {
    pub(crate) account: AccountId,
    pub(crate) instrument: InstrumentId,
    /// Its index in [`crate::order_manager::orders::Orders`].
    pub(crate) owner: u32,
    /// The account's balance of the contract's wallet.
    pub(crate) wallet: Row,
    /// 0 until the account chooses one.
    pub(crate) leverage: u16,
    pub(crate) margin_type: MarginType,
    pub(crate) positions: [Position; 3],
    pub(crate) open: [OpenNotionals; 3],
    pub(crate) reduce_only_orders: u32,
    /// Its open algo orders, by id.
    pub(crate) algos: Vec<AlgoId>,
    /// `NEVER` unless a countdown runs.
    pub(crate) countdown: Stamp,
    /// Its entries in [`Contract::checks`].
    pub(crate) checks: [Option<Price>; 2],
}

impl Holding {
    pub(crate) fn new(
        account: AccountId,
        instrument: InstrumentId,
        owner: u32,
        wallet: Row,
    ) -> Self {
        Holding {
            account,
            instrument,
            owner,
            wallet,
            leverage: 0,
            margin_type: MarginType::Cross,
            positions: Default::default(),
            open: Default::default(),
            reduce_only_orders: 0,
            algos: Vec::new(),
            countdown: Stamp::NEVER,
            checks: [None; 2],
        }
    }

    /// The positions that are not flat.
    pub(crate) fn open_positions(&self) -> impl Iterator<Item = (PositionSide, &Position)> {
        let all = PositionSide::ALL.iter().copied().zip(&self.positions);
        all.filter(|(_, position)| !position.is_flat())
    }

    pub(crate) fn has_position(&self) -> bool {
        self.open_positions().next().is_some()
    }

    pub(crate) fn is_isolated(&self) -> bool {
        self.margin_type == MarginType::Isolated
    }
}

/// What an account has across all contracts.
#[derive(Debug, Default)]
pub(crate) struct FuturesAccount {
    pub(crate) is_hedged: bool,
    /// An insurance account or a mirror's account: it has no margin checks, commission or liquidation.
    pub(crate) is_house: bool,
    /// It is in [`Futures::changed`].
    pub(crate) is_changed: bool,
    pub(crate) algo_orders: u32,
    /// By instrument id.
    pub(crate) holdings: Vec<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AlgoPhase {
    /// Waits for its trigger price.
    Waiting,
    Trailing,
    /// It is in [`Futures::due`].
    Due,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Algo {
    pub(crate) request: AlgoRequest,
    pub(crate) holding: u32,
    pub(crate) phase: AlgoPhase,
}

#[derive(Debug, Default)]
pub(crate) struct Futures {
    /// By id.
    pub(crate) contracts: Vec<InstrumentId>,
    /// The wallets, each with the name of its spot asset.
    pub(crate) wallets: BTreeMap<AssetId, AssetName>,
    /// Indexed by account id. It ends with the last account that has used futures.
    pub(crate) accounts: Vec<FuturesAccount>,
    pub(crate) holdings: Paged<Holding, { size(16) }, { size(256) }>,
    pub(crate) algos: BTreeMap<AlgoId, Algo>,
    /// The number of algo orders ever accepted.
    pub(crate) algos_accepted: u64,
    /// The algo orders that are triggered and have not run yet.
    pub(crate) due: VecDeque<AlgoId>,
    pub(crate) countdowns: BTreeSet<(Stamp, AccountId, InstrumentId)>,
    /// The options of the open orders and algo orders that have any. One id of each key is `NONE`.
    pub(crate) options: BTreeMap<(OrderId, AlgoId), ContractOptionsSet>,
    /// Those with GTD, by their time in seconds.
    pub(crate) expiries: BTreeSet<(u64, OrderId, AlgoId)>,
    /// The accounts that must be checked for liquidation. Like `Contract::checks`, this only saves work: no event
    /// depends on it, and it is not saved.
    pub(crate) changed: BTreeSet<AccountId>,
}

static UNUSED_ACCOUNT: FuturesAccount = FuturesAccount {
    is_hedged: false,
    is_house: false,
    is_changed: false,
    algo_orders: 0,
    holdings: Vec::new(),
};

impl Futures {
    #[inline]
    pub(crate) fn account(&self, account: AccountId) -> &FuturesAccount {
        self.accounts.get(account.0 as usize).unwrap_or(&UNUSED_ACCOUNT)
    }

    #[inline]
    pub(crate) fn account_mut(&mut self, account: AccountId) -> &mut FuturesAccount {
        let at = account.0 as usize;
        if at >= self.accounts.len() {
            self.accounts.resize_with(at + 1, FuturesAccount::default);
        }
        &mut self.accounts[at]
    }

    #[inline]
    pub(crate) fn holding(&self, holding: u32) -> &Holding {
        &self.holdings[holding as usize]
    }

    #[inline]
    pub(crate) fn holding_mut(&mut self, holding: u32) -> &mut Holding {
        &mut self.holdings[holding as usize]
    }

    /// An account's holdings, by instrument id.
    #[inline]
    pub(crate) fn holdings_of(&self, account: AccountId) -> impl Iterator<Item = &Holding> {
        self.account(account).holdings.iter().map(|holding| self.holding(*holding))
    }

    pub(crate) fn is_wallet(&self, asset: AssetId) -> bool {
        self.wallets.contains_key(&asset)
    }

    /// Records that the account's equity or maintenance margin may have changed.
    #[inline]
    pub(crate) fn note_change(&mut self, account: AccountId) {
        let Some(of) = self.accounts.get_mut(account.0 as usize) else { return };
        if !of.is_changed && !of.is_house {
            of.is_changed = true;
            self.changed.insert(account);
        }
    }

    pub(crate) fn options_of(&self, order: OrderId, algo: AlgoId) -> ContractOptions {
        self.options.get(&(order, algo)).map_or(ContractOptions::NONE, |it| it.options)
    }

    pub(crate) fn store_options(&mut self, set: ContractOptionsSet) {
        let ContractOptionsSet { order, algo, options, .. } = set;
        self.remove_options(order, algo);
        if options != ContractOptions::NONE {
            self.options.insert((order, algo), set);
        }
        if options.good_till_s != 0 {
            self.expiries.insert((options.good_till_s, order, algo));
        }
    }

    pub(crate) fn remove_options(&mut self, order: OrderId, algo: AlgoId) {
        if let Some(set) = self.options.remove(&(order, algo)) {
            self.expiries.remove(&(set.options.good_till_s, order, algo));
        }
    }
}
