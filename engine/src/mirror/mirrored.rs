//! The state of a mirrored market: the source's book, and the quantity of it that is hidden. The logic that
//! uses it is in [`crate::mirror`].

use alloc::collections::btree_map::Entry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use protocol::mirror::*;
use protocol::record::encode;
use protocol::synthetic::{BookShape, SyntheticBook};
use protocol::*;

/// The key of a level in the source's book, or of one order in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SourceKey {
    pub(crate) side: Side,
    pub(crate) price: Price,
    /// The source's order id; 0 means the entire level.
    pub(crate) order: u64,
}

impl SourceKey {
    pub(crate) fn of(change: &SourceChange) -> SourceKey {
        SourceKey { side: change.side, price: change.price, order: change.order }
    }
}

part! {
    /// The quantities of one level or order of the source.
    #[derive(Default)]
    pub struct SourceEntry {
        /// The quantity that the source last reported.
        pub quantity: Quantity,
        /// Consumed by the source's trades since its last update.
        pub traded: Quantity,
        /// Consumed by local orders and not yet restored: their market impact.
        pub taken: Quantity,
        /// The value of `taken` after its last increase, and the time of that increase.
        pub peak: Quantity,
        pub peak_at: Stamp,
        /// The sum of all increases and decreases of `quantity` while `taken` was not zero.
        pub turnover: Quantity,
    }
}

impl SourceEntry {
    pub(crate) fn shown(&self) -> u64 {
        self.quantity.0.saturating_sub(self.traded.0).saturating_sub(self.taken.0)
    }

    fn is_unsettled(&self) -> bool {
        let is_all_shown = self.taken.is_zero() && self.traded.is_zero();
        !self.quantity.is_zero() && !is_all_shown
    }

    pub(crate) fn take(&mut self, quantity: Quantity, now: Stamp) {
        self.taken.0 = self.taken.0.saturating_add(quantity.0);
        (self.peak, self.peak_at) = (self.taken, now);
    }

    /// Applies a quantity that the source reported for this entry.
    pub(crate) fn update(&mut self, quantity: Quantity, impact: ImpactPolicy) {
        self.turnover.0 = self.turnover.0.saturating_add(self.quantity.0.abs_diff(quantity.0));
        (self.quantity, self.traded) = (quantity, Quantity::ZERO);
        let is_back = match impact {
            ImpactPolicy::Update => true,
            ImpactPolicy::Turnover => self.turnover >= self.taken,
            ImpactPolicy::Delay | ImpactPolicy::Decay => false,
        };
        if is_back || quantity.is_zero() {
            self.taken = Quantity::ZERO;
        }
    }

    /// Restores `taken` quantity as time passes, in multiples of the lot size.
    pub(crate) fn pass_time(&mut self, policy: &MirrorPolicy, lot: u64, now: Stamp) {
        let span = u64::from(policy.impact_ms) * MILLISECOND_NS;
        let passed = now.0.saturating_sub(self.peak_at.0);
        match policy.impact {
            ImpactPolicy::Delay | ImpactPolicy::Decay if passed >= span => {
                self.taken = Quantity::ZERO;
            }
            ImpactPolicy::Decay => {
                let back = (u128::from(self.peak.0) * u128::from(passed) / u128::from(span)) as u64;
                self.taken.0 = self.taken.0.min(self.peak.0 - back / lot * lot);
            }
            _ => {}
        }
    }
}

record! { 0x0310, length 23,
    pub struct MirrorState {
        pub set: MirrorSet,
        pub is_trusted: bool,
        pub has_stopped: bool,
        pub is_staging: bool,
    }
}

record! { 0x0311, length 69,
    pub struct SourceEntryState {
        pub instrument: InstrumentId,
        pub side: Side,
        pub price: Price,
        pub order: u64,
        pub entry: SourceEntry,
    }
}

record! { 0x0312, length 30,
    pub struct StagedChangeState {
        pub instrument: InstrumentId,
        pub change: SourceChange,
    }
}

record! { 0x0315, length 173,
    /// The state of a mirror whose book is synthetic.
    pub struct SyntheticState {
        pub instrument: InstrumentId,
        pub shape: BookShape,
        /// The source's last price, and the side that moved it there.
        pub price: Price,
        pub taker: Side,
        /// For bids and asks: the quantity that local orders took, which is not restored yet.
        pub impact: [SourceEntry; 2],
        /// The book that was last published.
        pub book: SyntheticBook,
    }
}

record! { 0x0317, length 12,
    pub struct FillableVolumeState {
        pub instrument: InstrumentId,
        pub quantity: Quantity,
    }
}

record! { 0x0319, length 20,
    /// The prices that the open candle of a recorded stock has had so far, or those of its last two trades.
    pub struct PlayedRangeState {
        pub instrument: InstrumentId,
        pub lowest: Price,
        pub highest: Price,
    }
}

