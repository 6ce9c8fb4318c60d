//! Account balances. Funds only move between accounts, so every asset sums to zero over all accounts. That
//! includes the venue's own account, which is negative by the total that users have.

use crate::order_manager::table::{Table, mix};
use crate::paged::Paged;
use alloc::vec::Vec;
use core::hint::cold_path;
use core::ops::Range;
use protocol::event::BalanceChanged;
use protocol::{AccountId, Amount, AssetId};

/// An account's balance of one asset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Balance {
    pub(crate) free: Amount,
    /// Held by open orders.
    pub(crate) locked: Amount,
}

impl Balance {
    #[inline]
    pub(crate) fn total(self) -> Amount {
        self.free + self.locked
    }
}

/// The index of a balance in the ledger. It never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Row(u32);

impl Row {
    /// The null row, for a book that has no ledger.
    pub(crate) const NONE: Row = Row(u32::MAX);
}

/// An order's payment in a trade.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Payment {
    /// Whether it is paid from the order's hold instead of the free balance.
    pub(crate) is_held: bool,
    pub(crate) amount: Amount,
    /// The change of the order's hold, in addition to the payment.
    pub(crate) hold_change: Amount,
}

/// The movement of one asset in a trade.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Leg {
    pub(crate) payer: Row,
    pub(crate) payee: Row,
    pub(crate) venue: Row,
    pub(crate) payment: Payment,
    /// The payee's commission, deducted from what it receives.
    pub(crate) commission: Amount,
}

/// A balance with its account and asset. Takes one cache line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(align(64))]
pub(crate) struct Entry {
    pub(crate) account: AccountId,
    pub(crate) asset: AssetId,
    pub(crate) balance: Balance,
    /// What the account owes. A loan is part of the balance until it is spent.
    pub(crate) borrowed: Amount,
}

const _: () = assert!(size_of::<Entry>() == 64);

impl Entry {
    fn empty(account: AccountId, asset: AssetId) -> Entry {
        Entry { account, asset, balance: Balance::default(), borrowed: Amount::ZERO }
    }

    /// The balance less the debt.
    #[inline]
    pub(crate) fn net(&self) -> Amount {
        self.balance.total() - self.borrowed
    }

    #[inline(always)]
    fn changed(&self) -> BalanceChanged {
        let Entry { account, asset, balance: Balance { free, locked }, .. } = *self;
        BalanceChanged { account, asset, free, locked }
    }
}

/// **Invariants:** only the venue's free balances and futures wallets may be negative. Each asset sums to zero. Entries are never
/// removed.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    entries: Paged<Entry>,
    by_key: Table,
    seed: u64,
    /// The rows with a debt whose balance has changed, which may allow a repayment. Empty between commands.
    pub(crate) changed_debtors: Vec<Row>,
}

