//! Queries under an injected `lag` fault, which read from a copy of the views that is behind.

use std::time::Duration;

use gateway_core::error::ApiError;
use gateway_core::state::GatewayCore;
use gateway_core::state::stale::StaleViews;
use protocol::Stamp;

use super::endpoint::{Call, Handler};
use super::history_query::HistoryResponse;

/// Responds from the copy with this id. Returns `None` if the response does not come from the views alone.
#[cold]
pub(super) fn respond(
    core: &mut GatewayCore,
    copy: u64,
    handler: Handler,
    call: &Call<'_>,
) -> Option<Result<String, ApiError>> {
    read(core, copy, call.now, |core| match handler {
        Handler::Query(query) => Some(query(core, call)),
        Handler::History(query) => match query(core, call) {
            Ok(HistoryResponse::Complete(body)) => Some(Ok(body)),
            Ok(HistoryResponse::Older(_)) => None,
            Err(error) => Some(Err(error)),
        },
        Handler::Rows(query) => query(core, call)
            .map(|mut rows| rows.write(&core.views.market, Duration::MAX))
            .transpose(),
        Handler::Blocking(_)
        | Handler::Snapshot(_)
        | Handler::Command(_)
        | Handler::Actions(_)
        | Handler::Keyed(_) => None,
    })?
}

/// Calls `query` while the views are those of the copy with this id. Returns `None` if there are no copies.
#[cold]
pub(super) fn read<T>(
    core: &mut GatewayCore,
    copy: u64,
    now: Stamp,
    query: impl FnOnce(&GatewayCore) -> T,
) -> Option<T> {
    core.catch_up().ok()?;
    let stale = core.apis.find_mut::<StaleViews>()?;
    stale.advance(now);
    stale.swap(copy, &mut core.views);
    let result = query(core);
    core.apis.get_mut::<StaleViews>().swap(copy, &mut core.views);
    Some(result)
}
