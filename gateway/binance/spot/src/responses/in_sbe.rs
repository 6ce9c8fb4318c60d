//! The successful responses to order requests, written directly in SBE. They have the values of those in JSON.

use accounts::{Order, OrderList};
use protocol::Event;
use protocol::event::OrderClosed;
use sbe::template::spot;
use sbe::{SchemaId, Writer};

use super::ResponseBuilder;
use crate::executions::ResponseKind;
use crate::expect::Expect;
use crate::ids::cancel_id;
use crate::sbe_orders::{self as orders, Canceled, Placed};

/// Buffer capacity for the result of one order.
const ORDER_BYTES: usize = 320;
/// The code of `cancelResult` and `newOrderResult`.
const SUCCESS: u8 = 0;

/// Returns the result of a request that placed, canceled or amended orders. Returns `None` for any other request,
/// and if a part of it was rejected.
pub(crate) fn sbe_result(from: &ResponseBuilder<'_>, expect: &Expect) -> Option<Vec<u8>> {
    if from.events.iter().any(|it| matches!(it, Event::CommandRefused(_))) {
        return None;
    }
    let mut bytes = Vec::with_capacity(ORDER_BYTES);
    let writer = &mut Writer(&mut bytes);
    let new_order = || from.accounts.order(from.accepted().next()?);
    match *expect {
        Expect::Place { response, .. } => from.write_placed(writer, new_order()?, response),
        Expect::PlaceList { response, .. } => {
            let list = from.accepted_list()?;
            let placed = from.accepted().filter_map(|id| from.accounts.order(id));
            let placed: Vec<_> = placed.map(|order| from.with_matches(order, response)).collect();
            orders::placed_list(
                writer,
                (from.inline_symbol(list.instrument), list),
                &placed,
                response,
            );
        }
        Expect::Cancel => from.write_canceled(writer, from.cancels().next()?),
        Expect::CancelAll => {
            let cancels: Vec<_> = from.cancels().collect();
            writer.header(SchemaId::SPOT, spot::CANCEL_OPEN_ORDERS, 0).group32(0, cancels.len());
            for cancel in cancels {
                writer.message16(|writer| from.write_canceled(writer, cancel));
            }
        }
        Expect::CancelReplace { response, .. } => {
            let (cancel, order) = (from.cancels().next()?, new_order()?);
            writer.header(SchemaId::SPOT, spot::CANCEL_REPLACE, 2).u8(SUCCESS).u8(SUCCESS);
            writer.message16(|writer| from.write_canceled(writer, cancel));
            writer.message32(|writer| from.write_placed(writer, order, response));
        }
        Expect::Amend => {
            let (event, order) = from.amendment()?;
            let list = from.accounts.list_of(order);
            orders::amended(writer, (from.inline_symbol(order.instrument), list), order, event);
        }
        Expect::Test { .. } | Expect::CancelInstead { .. } | Expect::BnbBurn { .. } => return None,
    }
    Some(bytes)
}

impl ResponseBuilder<'_> {
    fn with_matches<'a>(&'a self, order: &'a Order, response: ResponseKind) -> Placed<'a> {
        let prevented = self.prevented_matches(order.id).filter(|_| response == ResponseKind::Full);
        Placed { order, fills: self.shown_fills(order, response), prevented: prevented.collect() }
    }

    fn write_placed(&self, writer: &mut Writer<'_>, order: &Order, response: ResponseKind) {
        let placed = self.with_matches(order, response);
        orders::placed(writer, self.inline_symbol(order.instrument), &placed, response);
    }

    fn write_canceled(
        &self,
        writer: &mut Writer<'_>,
        (closed, order, list): (&OrderClosed, &Order, Option<&OrderList>),
    ) {
        let symbol = self.inline_symbol(order.instrument);
        let Some(list) = list else {
            return orders::canceled(writer, symbol, &(order, cancel_id(closed, self.sequence)));
        };
        let with_id = |(closed, order)| (order, cancel_id(closed, self.sequence));
        let canceled: Vec<Canceled<'_>> = self.closed_of(list).into_iter().map(with_id).collect();
        orders::canceled_list(writer, (symbol, list), &canceled);
    }
}
