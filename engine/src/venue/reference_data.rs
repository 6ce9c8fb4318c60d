//! The venue's reference data: assets, instruments, accounts, keys, fees and limits.

use crate::matching::market::{Market, Rates};
use crate::order_manager::ledger::Row;
use crate::order_manager::risk::RiskTable;
use crate::prefetch::prefetch;
use crate::venue::key_changes::KeyChanges;
use crate::venue::registry::Registry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{AssetName, Symbol};
use protocol::rules::DISCOUNT_ASSET;
use protocol::*;

pub const INSTRUMENTS_MAX: usize = 65_536;
pub(crate) const ASSETS_MAX: usize = 65_536;
pub(crate) const ACCOUNTS_MAX: usize = 1_048_576;
pub(crate) const KEYS_MAX: usize = 1_048_576;
pub(crate) const CONFIGURED_ITEMS_MAX: usize = 4_194_304;

/// The account fields that orders need, in half a cache line. The name is stored separately.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[repr(align(32))]
pub(crate) struct Account {
    pub(crate) trade_group: u32,
    pub(crate) permissions: u8,
    /// Commission rates specific to this account.
    pub(crate) rates: Option<Rates>,
    /// It pays its commission in BNB when it can.
    pub(crate) burns_bnb: bool,
    /// The account's kill switch is engaged.
    pub(crate) is_killed: bool,
    /// Open orders across all instruments: in total, contingent ones, and icebergs.
    pub(crate) open_orders: u32,
    pub(crate) algo_orders: u32,
    pub(crate) iceberg_orders: u32,
}

const _: () = assert!(size_of::<Account>() == 32);

impl Account {
    pub(crate) fn new(trade_group: u32, permissions: u8) -> Account {
        Account { trade_group, permissions, ..Account::default() }
    }

    /// Updates the counts when an order opens (`change` is 1) or closes (-1).
    #[inline(always)]
    pub(crate) fn count(&mut self, kind: OrderKind, terms: OrderTerms, change: i32) {
        let count = |orders: &mut u32| {
            let changed = orders.checked_add_signed(change);
            *orders = changed.expect("as many orders go as came, and fewer than 2^32");
        };
        count(&mut self.open_orders);
        if kind.is_contingent() {
            count(&mut self.algo_orders);
        }
        if !terms.iceberg.is_zero() {
            count(&mut self.iceberg_orders);
        }
        let some = self.algo_orders.max(self.iceberg_orders);
        debug_assert!(some <= self.open_orders, "{some} open orders of one sort are more than all");
    }
}

/// **Invariants:** ids are indexes: asset and instrument n are at index n − 1, and account n is at index n
/// (0 is the venue's own and has no name). The name maps hold exactly the entries of the lists.
#[derive(Debug)]
pub(crate) struct Venue {
    pub(crate) assets: Vec<AssetName>,
    asset_ids: BTreeMap<AssetName, AssetId>,
    pub(crate) markets: Vec<Market>,
    instrument_ids: BTreeMap<Symbol, InstrumentId>,
    pub(crate) accounts: Vec<Account>,
    pub(crate) account_names: Vec<AccountName>,
    account_ids: BTreeMap<AccountName, AccountId>,
    pub(crate) keys: Registry<ApiKey, KeyAdded>,
    pub(crate) key_changes: KeyChanges,
    /// The values of the configuration file when it was last applied, by item.
    pub(crate) configuration: Registry<u64, ConfigurationRecorded>,
    pub(crate) rates: Rates,
    /// Spot commission is charged in the quote asset, not in the asset that an order receives.
    pub(crate) charges_in_quote: bool,
    pub(crate) rate_limits: Registry<(RateLimitKind, RateLimitInterval, u32), RateLimitSet>,
    pub(crate) limits: VenueLimits,
    pub(crate) risk: RiskTable,
    /// The venue's kill switch is engaged.
    pub(crate) is_killed: bool,
    /// Instruments that are collecting orders for an auction.
    pub(crate) collecting: BTreeSet<InstrumentId>,
    /// Instruments with a calendar.
    pub(crate) scheduled: BTreeSet<InstrumentId>,
    /// Instruments with a scheduled delisting.
    delisting: BTreeSet<InstrumentId>,
    /// The asset BNB, once it is defined.
    pub(crate) bnb: Option<AssetId>,
    /// For an asset, the first instrument that trades it against BNB.
    pub(crate) bnb_markets: BTreeMap<AssetId, InstrumentId>,
    /// Instruments that are mirrors.
    pub(crate) mirrored: BTreeSet<InstrumentId>,
    /// Executed transfers, so that each id is executed only once.
    pub(crate) transfers: Registry<TransferId, TransferExecuted>,
}

