//! Orders for a day, until a date and for an auction, and the details of orders. (§40, §42)

use super::*;
use protocol::TimeInForce::*;

impl Model {
    pub(super) fn check_time_in_force(&self, order: &Order) -> CheckResult {
        let OrderRequest { instrument, side, kind, time_in_force, quantity_unit, .. } =
            order.request;
        if let Some(details) = order.details {
            let buys_short = side == Side::Buy && details.short_sale != ShortSale::None;
            if buys_short || details.expire_date > 0 && time_in_force != Gtd {
                return Err(RejectReason::UnsupportedCombination);
            }
        }
        let is_listed = match time_in_force {
            Gtc | Ioc | Fok => return Ok(()),
            Day => true,
            Gtd => kind != OrderKind::Market,
            AtOpening | AtClose => {
                [OrderKind::Limit, OrderKind::Market].contains(&kind)
                    && quantity_unit == QuantityUnit::Base
                    && order.terms == OrderTerms::NONE
            }
        };
        let day = self.instrument(instrument).day.ok_or(RejectReason::NoTradingDays)?;
        if !is_listed || order.list != OrderListId::NONE {
            return Err(RejectReason::UnsupportedCombination);
        }
        if order.expire_date().is_some_and(|date| date < day.date) {
            return Err(RejectReason::InvalidExpireDate);
        }
        Ok(())
    }

    pub(super) fn check_status_of_day(&self, order: &Order, day: TradingDay) -> CheckResult {
        let OrderRequest { instrument, kind, time_in_force, quantity_unit, .. } = order.request;
        let status = self.instrument(instrument).definition.status;
        let suits_auction = match kind {
            _ if order.terms.peg != PegPrice::None || order.list != OrderListId::NONE => false,
            OrderKind::Limit => ![Ioc, Fok].contains(&time_in_force),
            OrderKind::Market => {
                quantity_unit == QuantityUnit::Base && ![Ioc, Fok].contains(&time_in_force)
            }
            _ => kind.is_contingent(),
        };
        Err(match time_in_force {
            _ if status != InstrumentStatus::Trading && !status.is_auction() => {
                RejectReason::MarketClosed
            }
            _ if status.is_auction() && !suits_auction => RejectReason::NotInAuction,
            AtOpening if status != InstrumentStatus::OpeningAuction => {
                RejectReason::NoOpeningAuction
            }
            AtClose if !day.is_in_final_auction && day.final_auction.0 <= self.now => {
                RejectReason::NoClosingAuction
            }
            _ => return Ok(()),
        })
    }

    pub(super) fn awaiting_close(&self, id: InstrumentId) -> Vec<OrderId> {
        let waiting =
            self.on_instrument(id).filter(|order| order.location == OrderLocation::AwaitingClose);
        waiting.map(|order| order.id).collect()
    }

    pub(super) fn join_final_auction(&mut self, instrument: InstrumentId) {
        let status = self.instrument(instrument).definition.status;
        if status != InstrumentStatus::ClosingAuction || !self.day(instrument).is_in_final_auction {
            return;
        }
        for order in self.awaiting_close(instrument) {
            let OrderRequest { account, kind, .. } = self.order(order).request;
            let execution = self.next_execution(instrument);
            self.emit(OrderTriggered { order, account, instrument, execution });
            if kind == OrderKind::Market {
                self.order_mut(order).location = OrderLocation::Collected;
            } else {
                self.rest(order);
            }
        }
    }

    pub(super) fn expire_where(
        &mut self,
        id: InstrumentId,
        reason_of: impl Fn(&Order) -> Option<CloseReason>,
    ) {
        for order in Vec::from_iter(self.on_instrument(id).map(|order| order.id)) {
            if let Some(reason) = self.orders.get(&order).and_then(&reason_of) {
                self.expire(order, OrderStatus::Expired, reason);
            }
        }
    }
}

impl Order {
    pub(super) fn expire_date(&self) -> Option<u32> {
        let date = self.details.map_or(0, |details| details.expire_date);
        (self.request.time_in_force == Gtd).then_some(date)
    }

    pub(super) fn reason_of_expiry(&self) -> Option<CloseReason> {
        match self.request.time_in_force {
            Day => Some(CloseReason::EndOfDay),
            Gtd => Some(CloseReason::GoodTillDate),
            AtOpening | AtClose => Some(CloseReason::EndOfAuction),
            Gtc | Ioc | Fok => None,
        }
    }
}
