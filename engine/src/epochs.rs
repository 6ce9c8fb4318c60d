//! Fencing and promotion (docs/internals/rules-venue.md §34).

use protocol::RejectReason;
use protocol::command::SkipAllIds;
use protocol::epoch::{
    Epochs, Fence, Fenced, PROMOTIONS_MAX, Promote, Promoted, PromotionCause, id_gap_in,
};
use protocol::event::RulesSet;
use protocol::rules::{RULES_EPOCHS, RULES_FURTHER_IDS};

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;

const FURTHER_IDS_PER_UNIT: u64 = 10_000;

impl Engine {
    pub fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    #[inline(always)]
    pub(crate) fn is_fenced(&self) -> bool {
        self.epochs.fence.is_some()
    }

    pub(crate) fn fence(&mut self, fence: &Fence, out: &mut EventBuffer) -> CheckResult {
        require(fence.epoch == self.epochs.current(), RejectReason::InvalidDefinition)?;
        require(!self.is_fenced(), RejectReason::NoChange)?;
        let fenced = Fenced { sequence: self.sequence, successor: fence.successor };
        self.epochs.fence = Some(fenced);
        out.emit(fenced);
        Ok(())
    }

    pub(crate) fn promote(&mut self, promote: &Promote, out: &mut EventBuffer) -> CheckResult {
        // Each leader of a recovered cluster repeats the command.
        if self.epochs.contains(promote.epoch) {
            return Ok(());
        }
        let successor = self.epochs.fence.map(|fence| fence.successor);
        match promote.cause {
            PromotionCause::Switchover => {
                require(successor == Some(promote.epoch), RejectReason::InvalidDefinition)?;
            }
            PromotionCause::Recovery => require(successor.is_none(), RejectReason::Fenced)?,
            PromotionCause::Forced => {}
        }
        // The primary may have failed in the middle of an upgrade.
        if self.rules < RULES_EPOCHS {
            self.rules = RULES_EPOCHS;
            out.emit(RulesSet { rules: self.rules });
        }
        let promoted = Promoted {
            sequence: self.sequence,
            epoch: promote.epoch,
            complete_until: promote.complete_until,
            id_gap: promote.id_gap(),
        };
        self.epochs.fence = None;
        self.add_promotion(promoted, out);
        Ok(())
    }

    /// The epoch stays, so that a standby which was promoted meanwhile still replaces this log.
    pub(crate) fn skip_ids_in_epoch(
        &mut self,
        skip: &SkipAllIds,
        out: &mut EventBuffer,
    ) -> CheckResult {
        require(self.epochs.fence.is_none(), RejectReason::Fenced)?;
        let epoch = self.epochs.current();
        let units = if self.rules >= RULES_FURTHER_IDS { skip.envelope.request } else { 0 };
        let further_ids = u64::from(units) * FURTHER_IDS_PER_UNIT;
        let promoted = Promoted {
            sequence: self.sequence,
            epoch,
            complete_until: skip.complete_until,
            id_gap: id_gap_in(epoch) + further_ids,
        };
        self.add_promotion(promoted, out);
        Ok(())
    }

    fn add_promotion(&mut self, promoted: Promoted, out: &mut EventBuffer) {
        self.skip_all_ids(promoted.id_gap);
        if self.epochs.promotions.len() == PROMOTIONS_MAX {
            self.epochs.promotions.remove(0);
        }
        self.epochs.promotions.push(promoted);
        out.emit(promoted);
    }

    fn skip_all_ids(&mut self, gap: u64) {
        self.last_order.0 += gap;
        self.last_list.0 += gap;
        self.futures.algos_accepted += gap;
        for market in &mut self.venue.markets {
            let counters = &mut market.counters;
            counters.trade.0 += gap;
            counters.aggregate.0 += gap;
            counters.execution.0 += gap;
            counters.update.0 += gap;
            counters.next_prevented.0 += gap;
        }
    }
}
