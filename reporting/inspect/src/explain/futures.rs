//! The steps of an audit trail that only contracts have: liquidations, reduce-only cuts, and the life of an
//! algo order (docs/internals/rules-futures.md).

use protocol::command::OrderRequest;
use protocol::futures::*;
use protocol::*;
use serde_json::json;

use super::facts::{position_words, short};
use super::timeline::text;
use super::trail::{AppliedCommand, AuditTrail, OrderPhase};

/// The name of the price that an algo order watches.
fn watched(algo: &AlgoRequest) -> &'static str {
    match algo.working_type {
        WorkingType::LastPrice => "last price",
        WorkingType::MarkPrice => "mark price",
    }
}

impl AuditTrail {
    /// Records why the account's position was liquidated in this command, and what that has cost. It prefers
    /// the order's own position; in a cross liquidation the equity is the same for all.
    pub(super) fn on_liquidation(&mut self, applied: &AppliedCommand<'_>) {
        let OrderRequest { account, instrument, .. } = self.request;
        let own = (instrument, self.contract.map_or(PositionSide::Both, |it| it.position_side));
        let all = applied.events.iter().filter_map(|event| match event {
            Event::LiquidationBegan(it) if it.account == account => Some(it),
            _ => None,
        });
        let rank = |it: &&LiquidationBegan| {
            ((it.instrument, it.position_side) != own, it.instrument != instrument)
        };
        let Some(it) = all.min_by_key(rank) else { return };
        let whose = match it.margin_type {
            MarginType::Cross => "all cross positions",
            MarginType::Isolated => "the isolated position",
        };
        let words = format!(
            "liquidation of {} {}: at mark price {} the equity {} of {whose} was below the maintenance \
             margin {}; bankruptcy price {}",
            position_words(it.quantity),
            applied.facts.symbol(it.instrument),
            short(it.mark),
            short(it.equity),
            short(it.maintenance_margin),
            short(it.price)
        );
        let details = [
            ("symbol", json!(applied.facts.symbol(it.instrument))),
            ("marginType", json!(it.margin_type.as_str())),
            ("position", text(it.quantity)),
            ("markPrice", text(it.mark)),
            ("equity", text(it.equity)),
            ("maintenanceMargin", text(it.maintenance_margin)),
            ("bankruptcyPrice", text(it.price)),
        ];
        self.add_step(applied.at, "liquidation", words, details);
    }

    /// Records the payments to and from the insurance account that follow a liquidation order.
    pub(super) fn on_insurance(&mut self, applied: &AppliedCommand<'_>) {
        let Some(terms) = self.contract.filter(|it| it.source == OrderSource::Liquidation) else {
            return;
        };
        let own = (self.request.account, self.request.instrument, terms.position_side);
        for event in applied.events {
            if let Event::PositionChanged(it) = event
                && it.cause == PositionCause::Insurance
                && (it.account, it.instrument, it.position_side) == own
            {
                let words = match it.payment.0 < 0 {
                    true => format!("liquidation fee {}", short(-it.payment)),
                    false => format!("the insurance account covers {}", short(it.payment)),
                };
                self.add_step(applied.at, "insurance", words, [("payment", text(it.payment))]);
            }
        }
    }

    pub(super) fn on_cut(&mut self, it: &ReduceOnlyCut, applied: &AppliedCommand<'_>) {
        let why = match (it.position.is_zero(), it.ahead.is_zero()) {
            (true, _) => "there is no position to reduce".to_owned(),
            (_, true) => format!("the position is only {}", short(it.position)),
            _ => format!(
                "the position is {}, and the account's orders ahead of it cover {}",
                short(it.position),
                short(it.ahead)
            ),
        };
        let (before, now) = (short(it.quantity_before), short(it.quantity));
        let words = format!("reduce-only: its open quantity is cut from {before} to {now}: {why}");
        let details = [
            ("quantityBefore", text(it.quantity_before)),
            ("quantity", text(it.quantity)),
            ("position", text(it.position)),
            ("ahead", text(it.ahead)),
        ];
        self.add_step(applied.at, "cut", words, details);
    }

    /// Applies the events of one command to the trail of an algo order.
    pub(super) fn observe_algo(&mut self, algo: AlgoAccepted, applied: &AppliedCommand<'_>) {
        let AlgoAccepted { algo: id, request } = algo;
        let watches_mark = request.working_type == WorkingType::MarkPrice;
        let mut has_begun = self.entry.at.sequence != applied.at.sequence;
        for event in applied.events {
            match event {
                Event::AlgoAccepted(it) if it.algo == id => {
                    has_begun = true;
                    let words = format!("accepted: it watches the {}", watched(&request));
                    self.add_step(applied.at, "accepted", words, []);
                }
                _ if !has_begun => {}
                Event::AlgoChanged(it) if it.algo == id => {
                    self.on_algo_change(it, &request, applied)
                }
                Event::ContractPricesSet(it) if watches_mark => self.watch(it.instrument, it.mark),
                Event::Trade(it) if !watches_mark => self.watch(it.instrument, it.price),
                Event::SourceTraded(it) if !watches_mark => {
                    it.each().for_each(|(_, trade)| self.watch(it.instrument, trade.price));
                }
                _ => {}
            }
        }
    }

