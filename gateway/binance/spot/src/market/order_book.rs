//! `depth/orders`: a snapshot of the order-by-order book, from which the stream `<symbol>@orders` continues.
//! *Ours*. The book is copied on the view thread, and sorted and encoded on another.

use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::orders::DisplayedOrder;
use protocol::Side;

use super::read;
use binance_api::endpoint::{Blocking, Call};

pub(super) const WEIGHT: u32 = 50;

/// Returns a job that encodes the book as it is now.
///
/// Errors: the symbol is unknown, or its book is wrong.
pub(super) fn snapshot(views: &Views, call: &Call<'_>) -> Result<Blocking, ApiError> {
    let instrument = read::instrument(&views.market, call.params)?;
    let unreadable =
        || ApiError::new(-1008, "The order-by-order books could not be rebuilt: try again.");
    let book = views
        .order_books
        .as_ref()
        .ok_or_else(unreadable)?
        .book(instrument.id)
        .filter(|book| !book.is_wrong());
    let book = book.ok_or_else(|| {
        let text =
            "The order-by-order book of this symbol is unavailable because of a bug. Use depth.";
        ApiError::new(-1000, text).with_status(500)
    })?;
    let (copy, last_change, is_auction) = (book.copy(), book.last_change(), book.is_collecting());
    // A response that overruns the send queue would close the connection.
    let bytes_max =
        if call.is_socket { call.shared.options.outbox.bytes_max / 2 } else { usize::MAX };
    let unit = call.unit;
    Ok(Box::new(move || {
        let orders = copy.into_sorted();
        let body = Json::of(unit, |json| {
            json.number_field("lastUpdateId", last_change.0);
            json.flag_field("isAuction", is_auction);
            json.array_field("bids", |json| rows(json, &orders, Side::Buy));
            json.array_field("asks", |json| rows(json, &orders, Side::Sell));
        });
        let text = "This book is too large for a WebSocket message. Use GET /api/v3/depth/orders.";
        if body.len() > bytes_max { Err(ApiError::new(-1020, text)) } else { Ok(body) }
    }))
}

/// The orders of one side as `["price","quantity","id"]`.
fn rows(json: &mut Json, orders: &[DisplayedOrder], side: Side) {
    for order in orders.iter().filter(|order| order.side == side) {
        json.array(|json| {
            json.decimal(order.price);
            json.decimal(order.quantity);
            json.text(&order.id.to_string());
        });
    }
}
