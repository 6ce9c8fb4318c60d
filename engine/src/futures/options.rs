//! The options of orders and algo orders: prices from the book, and expiry times (docs/internals/rules-futures.md §31).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use alloc::vec::Vec;
use protocol::command::OrderRequest;
use protocol::futures::*;
use protocol::*;

impl Engine {
    /// Gives a limit order without a price that of a level of the book.
    pub(super) fn with_matched_price(
        &self,
        request: &OrderRequest,
        price_match: PriceMatch,
    ) -> Result<OrderRequest, RejectReason> {
        let is_wanted = request.price.is_zero() && request.kind.is_limit();
        let Some((side, better)) = price_match.level(request.side).filter(|_| is_wanted) else {
            return Ok(*request);
        };
        self.check_contract(request.instrument)?;
        let level =
            self.order_book(request.instrument).and_then(|it| it.public_levels(side).nth(better));
        Ok(OrderRequest { price: level.ok_or(RejectReason::NoMatchingLevel)?.price, ..*request })
    }

    /// Stores and emits the options, if they change.
    pub(super) fn set_options(&mut self, set: ContractOptionsSet, out: &mut EventBuffer) {
        if set.options != self.futures.options_of(set.order, set.algo) {
            self.futures.store_options(set);
            out.emit(set);
        }
    }

    pub(super) fn expire_dated_orders(&mut self, out: &mut EventBuffer) {
        while let Some(&due @ (until_s, order, algo)) = self.futures.expiries.first()
            && until_s <= self.now.0 / SECOND_NS
        {
            match self.orders.find(order) {
                Some(index) => self.expire(index, CloseReason::GoodTillDate, out),
                None => self.close_algos(Vec::from([algo]), AlgoStatus::Expired, out),
            }
            assert!(!self.futures.expiries.contains(&due), "{due:?} is still open");
        }
    }
}