impl SyntheticState {
    pub(super) fn is_valid(&self) -> bool {
        self.shape.is_valid() && self.price.is_valid() && !self.price.is_zero()
    }
}

/// **Invariants:** no entry has the quantity 0. `unsettled` holds the keys of the entries whose `traded` or
/// `taken` is not zero.
#[derive(Debug)]
pub(crate) struct MirroredMarket {
    pub(crate) account: AccountId,
    pub(crate) policy: MirrorPolicy,
    pub(crate) is_trusted: bool,
    /// The mirror's suspension set the instrument's status, and nothing has changed it since.
    pub(crate) has_stopped: bool,
    /// The changes of an update whose last part has not arrived yet.
    pub(crate) staged: Option<Vec<SourceChange>>,
    /// Set while the book is synthetic. There are no entries then.
    pub(crate) synthetic: Option<SyntheticState>,
    /// What resting orders can still get of the source's last trade or open candle. `None` is no limit.
    pub(crate) fillable: Option<Quantity>,
    /// Only a recorded stock has it.
    pub(crate) played_range: Option<PlayedRangeState>,
    pub(crate) position: Option<SourcePosition>,
    entries: BTreeMap<SourceKey, SourceEntry>,
    unsettled: BTreeSet<SourceKey>,
}

impl MirroredMarket {
    pub(crate) fn new(account: AccountId, policy: MirrorPolicy) -> MirroredMarket {
        MirroredMarket {
            account,
            policy,
            is_trusted: false,
            has_stopped: false,
            staged: None,
            synthetic: None,
            fillable: None,
            played_range: None,
            position: None,
            entries: BTreeMap::new(),
            unsettled: BTreeSet::new(),
        }
    }

    pub(crate) fn entry(&self, key: SourceKey) -> SourceEntry {
        self.entries.get(&key).copied().unwrap_or_default()
    }

    /// Changes an entry and returns its value before and after.
    pub(crate) fn change(
        &mut self,
        key: SourceKey,
        change: impl FnOnce(&mut SourceEntry),
    ) -> [SourceEntry; 2] {
        let mut kept = match self.entries.entry(key) {
            Entry::Occupied(kept) => kept,
            Entry::Vacant(none) => none.insert_entry(SourceEntry::default()),
        };
        let (before, entry) = (*kept.get(), kept.get_mut());
        change(entry);
        if entry.taken.is_zero() {
            (entry.peak, entry.peak_at, entry.turnover) = Default::default();
        }
        let after = *entry;
        if after.quantity.is_zero() {
            kept.remove();
        }
        match (before.is_unsettled(), after.is_unsettled()) {
            (false, true) => drop(self.unsettled.insert(key)),
            (true, false) => drop(self.unsettled.remove(&key)),
            _ => {}
        }
        [before, after]
    }

    pub(crate) fn keys(&self) -> impl ExactSizeIterator<Item = SourceKey> + '_ {
        self.entries.keys().copied()
    }

    pub(crate) fn unsettled(&self) -> Vec<SourceKey> {
        self.unsettled.iter().copied().collect()
    }

    pub(crate) fn definition(&self, instrument: InstrumentId) -> MirrorSet {
        MirrorSet { instrument, account: self.account, policy: self.policy }
    }

    /// Saves the mirror's settings, flags and synthetic book, without the source's book.
    pub(crate) fn save(&self, instrument: InstrumentId, out: &mut Vec<u8>) {
        let MirroredMarket { is_trusted, has_stopped, .. } = *self;
        let (set, is_staging) = (self.definition(instrument), self.staged.is_some());
        encode(&MirrorState { set, is_trusted, has_stopped, is_staging }, out);
        self.synthetic.iter().for_each(|state| encode(state, out));
        if let Some(quantity) = self.fillable {
            encode(&FillableVolumeState { instrument, quantity }, out);
        }
        self.played_range.iter().for_each(|range| encode(range, out));
        if let Some(position) = self.position {
            encode(&SourcePositionSet { instrument, position }, out);
        }
    }

    pub(crate) fn save_book(&self, instrument: InstrumentId, out: &mut Vec<u8>) {
        for (&SourceKey { side, price, order }, &entry) in &self.entries {
            encode(&SourceEntryState { instrument, side, price, order, entry }, out);
        }
        for &change in self.staged.iter().flatten() {
            encode(&StagedChangeState { instrument, change }, out);
        }
    }
}

/// Whether the price is valid for an order, and the quantity is valid or zero.
pub(crate) fn is_possible(price: Price, quantity: Quantity) -> bool {
    !price.is_zero() && price.is_valid() && quantity.is_valid()
}
