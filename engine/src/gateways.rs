//! Gateway slots: the incarnation of each, and the number of its last executed command.

use alloc::vec::Vec;
use protocol::Sequence;

/// The state of one gateway slot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct GatewaySlot {
    pub node: u8,
    pub slot: u8,
    pub incarnation: u32,
    /// The number of the last executed command.
    pub last_number: u64,
    /// The gateway has seen all API key changes up to this command; 0 if it sends no acknowledgements.
    pub keys_seen: Sequence,
    /// Commands rejected because of a gap in their numbers since this engine was created. Not part of the
    /// replicated state.
    pub gaps: u64,
}

/// **Invariants:** sorted by node and slot, without duplicates.
#[derive(Debug, Default)]
pub(crate) struct Gateways {
    slots: Vec<GatewaySlot>,
    /// The index of the last command's slot. The next command probably uses the same one.
    last: usize,
}

impl Gateways {
    #[inline(always)]
    pub(crate) fn get_mut(&mut self, node: u8, slot: u8) -> Option<&mut GatewaySlot> {
        let is_last = |held: &GatewaySlot| held.node == node && held.slot == slot;
        match self.slots.get(self.last).is_some_and(is_last) {
            true => self.slots.get_mut(self.last),
            false => self.search(node, slot),
        }
    }

    #[cold]
    #[inline(never)]
    fn search(&mut self, node: u8, slot: u8) -> Option<&mut GatewaySlot> {
        self.last = self.position(node, slot).ok()?;
        self.slots.get_mut(self.last)
    }

    /// Returns the slot, adding it without an incarnation if it is new.
    pub(crate) fn get_or_add(&mut self, node: u8, slot: u8) -> &mut GatewaySlot {
        let at = self.position(node, slot).unwrap_or_else(|at| {
            self.slots.insert(at, GatewaySlot { node, slot, ..GatewaySlot::default() });
            at
        });
        &mut self.slots[at]
    }

    /// Ends the incarnations that other nodes have of this slot, so that their commands are rejected.
    pub(crate) fn end_other_incarnations(&mut self, node: u8, slot: u8) {
        for held in self.slots.iter_mut().filter(|it| it.slot == slot && it.node != node) {
            (held.incarnation, held.last_number) = (held.incarnation.wrapping_add(1), 0);
        }
    }

    fn position(&self, node: u8, slot: u8) -> Result<usize, usize> {
        self.slots.binary_search_by_key(&(node, slot), |held| (held.node, held.slot))
    }

    /// By node, then slot.
    #[inline]
    pub(crate) fn all(&self) -> &[GatewaySlot] {
        &self.slots
    }
}
