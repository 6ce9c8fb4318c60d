//! Queries that reach further back than the views. The rows from the views are passed to a thread that may
//! block, which reads the older rows and puts them in front. It reads none that are newer than the evicted ones,
//! because the database may be ahead of the query's moment.

use std::collections::BTreeMap;

use accounts::Page;
use gateway_core::error::ApiError;
use gateway_core::state::link::HistoryPoint;
use gateway_core::state::lists::{List, Sliced};
use gateway_core::state::{HistoryStore, Views};
use protocol::Stamp;

/// Binance's code for a lookup interval that is too long. It has none for rows that are too old.
pub const CODE_TOO_OLD: i32 = -1127;

/// What a handler has made of a query.
pub enum HistoryResponse {
    /// The views have the full result.
    Complete(String),
    /// The result has many items.
    List(List),
    /// The result has candles, which take long if they are generated.
    Candles(Sliced),
    /// The result needs older rows.
    Older(Older),
    /// The result needs candles that a mirror is still downloading.
    AwaitsCandles,
    /// The result takes long to build.
    Blocking(Blocking),
}

/// A job that builds a response on a thread that may block.
pub type Blocking = Box<dyn FnOnce() -> Result<String, ApiError> + Send>;

/// Builds the response from the history store and the rows that it has captured from the views.
pub type Older = Box<dyn FnOnce(&mut dyn HistoryStore) -> Result<String, ApiError> + Send>;

/// Returns the point in the log that covers everything up to `stamp`, or everything so far.
pub fn point_after(views: &Views, stamp: Stamp) -> HistoryPoint {
    HistoryPoint { before: Stamp(stamp.0.saturating_add(1)), sequence: views.last_history_command }
}

/// The error for a range that reaches evicted rows. A shorter list would look complete.
pub fn range_too_old(rows: &str) -> ApiError {
    let text = format!("Some {rows} in this range may no longer be kept. Ask for a later range.");
    ApiError::new(CODE_TOO_OLD, text)
}

/// Merges rows from the history store and from the views into one page. If both have a row, the views win.
pub fn merge<T, K: Ord>(page: &Page, older: Vec<T>, kept: Vec<T>, key: impl Fn(&T) -> K) -> Vec<T> {
    let rows = older.into_iter().chain(kept).map(|row| (key(&row), row));
    let rows: BTreeMap<K, T> = rows.collect();
    page.cut(rows.into_values())
}
