//! The commands that set, update and suspend (withdraw) a mirror (docs/concepts/fills.md).

use crate::engine::{CheckResult, Engine, require};
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use crate::mirror::mirrored::{MirroredMarket, SourceEntry, SourceKey, is_possible};
use crate::order_manager::orders::Owner;
use alloc::boxed::Box;
use alloc::vec::Vec;
use protocol::futures::{ContractTerms, OrderSource};
use protocol::mirror::WithdrawalReason;
use protocol::mirror::*;
use protocol::*;

/// The terms of a mirrored order on a contract.
pub(super) const MIRRORED_TERMS: ContractTerms =
    ContractTerms { source: OrderSource::Mirror, ..ContractTerms::PLAIN };

/// Applies mirror operations to one instrument of the engine.
pub(super) struct MirrorUpdater<'a> {
    pub(super) engine: &'a mut Engine,
    pub(super) instrument: InstrumentId,
    pub(super) out: &'a mut EventBuffer,
}

impl Engine {
    pub(crate) fn set_mirror(&mut self, set: &SetMirror, out: &mut EventBuffer) -> CheckResult {
        let instrument = self.instrument_of(&set.symbol)?;
        let policy = set.policy;
        require(policy.is_valid(), RejectReason::InvalidDefinition)?;
        if set.account.is_empty() {
            self.mirror_updater(instrument, out)?.end();
            return Ok(());
        }
        let account = self.account_of(&set.account)?;
        let is_contract = self.venue.market_mut(instrument).contract.is_some();
        if is_contract {
            require(!policy.withdrawn_status.is_auction(), RejectReason::InvalidDefinition)?;
            self.check_house_account(account)?;
        }
        match &mut self.venue.market_mut(instrument).mirror {
            Some(it) if it.account != account => return Err(RejectReason::InvalidDefinition),
            Some(it) if it.policy == policy => return Err(RejectReason::NoChange),
            Some(it) => it.policy = policy,
            none => *none = Some(Box::new(MirroredMarket::new(account, policy))),
        }
        if is_contract {
            self.futures.account_mut(account).is_house = true;
        }
        self.venue.mirrored.insert(instrument);
        let market = self.venue.market_mut(instrument);
        if market.price_model.is_none() {
            market.history = None;
        }
        out.emit(MirrorSet { instrument, account, policy });
        self.mirror_updater(instrument, out)?.update_status();
        Ok(())
    }

    pub(crate) fn withdraw_mirror(
        &mut self,
        withdraw: &WithdrawMirror,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.instrument_of(&withdraw.symbol)?;
        self.mirror_updater(instrument, out)?.withdraw(withdraw.reason, withdraw.keeps_orders);
        Ok(())
    }

    /// Suspends all mirrors, because another node is going to update them. Generated prices do not depend on a node.
    pub(crate) fn withdraw_all_mirrors(&mut self, out: &mut EventBuffer) {
        let reason = WithdrawalReason::new("the cluster has a new leader").expect("it fits");
        for instrument in self.venue.mirrored.iter().copied().collect::<Vec<_>>() {
            if self.venue.market_mut(instrument).price_model.is_none() {
                MirrorUpdater { engine: self, instrument, out }.withdraw(reason, false);
            }
        }
    }

    pub(crate) fn update_mirror(
        &mut self,
        part: &UpdateMirror,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let mut mirroring = self.mirror_updater(part.instrument, out)?;
        let mirror = mirroring.mirror_mut();
        // Rejecting one part discards the entire update.
        let before = mirror.staged.take();
        let staged = if part.is_first { Some(Vec::new()) } else { before };
        let mut changes = staged.ok_or(RejectReason::UnsupportedCombination)?;
        let are_possible = part.used().all(|it| is_possible(it.price, it.quantity));
        require(are_possible, RejectReason::InvalidDefinition)?;
        changes.extend(part.used());
        let kept = if part.scope == UpdateScope::Whole { 0 } else { mirror.keys().len() };
        require(kept + changes.len() <= SOURCE_ENTRIES_MAX, RejectReason::TooManyDefinitions)?;
        require(mirror.is_trusted || part.scope == UpdateScope::Whole, RejectReason::MarketClosed)?;
        match part.is_last {
            true => mirroring.update(part.scope, &changes),
            false => mirror.staged = Some(changes),
        }
        Ok(())
    }

    pub(crate) fn set_source_position(
        &mut self,
        set: &SetSourcePosition,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetSourcePosition { instrument, position, .. } = *set;
        self.mirror_updater(instrument, out)?.mirror_mut().position = Some(position);
        out.emit(SourcePositionSet { instrument, position });
        Ok(())
    }

