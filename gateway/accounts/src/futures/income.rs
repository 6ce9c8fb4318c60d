//! The rows of an account's income, and the search among them.

use std::collections::{BTreeMap, VecDeque};

use protocol::{Amount, AssetId, InstrumentId, Stamp, TradeId};

use crate::index_budget::may_index;
use crate::page::{Page, by_group};

const ROWS_PER_GROUP: u64 = 256;

/// The saved views store the number of each kind, so new ones go last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IncomeKind {
    Transfer,
    RealisedProfit,
    Commission,
    Funding,
    Insurance,
}

impl IncomeKind {
    pub const ALL: [IncomeKind; 5] = [
        IncomeKind::Transfer,
        IncomeKind::RealisedProfit,
        IncomeKind::Commission,
        IncomeKind::Funding,
        IncomeKind::Insurance,
    ];
}

/// One change of a wallet's balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Income {
    /// It rises within an account.
    pub id: u64,
    pub kind: IncomeKind,
    /// `NONE` for a transfer.
    pub instrument: InstrumentId,
    /// The wallet.
    pub asset: AssetId,
    /// Never 0.
    pub amount: Amount,
    /// `NONE` unless a fill caused it.
    pub trade: TradeId,
    pub stamp: Stamp,
}

impl Income {
    pub(crate) const fn transfer(asset: AssetId, amount: Amount, id: u64, stamp: Stamp) -> Income {
        Income {
            id,
            kind: IncomeKind::Transfer,
            instrument: InstrumentId::NONE,
            asset,
            amount,
            trade: TradeId::NONE,
            stamp,
        }
    }
}

/// Finds rare rows, such as funding fees among commissions. A row's number counts all rows before it, also the evicted ones.
#[derive(Debug, Clone, Default)]
pub(crate) struct IncomeIndex {
    /// The contracts and kinds that occur in each group of rows that a search has covered, by its first row's number.
    groups: BTreeMap<u64, Vec<(InstrumentId, IncomeKind)>>,
}

impl IncomeIndex {
    /// Returns a page of the wanted rows. `first_kept` is the number of the first of `rows`.
    pub(crate) fn search<'a>(
        &mut self,
        rows: &'a VecDeque<Income>,
        first_kept: u64,
        page: &Page,
        is_wanted: impl Fn(InstrumentId, IncomeKind) -> bool,
    ) -> Vec<&'a Income> {
        self.groups = self.groups.split_off(&first_kept);
        let start = first_kept + rows.partition_point(|row| row.stamp < page.start) as u64;
        let end = first_kept + rows.partition_point(|row| row.stamp <= page.end) as u64;
        let groups = by_group(start..end.max(start), ROWS_PER_GROUP).filter_map(|numbers| {
            let group = rows
                .range((numbers.start - first_kept) as usize..(numbers.end - first_kept) as usize);
            if numbers.end - numbers.start < ROWS_PER_GROUP {
                return Some(group);
            }
            let present = self.present_in(numbers.start, group.clone())?;
            present.iter().any(|&(instrument, kind)| is_wanted(instrument, kind)).then_some(group)
        });
        page.cut(groups.flatten().filter(|row| is_wanted(row.instrument, row.kind)))
    }

    /// Returns `None` if the query may index no more rows.
    fn present_in<'a>(
        &mut self,
        first: u64,
        group: impl Iterator<Item = &'a Income>,
    ) -> Option<&[(InstrumentId, IncomeKind)]> {
        if !self.groups.contains_key(&first) && !may_index(ROWS_PER_GROUP) {
            return None;
        }
        Some(self.groups.entry(first).or_insert_with(|| {
            let mut present = Vec::new();
            for row in group {
                if !present.contains(&(row.instrument, row.kind)) {
                    present.push((row.instrument, row.kind));
                }
            }
            present
        }))
    }
}
