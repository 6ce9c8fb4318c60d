//! Order lists in Binance's JSON (rest-api.md "Order lists", user-data-stream.md `listStatus`).

use gateway_core::json::Json;
use protocol::{OrderListKind, Stamp};

use accounts::OrderList;

/// The change of a list that is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListStatus {
    Started,
    /// One of its orders has a new client order id.
    Updated,
    Done,
}

impl ListStatus {
    /// `listStatusType` and `listOrderStatus`.
    const fn words(self) -> (&'static str, &'static str) {
        match self {
            ListStatus::Started => ("EXEC_STARTED", "EXECUTING"),
            ListStatus::Updated => ("UPDATED", "EXECUTING"),
            ListStatus::Done => ("ALL_DONE", "ALL_DONE"),
        }
    }

    const fn of(list: &OrderList) -> ListStatus {
        if list.is_done { ListStatus::Done } else { ListStatus::Started }
    }
}

/// Binance has two contingency types. Every list that begins with a working order is an OTO.
const fn contingency(kind: OrderListKind) -> &'static str {
    if kind.has_working_order() { "OTO" } else { "OCO" }
}

/// Writes a list as responses show it.
pub(crate) fn order_list(json: &mut Json, symbol: &str, list: &OrderList) {
    let (status_type, order_status) = ListStatus::of(list).words();
    json.number_field("orderListId", list.id.0);
    json.text_field("contingencyType", contingency(list.kind));
    json.text_field("listStatusType", status_type);
    json.text_field("listOrderStatus", order_status);
    json.text_field("listClientOrderId", list.client_order_id.as_str());
    json.time_field("transactionTime", list.updated);
    orders(json, symbol, list);
}

/// The list of an order that was amended.
pub(crate) fn amended_list(json: &mut Json, symbol: &str, list: &OrderList) {
    json.number_field("orderListId", list.id.0);
    json.text_field("contingencyType", contingency(list.kind));
    json.text_field("listOrderStatus", ListStatus::of(list).words().1);
    json.text_field("listClientOrderId", list.client_order_id.as_str());
    orders(json, symbol, list);
}

fn orders(json: &mut Json, symbol: &str, list: &OrderList) {
    json.text_field("symbol", symbol);
    json.objects_field("orders", list.legs(), |json, leg| {
        json.text_field("symbol", symbol);
        json.number_field("orderId", leg.order.0);
        json.text_field("clientOrderId", leg.client_order_id.as_str());
    });
}

/// `listStatus`.
pub(crate) fn list_status(
    json: &mut Json,
    symbol: &str,
    list: &OrderList,
    status: ListStatus,
    stamp: Stamp,
) {
    let (status_type, order_status) = status.words();
    json.text_field("e", "listStatus");
    json.time_field("E", stamp);
    json.text_field("s", symbol);
    json.number_field("g", list.id.0);
    json.text_field("c", contingency(list.kind));
    json.text_field("l", status_type);
    json.text_field("L", order_status);
    json.text_field("r", "NONE");
    json.text_field("C", list.client_order_id.as_str());
    json.time_field("T", stamp);
    json.objects_field("O", list.legs(), |json, leg| {
        json.text_field("s", symbol);
        json.number_field("i", leg.order.0);
        json.text_field("c", leg.client_order_id.as_str());
    });
}
