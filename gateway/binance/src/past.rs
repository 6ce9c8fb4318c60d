//! Answers that reach further back than the views: what is kept is taken along to a thread that may wait,
//! and older rows are put before it there.

use std::collections::BTreeMap;

use gateway_core::desk::limits::Used;
use gateway_core::desk::link::{Moment, Page};
use gateway_core::desk::{Desk, Past};
use gateway_core::error::ApiError;
use protocol::Stamp;

use super::reply::{Answer, Reply};

/// What a question about history comes to.
pub enum Told {
    /// The views have all of it.
    Whole(String),
    /// Older rows belong to it.
    Older(Older),
}

/// Makes the answer of the past and of what it has taken along.
pub type Older = Box<dyn FnOnce(&mut dyn Past) -> Result<String, ApiError> + Send>;

/// Answers now or later, by the reply.
pub(super) fn answer(desk: &Desk, told: Result<Told, ApiError>, reply: Reply, used: Used) {
    let older = match told {
        Ok(Told::Older(older)) => older,
        Ok(Told::Whole(text)) => return reply.send(Answer { result: Ok(text), used }),
        Err(error) => return reply.send(Answer { result: Err(error), used }),
    };
    let Some(link) = &desk.past else {
        return reply.send(Answer { result: Err(ApiError::busy()), used });
    };
    link.read(Box::new(move |past| {
        let result = past.map_err(ApiError::from).and_then(older);
        reply.send(Answer { result, used });
    }));
}

/// Everything up to `stamp`, or all there is.
pub(super) fn moment(desk: &Desk, stamp: Stamp) -> Moment {
    Moment { before: Stamp(stamp.0.saturating_add(1)), sequence: desk.views.made_history }
}

/// At most `limit` items in their order: the first ones or the last ones.
pub(super) fn bounded<T>(items: impl Iterator<Item = T>, from_start: bool, limit: usize) -> Vec<T> {
    let mut items: Vec<T> = match from_start {
        true => items.take(limit).collect(),
        false => items.collect(),
    };
    let excess = items.len().saturating_sub(limit);
    items.drain(..excess);
    items
}

/// Rows of the past and of the views as one page. Of a row that both have, the views' counts.
pub(super) fn joined<T, K: Ord>(
    page: &Page,
    older: Vec<T>,
    kept: Vec<T>,
    key: impl Fn(&T) -> K,
) -> Vec<T> {
    let rows = older.into_iter().chain(kept).map(|row| (key(&row), row));
    let rows: BTreeMap<K, T> = rows.collect();
    bounded(rows.into_values(), page.is_from_start, page.limit)
}
