//! Fencing and promotion. (§34)

use protocol::epoch::{Fence, Fenced, Promote, Promoted, PromotionCause};
use protocol::event::RulesSet;
use protocol::{RejectReason, Sequence};

use super::{CheckResult, Model};

impl Model {
    pub(super) fn fence(&mut self, command: &Fence) -> CheckResult {
        if self.rules < 15 {
            return Err(RejectReason::UnknownRules);
        }
        if command.epoch != self.epochs.last().copied().unwrap_or(0) {
            return Err(RejectReason::InvalidDefinition);
        }
        if self.fenced_for.is_some() {
            return Err(RejectReason::NoChange);
        }
        self.fenced_for = Some(command.successor);
        self.emit(Fenced { sequence: Sequence(self.sequence), successor: command.successor });
        Ok(())
    }

    pub(super) fn promote(&mut self, command: &Promote) -> CheckResult {
        let Promote { epoch, cause, complete_until, .. } = *command;
        if epoch == 0 || self.epochs.iter().rev().take(64).any(|known| *known == epoch) {
            return Ok(());
        }
        if cause == PromotionCause::Switchover && self.fenced_for != Some(epoch) {
            return Err(RejectReason::InvalidDefinition);
        }
        if cause == PromotionCause::Recovery && self.fenced_for.is_some() {
            return Err(RejectReason::Fenced);
        }
        if self.rules < 15 {
            self.rules = 15;
            self.emit(RulesSet { rules: 15 });
        }
        let mut id_gap = 0;
        if cause != PromotionCause::Switchover {
            id_gap = 1_000_000_000_000 + epoch % 1_000 * 1_000_000_000;
        }
        self.skip_ids(Promoted {
            sequence: Sequence(self.sequence),
            epoch,
            complete_until,
            id_gap,
        });
        Ok(())
    }

    pub(super) fn skip_all_ids(&mut self, skip: &protocol::command::SkipAllIds) -> CheckResult {
        if self.rules < 22 {
            return Err(RejectReason::UnknownRules);
        }
        if self.fenced_for.is_some() {
            return Err(RejectReason::Fenced);
        }
        let epoch = self.epochs.last().copied().unwrap_or(0);
        self.skip_ids(Promoted {
            sequence: Sequence(self.sequence),
            epoch,
            complete_until: skip.complete_until,
            id_gap: 1_000_000_000_000
                + epoch % 1_000 * 1_000_000_000
                + if self.rules < 23 { 0 } else { u64::from(skip.envelope.request) * 10_000 },
        });
        Ok(())
    }

    fn skip_ids(&mut self, promoted: Promoted) {
        let Promoted { epoch, id_gap, .. } = promoted;
        self.last_order += id_gap;
        self.last_list += id_gap;
        self.futures.algos_accepted += id_gap;
        for instrument in &mut self.instruments {
            instrument.trades += id_gap;
            instrument.aggregates += id_gap;
            instrument.executions += id_gap;
            instrument.updates += id_gap;
            instrument.prevented_matches += id_gap;
        }
        self.epochs.push(epoch);
        self.fenced_for = None;
        self.emit(promoted);
    }
}
