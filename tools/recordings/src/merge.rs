//! The market updates of all parts of a recording, merged by time.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use anyhow::{Result, ensure};
use feed::update::{Change, MarketUpdate};
use protocol::Stamp;

use crate::book::{Book, snapshots};
use crate::part::UpdateIterator;
use crate::ticks::TickChanges;
use crate::time::shown;

/// The updates of a [`Recording`](crate::Recording). Times never decrease, and an error is the last item.
pub struct MergedUpdates {
    lanes: Vec<Lane>,
    /// For each update that has been read ahead: its time, whether it is of a contract, and its lane.
    due: BinaryHeap<Reverse<(Stamp, bool, usize)>>,
    /// Lanes with no update read ahead. They are read as late as possible, so that valid updates come before
    /// an error.
    behind: Vec<usize>,
    /// For each listing, the lanes that have supplied it, in order.
    suppliers: Vec<Vec<usize>>,
    ready: VecDeque<MarketUpdate>,
    time: Stamp,
    pub(crate) tick_changes: Option<TickChanges>,
}

/// The read state of one part.
pub(crate) struct Lane {
    pub(crate) name: String,
    pub(crate) updates: UpdateIterator,
    /// Maps each selected listing of the part to its index in the recording.
    pub(crate) listing_indices: Vec<Option<usize>>,
    pub(crate) ahead: MarketUpdate,
}

/// The last changes of a contract, which stay in force after a skip.
#[derive(Clone, Default)]
struct ContractChanges {
    mark: Option<Change>,
    funding_rate: Option<Change>,
}

impl ContractChanges {
    fn follow(&mut self, update: &MarketUpdate) {
        for change in &update.changes {
            match change {
                Change::Mark { .. } => self.mark = Some(change.clone()),
                Change::FundingRate { .. } => self.funding_rate = Some(change.clone()),
                _ => {}
            }
        }
    }
}

impl MergedUpdates {
    pub(crate) fn new(lanes: Vec<Lane>, listings: usize) -> MergedUpdates {
        MergedUpdates {
            behind: (0..lanes.len()).collect(),
            lanes,
            due: BinaryHeap::new(),
            suppliers: vec![Vec::new(); listings],
            ready: VecDeque::new(),
            time: Stamp(0),
            tick_changes: None,
        }
    }

    /// Replaces the updates before `from` with snapshots of the resulting books. `on_skipped` gets each.
    pub(crate) fn skip_to(
        &mut self,
        from: Stamp,
        on_skipped: &mut dyn FnMut(&MarketUpdate) -> Result<()>,
    ) -> Result<()> {
        let mut books = vec![Book::default(); self.suppliers.len()];
        let mut contracts = vec![ContractChanges::default(); self.suppliers.len()];
        let first = loop {
            match self.merge()? {
                Some(update) if update.time < from => {
                    books[update.listing].follow(&update)?;
                    contracts[update.listing].follow(&update);
                    on_skipped(&update)?;
                }
                other => break other,
            }
        };
        let contracts = contracts.into_iter().enumerate().map(|(listing, last)| {
            let changes = last.mark.into_iter().chain(last.funding_rate).collect();
            MarketUpdate { listing, time: from, update_id: 0, changes }
        });
        let contracts = contracts.filter(MarketUpdate::is_of_contract);
        for snapshot in snapshots(&books, from) {
            let gap = books[snapshot.listing]
                .is_in_gap
                .then(|| MarketUpdate::gap(snapshot.listing, from));
            self.ready.extend([snapshot].into_iter().chain(gap));
        }
        self.ready.extend(contracts.chain(first));
        Ok(())
    }

    fn merge(&mut self) -> Result<Option<MarketUpdate>> {
        while let Some(at) = self.behind.pop() {
            let next = self.lanes[at].read_ahead()?;
            self.due.extend(next.map(|it| Reverse((it.time, it.is_of_contract(), at))));
        }
        let Some(Reverse((time, _, at))) = self.due.pop() else { return Ok(None) };
        self.behind.push(at);
        self.time = self.time.max(time);
        let update = MarketUpdate { time: self.time, ..std::mem::take(&mut self.lanes[at].ahead) };
        if !update.is_of_contract() {
            self.check_not_interleaved(at, update.listing)?;
        }
        Ok(Some(update))
    }

    /// Checks that parts supply a book one after another, and are never interleaved.
    fn check_not_interleaved(&mut self, lane: usize, listing: usize) -> Result<()> {
        let suppliers = &mut self.suppliers[listing];
        match suppliers.last() {
            Some(&last) if last == lane => return Ok(()),
            Some(&last) => ensure!(
                !suppliers.contains(&lane),
                "{} and {} both contain the same symbol at {}: name only one of them",
                self.lanes[lane].name,
                self.lanes[last].name,
                shown(self.time.0)
            ),
            None => {}
        }
        suppliers.push(lane);
        Ok(())
    }
}

impl Lane {
    /// A lane whose updates already have the indices of the recording's listings.
    pub(crate) fn of_all(updates: UpdateIterator, listings: usize) -> Lane {
        let listing_indices = (0..listings).map(Some).collect();
        Lane { name: String::new(), updates, listing_indices, ahead: MarketUpdate::default() }
    }

    fn read_ahead(&mut self) -> Result<Option<&MarketUpdate>> {
        while let Some(update) = self.updates.next().transpose()? {
            if let Some(&Some(listing)) = self.listing_indices.get(update.listing) {
                self.ahead = MarketUpdate { listing, ..update };
                return Ok(Some(&self.ahead));
            }
        }
        Ok(None)
    }
}

impl Iterator for MergedUpdates {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        let mut next = self.ready.pop_front().map(Ok).or_else(|| self.merge().transpose());
        match (&mut next, &mut self.tick_changes) {
            (Some(Err(_)), _) => *self = MergedUpdates::new(Vec::new(), 0),
            (Some(Ok(update)), Some(tick_changes)) => tick_changes.add_to(update),
            _ => {}
        }
        next
    }
}
