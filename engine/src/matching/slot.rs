//! The place of an open order.

/// Place of an order in the slab; used again after the order is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slot(pub(crate) u32);

impl Slot {
    /// Nobody's place, but a place: what is told to the neighbour that an order does not have is
    /// written there and never read, which is cheaper than to look whether there is one.
    pub(crate) const NONE: Slot = Slot(0);

    #[inline]
    pub(crate) fn is_none(self) -> bool {
        self == Slot::NONE
    }

    /// `then` where this is nobody's place. No branch: whether an order has a neighbour is a matter of chance.
    #[inline(always)]
    pub(crate) fn if_none(self, then: Slot, otherwise: Slot) -> Slot {
        core::hint::select_unpredictable(self.is_none(), then, otherwise)
    }

    #[inline]
    pub(crate) fn some(self) -> Option<Slot> {
        Some(self).filter(|slot| !slot.is_none())
    }
}
