//! The response with an account's open orders, of which there may be hundreds of thousands.

use std::time::Instant;

use accounts::Order;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::Views;
use protocol::OrderId;

use crate::history_query::HistoryResponse;

/// So many take about a millisecond. For more, it pays to freeze the table of orders.
const AT_ONCE_MAX: usize = 1_000;

/// Lists these orders as they are now, however long that takes.
pub fn response(
    views: &Views,
    unit: TimeUnit,
    ids: Vec<OrderId>,
    write: fn(&mut Json, &Views, &Order),
) -> HistoryResponse {
    if ids.len() <= AT_ONCE_MAX {
        let orders = ids.into_iter().filter_map(|id| views.accounts.any_order(id));
        let text = Json::objects(unit, orders, |json, order| write(json, views, order));
        return HistoryResponse::Complete(text);
    }
    let orders = views.accounts.frozen_orders();
    let all = ids.len();
    let mut rest = ids.into_iter();
    let mut json = Json::resume("[".to_owned(), unit);
    HistoryResponse::Sliced(Box::new(move |views, time_slice| {
        let began = Instant::now();
        while let Some(id) = rest.next() {
            if let Some(order) = orders.get(id) {
                json.object(|json| write(json, views, order));
            }
            if began.elapsed() >= time_slice {
                // Reserve the estimated size, because a long text would be copied each time it grew.
                json.reserve(json.length() / (all - rest.len()) * rest.len() * 9 / 8);
                return None;
            }
        }
        Some(std::mem::take(&mut json).close("]"))
    }))
}
