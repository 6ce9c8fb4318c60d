//! Finds out when a symbol gets its prices from another market than before. The jump between the two is no profit.

use std::collections::BTreeSet;

use protocol::{InstrumentId, SECOND_NS, Stamp};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

/// Marks and other symbols that follow the changed one jump within this time.
const SETTLING_NS: u64 = 5 * SECOND_NS;

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct SourceChanges {
    #[rkyv(with = AsVec)]
    generated: BTreeSet<InstrumentId>,
    /// The mirrors of live and recorded markets.
    #[rkyv(with = AsVec)]
    foreign: BTreeSet<InstrumentId>,
    /// Those that still have a price of their old source.
    #[rkyv(with = AsVec)]
    changed: BTreeSet<InstrumentId>,
    /// Until then every price is a new start, unless the account places an order.
    settling_until: Option<Stamp>,
}

impl SourceChanges {
    pub(crate) fn set_generated(&mut self, instrument: InstrumentId, is_generated: bool) {
        if is_generated {
            self.generated.insert(instrument);
        } else {
            self.generated.remove(&instrument);
        }
    }

    /// Called when a mirror or a price model was set or removed.
    pub(crate) fn update(&mut self, instrument: InstrumentId, is_mirror: bool, has_price: bool) {
        let has_changed = if is_mirror && !self.generated.contains(&instrument) {
            self.foreign.insert(instrument)
        } else {
            self.foreign.remove(&instrument)
        };
        if has_changed && has_price {
            self.changed.insert(instrument);
        }
    }

    pub(crate) fn has_old_price(&self, instrument: InstrumentId) -> bool {
        self.changed.contains(&instrument)
    }

    pub(crate) fn price_set(&mut self, instrument: InstrumentId, now: Stamp) {
        if !self.changed.is_empty() && self.changed.remove(&instrument) {
            self.settling_until = Some(Stamp(now.0.saturating_add(SETTLING_NS)));
        }
    }

    pub(crate) fn is_settling(&self, now: Stamp) -> bool {
        self.settling_until.is_some_and(|until| now < until)
    }

    pub(crate) fn order_placed(&mut self) {
        self.settling_until = None;
    }
}