    /// Restores the mirrored quantity whose market impact has expired.
    pub(crate) fn advance_mirror_time(&mut self, out: &mut EventBuffer) {
        for instrument in self.venue.mirrored.iter().copied().collect::<Vec<_>>() {
            let mut mirroring = MirrorUpdater { engine: self, instrument, out };
            mirroring.restore_expired_impact(false);
            if mirroring.mirror().synthetic.is_some_and(|it| it.book.hidden != [Quantity::ZERO; 2])
            {
                mirroring.restore_synthetic_impact();
                Side::ALL.iter().for_each(|side| mirroring.fill_crossed_orders(*side));
                mirroring.publish_synthetic_book();
            }
        }
    }

    /// Called before two orders trade. If a local order takes quantity from the mirror, records that as
    /// market impact.
    #[cold]
    pub(crate) fn record_impact(
        &mut self,
        (from, by): (OrderIndex, OrderIndex),
        quantity: Quantity,
        out: &mut EventBuffer,
    ) {
        if self.is_mirrored(from) && !self.is_mirrored(by) {
            let (instrument, now) = (self.orders.get(from).instrument, self.now);
            let mut mirroring = MirrorUpdater { engine: self, instrument, out };
            let key = mirroring.key_of(from);
            match mirroring.mirror().synthetic {
                Some(_) => mirroring.take_synthetic(key.side, quantity),
                None => drop(mirroring.change(key, |entry| entry.take(quantity, now))),
            }
        }
    }

    /// Whether the order belongs to a mirror.
    pub(crate) fn is_mirrored(&self, index: OrderIndex) -> bool {
        let Order { account, instrument, kind, .. } = *self.orders.get(index);
        let mirror = self.venue.market(instrument).and_then(|market| market.mirror.as_ref());
        mirror.is_some_and(|mirror| mirror.account == account)
            && kind == OrderKind::Limit
            && self.orders.extra(index).is_none_or(|it| it.contract == Some(MIRRORED_TERMS))
    }

    pub(super) fn mirror_updater<'a>(
        &'a mut self,
        instrument: InstrumentId,
        out: &'a mut EventBuffer,
    ) -> Result<MirrorUpdater<'a>, RejectReason> {
        require(self.venue.mirrored.contains(&instrument), RejectReason::UnknownInstrument)?;
        Ok(MirrorUpdater { engine: self, instrument, out })
    }
}

impl MirrorUpdater<'_> {
    pub(super) fn market(&self) -> &crate::matching::market::Market {
        self.engine.venue.market(self.instrument).expect("a mirror is an instrument")
    }

    pub(super) fn mirror(&self) -> &MirroredMarket {
        self.market().mirror.as_ref().expect("it is a mirror")
    }

    pub(super) fn mirror_mut(&mut self) -> &mut MirroredMarket {
        self.engine.venue.market_mut(self.instrument).mirror.as_mut().expect("it is a mirror")
    }

    pub(super) fn owner(&self) -> Owner {
        Owner { account: self.mirror().account, instrument: self.instrument }
    }

    pub(super) fn may_trade(&self) -> bool {
        self.market().rules.status == InstrumentStatus::Trading && !self.market().is_collecting()
    }

    /// Changes a source entry and emits any change of its market impact. Returns its visible quantity before
    /// and after.
    pub(super) fn change(
        &mut self,
        key: SourceKey,
        change: impl FnOnce(&mut SourceEntry),
    ) -> [u64; 2] {
        let [before, entry] = self.mirror_mut().change(key, change);
        let taken_before = before.taken;
        let (SourceKey { side, price, order }, taken) = (key, entry.taken);
        if taken != taken_before {
            let instrument = self.instrument;
            self.out.emit(ImpactChanged { instrument, side, price, order, taken, taken_before });
        }
        [before.shown(), entry.shown()]
    }

    /// Sets the status according to whether the source is trusted, unless something else has halted trading.
    pub(super) fn update_status(&mut self) {
        let MirroredMarket { is_trusted, has_stopped, policy, .. } = *self.mirror();
        let status = if is_trusted { InstrumentStatus::Trading } else { policy.withdrawn_status };
        if (has_stopped || self.may_trade()) && status != self.market().rules.status {
            self.engine.change_phase(self.instrument, status, self.out);
            self.mirror_mut().has_stopped = status != InstrumentStatus::Trading;
        }
    }

    fn withdraw(mut self, reason: WithdrawalReason, keeps_orders: bool) {
        self.out.emit(MirrorWithdrawn { instrument: self.instrument, reason });
        let mirror = self.mirror_mut();
        (mirror.is_trusted, mirror.staged) = (false, None);
        if !keeps_orders {
            self.cancel_all();
        }
        self.update_status();
    }

    /// Ends the mirroring, which makes the instrument an ordinary one.
    fn end(mut self) {
        self.cancel_all();
        self.mirror_mut().is_trusted = true;
        self.update_status();
        let (instrument, policy) = (self.instrument, self.mirror().policy);
        self.engine.venue.market_mut(instrument).mirror = None;
        self.engine.venue.mirrored.remove(&instrument);
        self.out.emit(MirrorSet { instrument, account: AccountId::NONE, policy });
    }
}