    fn watch(&mut self, instrument: InstrumentId, price: Price) {
        if instrument == self.request.instrument && self.phase == OrderPhase::Algo(AlgoStatus::New)
        {
            self.traded.observe(price, Quantity::ZERO, Price::ZERO, self.request.side);
        }
    }

    fn on_algo_change(
        &mut self,
        it: &AlgoChanged,
        algo: &AlgoRequest,
        applied: &AppliedCommand<'_>,
    ) {
        if it.status == AlgoStatus::Expired {
            self.on_liquidation(applied);
        }
        let words = match it.status {
            AlgoStatus::New => return,
            AlgoStatus::Triggered => format!("triggered: it places order #{}", it.order),
            AlgoStatus::Finished => format!("finished: its order #{} is no longer open", it.order),
            AlgoStatus::Rejected => {
                format!("triggered, but its order is rejected: {}", it.reason.text())
            }
            AlgoStatus::Canceled | AlgoStatus::Expired => {
                let reason = self.algo_close_reason(it.status, algo, applied);
                self.expiry_cause = reason.map(|reason| reason.text().to_owned());
                let status = it.status.as_str().to_ascii_lowercase();
                reason.map_or(status.clone(), |reason| format!("{status}: {}", reason.text()))
            }
        };
        self.phase = OrderPhase::Algo(it.status);
        self.rejection = (it.status == AlgoStatus::Rejected).then_some(it.reason);
        let details = [
            ("status", json!(it.status.as_str())),
            ("order", json!(it.order.0)),
            ("reason", json!(self.rejection.map(RejectReason::as_str))),
        ];
        self.add_step(applied.at, "algo", words, details);
    }

    /// An algo order's event has no reason, so it is known only where the command tells it.
    fn algo_close_reason(
        &self,
        status: AlgoStatus,
        algo: &AlgoRequest,
        applied: &AppliedCommand<'_>,
    ) -> Option<CloseReason> {
        let changes_position = |event: &Event| matches!(event, Event::PositionChanged(change) if change.account == algo.account);
        if status == AlgoStatus::Canceled {
            Some(CloseReason::Requested)
        } else if self.steps.last().is_some_and(|step| step.what == "liquidation") {
            Some(CloseReason::Liquidation)
        } else if algo.closes_position && applied.events.iter().any(changes_position) {
            Some(CloseReason::ReduceOnly)
        } else if matches!(applied.command, Command::MassCancel(_) | Command::SetKillSwitch(_)) {
            Some(CloseReason::Exchange)
        } else {
            None
        }
    }

    /// Why an algo order has placed no order; `None` if it has.
    pub(super) fn why_not_triggered(&self, status: AlgoStatus) -> Option<String> {
        let algo = self.algo.as_ref().map(|it| &it.request)?;
        if let Some(reason) = self.rejection {
            return Some(format!("a check failed when it was triggered: {}", reason.text()));
        }
        if matches!(status, AlgoStatus::Triggered | AlgoStatus::Finished) {
            return None;
        }
        let (price, trigger) = (watched(algo), short(algo.trigger_price));
        let awaited = match (algo.callback_rate, algo.trigger_price.is_zero()) {
            (0, _) if algo.kind.waits_for_rise(algo.side) => format!("rise to {trigger}"),
            (0, _) => format!("fall to {trigger}"),
            (rate, true) => format!("turn by {rate} basis points"),
            (rate, false) => format!("reach {trigger} and then turn by {rate} basis points"),
        };
        let (lowest, highest) = (short(self.traded.lowest), short(self.traded.highest));
        let has_reached = if algo.kind.waits_for_rise(algo.side) {
            self.traded.highest >= algo.trigger_price
        } else {
            self.traded.lowest <= algo.trigger_price
        };
        let has_reached = has_reached && self.traded.trades > 0 && algo.callback_rate == 0;
        Some(match self.traded.trades {
            _ if has_reached && !self.is_open() => format!("the {price} reached {trigger}"),
            _ if has_reached => format!(
                "the {price} reached {trigger}, but an algo order runs only in continuous trading, and only if its \
                 price protection allows it"
            ),
            0 => format!("the {price} did not {awaited}: there was no new one while it was open"),
            _ => {
                format!("the {price} did not {awaited}: its new values were {lowest} to {highest}")
            }
        })
    }
}
