//! The response with an account's open orders, of which there may be hundreds of thousands.

use accounts::{Activity, Order};
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::lists::{List, write_in_slices};
use protocol::{AccountId, InstrumentId, OrderId};

use crate::endpoint::Call;
use crate::history_query::HistoryResponse;

/// Lists the open orders on these instruments as they are now, however long that takes.
pub fn response(
    views: &Views,
    call: &Call<'_>,
    account: AccountId,
    instruments: Vec<InstrumentId>,
    write: fn(&mut Json, &Views, &Order),
) -> HistoryResponse {
    let unit = call.unit;
    let length = activities(views, account, &instruments).map(Activity::open_count).sum();
    // Freezing the table of all accounts' orders would cost more than a short list does.
    if length <= call.shared.options.sizes().short_list_max {
        let ids = ids(views, account, &instruments);
        let orders = ids.into_iter().filter_map(|id| views.accounts.any_order(id));
        let text = Json::objects(unit, orders, |json, order| write(json, views, order));
        return HistoryResponse::Complete(text);
    }
    let copy = move |views: &Views| {
        let orders = views.accounts.frozen_orders();
        let ids = ids(views, account, &instruments);
        let json = Json::resume("[".to_owned(), unit);
        write_in_slices(json, ids, "]".to_owned(), move |json, views, id| {
            write(json, views, orders.get(id).expect("an open order is never evicted"));
        })
    };
    HistoryResponse::List(List { length, copy: Box::new(copy) })
}

fn activities<'a>(
    views: &'a Views,
    account: AccountId,
    instruments: &'a [InstrumentId],
) -> impl Iterator<Item = &'a Activity> {
    let account = views.accounts.account(account);
    instruments.iter().filter_map(move |instrument| account?.on(*instrument))
}

/// Ascending.
fn ids(views: &Views, account: AccountId, instruments: &[InstrumentId]) -> Vec<OrderId> {
    let mut ids = Vec::from_iter(activities(views, account, instruments).flat_map(Activity::open));
    ids.sort_unstable();
    ids
}