impl Default for Venue {
    fn default() -> Venue {
        let own = Account::new(0, 0);
        Venue {
            assets: Vec::new(),
            asset_ids: BTreeMap::new(),
            markets: Vec::new(),
            instrument_ids: BTreeMap::new(),
            accounts: Vec::from([own]),
            account_names: Vec::from([AccountName::EMPTY]),
            account_ids: BTreeMap::new(),
            keys: Registry::default(),
            key_changes: KeyChanges::default(),
            configuration: Registry::default(),
            rates: Rates::default(),
            charges_in_quote: false,
            rate_limits: Registry::default(),
            limits: VenueLimits::default(),
            risk: RiskTable::default(),
            is_killed: false,
            collecting: BTreeSet::new(),
            scheduled: BTreeSet::new(),
            delisting: BTreeSet::new(),
            bnb: None,
            bnb_markets: BTreeMap::new(),
            mirrored: BTreeSet::new(),
            transfers: Registry::default(),
        }
    }
}

impl Venue {
    #[inline]
    pub(crate) fn market(&self, id: InstrumentId) -> Option<&Market> {
        self.markets.get((id.0 as usize).checked_sub(1)?)
    }

    /// The market of an instrument that is known to exist.
    #[inline(always)]
    pub(crate) fn market_mut(&mut self, id: InstrumentId) -> &mut Market {
        &mut self.markets[id.0 as usize - 1]
    }

    /// `None` for an unknown instrument.
    pub(crate) fn find_market_mut(&mut self, id: InstrumentId) -> Option<&mut Market> {
        self.markets.get_mut((id.0 as usize).checked_sub(1)?)
    }

    /// A user's account.
    #[inline]
    pub(crate) fn account(&self, id: AccountId) -> Option<&Account> {
        self.accounts.get(id.0 as usize).filter(|_| id != AccountId::VENUE)
    }

    #[inline(always)]
    pub(crate) fn prefetch_account(&self, id: AccountId) {
        prefetch(&self.accounts, id.0 as usize);
    }

    pub(crate) fn instrument_named(&self, symbol: &Symbol) -> Option<InstrumentId> {
        self.instrument_ids.get(symbol).copied()
    }

    pub(crate) fn account_named(&self, name: &AccountName) -> Option<AccountId> {
        self.account_ids.get(name).copied()
    }

    pub(crate) fn asset_named(&self, name: &AssetName) -> Option<AssetId> {
        self.asset_ids.get(name).copied()
    }

    pub(crate) fn add_asset(&mut self, name: AssetName) -> AssetId {
        self.assets.push(name);
        let id = AssetId(self.assets.len() as u32);
        let previous = self.asset_ids.insert(name, id);
        assert!(previous.is_none(), "asset {name} is {previous:?} already");
        if name.as_str() == DISCOUNT_ASSET {
            self.bnb = Some(id);
        }
        id
    }

    /// Adds an instrument. The base and quote assets are passed with the venue's own balance rows.
    pub(crate) fn add_market(
        &mut self,
        base: (AssetId, Row),
        quote: (AssetId, Row),
        of: InstrumentDefinition,
    ) {
        let id = InstrumentId(self.markets.len() as u32 + 1);
        let previous = self.instrument_ids.insert(of.symbol, id);
        assert!(previous.is_none(), "instrument {} is {previous:?} already", of.symbol);
        for (one, other) in [(base.0, quote.0), (quote.0, base.0)] {
            if Some(one) == self.bnb {
                self.bnb_markets.entry(other).or_insert(id);
            }
        }
        self.markets.push(Market::new(id, base, quote, of));
    }

    pub(crate) fn add_account(&mut self, name: AccountName, account: Account) -> AccountId {
        let id = AccountId(self.accounts.len() as u32);
        let previous = self.account_ids.insert(name, id);
        assert!(previous.is_none(), "account {name} is {previous:?} already");
        self.accounts.push(account);
        self.account_names.push(name);
        id
    }

    /// Sets when an instrument will be delisted; `NEVER` for no time.
    pub(crate) fn schedule_delisting(&mut self, instrument: InstrumentId, at: Stamp) {
        self.market_mut(instrument).delists_at = at;
        match at {
            Stamp::NEVER => self.delisting.remove(&instrument),
            _ => self.delisting.insert(instrument),
        };
    }

    /// Returns the instruments that the passing of time may affect, by id.
    pub(crate) fn timed(&self) -> Vec<InstrumentId> {
        let mut timed: Vec<_> = self.collecting.union(&self.scheduled).copied().collect();
        timed.extend(&self.delisting);
        timed.sort_unstable();
        timed.dedup();
        timed
    }

    /// Returns the most specific rates: those of the account, else the instrument, else the venue.
    #[inline]
    pub(crate) fn rates_of(&self, account: AccountId, market: &Market) -> Rates {
        let own = self.accounts.get(account.0 as usize).and_then(|account| account.rates);
        own.or(market.rates).unwrap_or(self.rates)
    }
}