impl Ledger {
    pub(crate) fn with_seed(seed: u64) -> Ledger {
        Ledger { seed, ..Ledger::default() }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    #[inline]
    fn hash(&self, account: AccountId, asset: AssetId) -> u32 {
        (mix(self.seed, account.0.into(), asset.0.into()) >> 32) as u32
    }

    #[inline]
    pub(crate) fn find(&self, account: AccountId, asset: AssetId) -> Option<Row> {
        let is_it = |at: u32| {
            let entry = &self.entries[at as usize];
            entry.account == account && entry.asset == asset
        };
        self.by_key.find(self.hash(account, asset), is_it).map(Row)
    }

    /// Returns the row of a balance, creating it if the account never had the asset.
    #[inline]
    pub(crate) fn row(&mut self, account: AccountId, asset: AssetId) -> Row {
        match self.find(account, asset) {
            Some(row) => row,
            None => self.add(account, asset),
        }
    }

    #[cold]
    fn add(&mut self, account: AccountId, asset: AssetId) -> Row {
        let at = u32::try_from(self.entries.len()).expect("fewer than 2^32 balances");
        assert!(self.find(account, asset).is_none(), "account {account} has asset {asset} twice");
        self.entries.push(Entry::empty(account, asset));
        self.by_key.insert(self.hash(account, asset), at);
        Row(at)
    }

    #[inline(always)]
    pub(crate) fn entry(&self, row: Row) -> &Entry {
        &self.entries[row.0 as usize]
    }

    #[inline(always)]
    pub(crate) fn prefetch(&self, row: Row) {
        self.entries.prefetch(row.0 as usize);
    }

    pub(crate) fn balance(&self, account: AccountId, asset: AssetId) -> Balance {
        self.find(account, asset).map_or(Balance::default(), |row| self.entry(row).balance)
    }

    pub(crate) fn entry_or_empty(&self, account: AccountId, asset: AssetId) -> Entry {
        self.find(account, asset).map_or(Entry::empty(account, asset), |row| *self.entry(row))
    }

    /// Returns the new entry.
    pub(crate) fn add_debt(&mut self, row: Row, change: Amount) -> Entry {
        let entry = &mut self.entries[row.0 as usize];
        entry.borrowed += change;
        assert!(entry.borrowed >= Amount::ZERO, "{entry:?} has repaid more than it owed");
        *entry
    }

    /// Moves funds from free to locked, or back if `amount` is negative. Returns the event for the change.
    #[inline(always)]
    pub(crate) fn hold(&mut self, row: Row, amount: Amount) -> BalanceChanged {
        let entry = &mut self.entries[row.0 as usize];
        entry.balance.free -= amount;
        entry.balance.locked += amount;
        assert_valid(entry);
        note_debtor(entry, row, &mut self.changed_debtors);
        entry.changed()
    }

    /// Adds to a balance without any check. The caller makes the opposite change to another one.
    #[inline(always)]
    pub(crate) fn adjust(&mut self, row: Row, free: Amount, locked: Amount) -> BalanceChanged {
        let entry = &mut self.entries[row.0 as usize];
        entry.balance.free += free;
        entry.balance.locked += locked;
        note_debtor(entry, row, &mut self.changed_debtors);
        entry.changed()
    }

    /// Moves free money of one asset from one row to another.
    pub(crate) fn transfer(&mut self, from: Row, to: Row, amount: Amount) {
        let before = self.sum_of(from, to);
        let source = &mut self.entries[from.0 as usize];
        source.balance.free -= amount;
        assert_valid(source);
        self.entries[to.0 as usize].balance.free += amount;
        assert!(amount >= Amount::ZERO, "a transfer of {amount}");
        assert!(before == self.sum_of(from, to), "a transfer of {amount} made money");
    }

    /// Settles one asset of a trade: pays the payee, less the venue's commission, and adjusts the hold of the
    /// payer's order.
    #[inline(always)]
    pub(crate) fn settle(&mut self, leg: &Leg) {
        let Leg { payer, payee, venue, payment, commission } = *leg;
        let Payment { is_held, amount, hold_change } = payment;
        let before = self.sum_of_leg(leg);
        let balance = &mut self.entries[payer.0 as usize].balance;
        balance.free -= hold_change;
        balance.locked += hold_change;
        match is_held {
            true => balance.locked -= amount,
            false => balance.free -= amount,
        }
        self.entries[payee.0 as usize].balance.free += amount - commission;
        self.entries[venue.0 as usize].balance.free += commission;
        for row in [payer, payee] {
            let entry = &self.entries[row.0 as usize];
            assert_valid(entry);
            note_debtor(entry, row, &mut self.changed_debtors);
        }
        let is_owed = amount >= Amount::ZERO && commission >= Amount::ZERO;
        assert!(is_owed, "a payment of {amount}, a commission of {commission}");
        debug_assert!(commission <= amount, "a commission of {commission} on {amount}");
        assert!(before == self.sum_of_leg(leg), "a trade of {amount} made money");
    }

    #[inline(always)]
    fn sum_of_leg(&self, leg: &Leg) -> Amount {
        let payer = self.entry(leg.payer);
        let payee = self.entry(leg.payee);
        let venue = self.entry(leg.venue);
        assert!(payer.asset == payee.asset && payer.asset == venue.asset, "assets differ");
        let of_venue = venue.balance.total();
        match leg.payer == leg.payee {
            true => payer.balance.total() + of_venue,
            false => payer.balance.total() + payee.balance.total() + of_venue,
        }
    }

    #[inline]
    fn sum_of(&self, one: Row, other: Row) -> Amount {
        let (one, other) = (self.entry(one), self.entry(other));
        assert!(one.asset == other.asset, "assets {} and {}", one.asset, other.asset);
        match one.account == other.account {
            true => one.balance.total(),
            false => one.balance.total() + other.balance.total(),
        }
    }

    /// The event of a balance's change.
    #[inline]
    pub(crate) fn changed(&self, row: Row) -> BalanceChanged {
        self.entry(row).changed()
    }

    /// All balances, by account, then asset.
    pub(crate) fn sorted(&self) -> Vec<Entry> {
        let mut entries = Vec::from_iter(self.entries.iter().copied());
        entries.sort_unstable_by_key(|entry| (entry.account, entry.asset));
        entries
    }

    /// Returns the balances whose hash lies in the range, in arbitrary order.
    pub(crate) fn in_hash_range(&self, hashes: Range<u64>) -> impl Iterator<Item = &Entry> + '_ {
        self.by_key.in_hash_range(hashes).map(|at| &self.entries[at as usize])
    }

    /// Sets a balance when a snapshot is read.
    pub(crate) fn restore(&mut self, account: AccountId, asset: AssetId, balance: Balance) {
        let row = self.row(account, asset);
        self.entries[row.0 as usize].balance = balance;
    }
}

#[inline(always)]
fn note_debtor(entry: &Entry, row: Row, changed_debtors: &mut Vec<Row>) {
    if !entry.borrowed.is_zero() {
        push_debtor(row, changed_debtors);
    }
}

#[cold]
#[inline(never)]
fn push_debtor(row: Row, changed_debtors: &mut Vec<Row>) {
    changed_debtors.push(row);
}

#[inline(always)]
fn assert_valid(entry: &Entry) {
    let Balance { free, locked } = entry.balance;
    // Tests both sign bits at once.
    if free.0 | locked.0 < 0 {
        cold_path();
        let may_owe = entry.account == AccountId::VENUE && locked >= Amount::ZERO;
        assert!(
            may_owe,
            "account {} has {:?} of asset {}",
            entry.account, entry.balance, entry.asset
        );
    }
}
