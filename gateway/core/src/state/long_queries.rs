//! The limits on long queries. A few run at a time, and the others wait without holding any data.
//!
//! A query first gets the one permit of its group, and then one of the few of its kind. Both are given out in the
//! order of arrival. So the queries of a group finish one after another, and the groups alternate.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use marketdata::Interval;
use methods::Method;
use parking_lot::Mutex;
use protocol::AccountId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::error::ApiError;

/// The most queries that have no response yet, short ones included. Further ones get -1008.
const UNFINISHED_MAX: usize = 65_536;
/// The same for the long queries of one group.
const GROUP_QUERIES_MAX: usize = 10_000;

/// What makes a query long. Each kind has its own permits, so that a list never waits for slower work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LongWork {
    List,
    /// Generated prices, for candles or tickers.
    Generation,
    Database,
}

/// Who has sent a query, as far as that is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Requester {
    Account(AccountId),
    Address(IpAddr),
}

/// The queries that run one after another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueryGroup {
    Admin,
    /// Programs may share an address or an account, so another kind of request counts as another client's.
    Client {
        requester: Requester,
        is_socket: bool,
        method: Method,
        interval: Option<Interval>,
        /// The logarithm of its `limit`, so that a small query does not wait for all larger ones.
        limit_bits: Option<u32>,
    },
}

/// Lets a long query run, until it is dropped.
#[derive(Debug)]
pub struct QueryPermit {
    _of_kind: OwnedSemaphorePermit,
    _of_group: OwnedSemaphorePermit,
}

/// Counts as an unfinished query until it is dropped.
#[derive(Debug)]
pub struct UnfinishedQuery {
    _counted: Arc<()>,
}

#[derive(Debug)]
pub struct LongQueries {
    /// By [`LongWork`].
    kinds: [Arc<Semaphore>; 3],
    /// Each query that runs or waits has a reference to its group's semaphore for its kind of work.
    groups: Mutex<Vec<(QueryGroup, LongWork, Arc<Semaphore>)>>,
    unfinished: Arc<()>,
    is_timed_out: AtomicBool,
}

impl LongQueries {
    /// So many queries of each kind run at a time.
    pub fn new(running_max: usize) -> LongQueries {
        LongQueries {
            kinds: std::array::from_fn(|_| Arc::new(Semaphore::new(running_max))),
            groups: Mutex::default(),
            unfinished: Arc::default(),
            is_timed_out: AtomicBool::new(false),
        }
    }

    /// Counts a new query, which may turn out to be long.
    pub fn begin(&self) -> Result<UnfinishedQuery, ApiError> {
        if self.unfinished_count() >= UNFINISHED_MAX {
            return Err(ApiError::busy());
        }
        Ok(UnfinishedQuery { _counted: Arc::clone(&self.unfinished) })
    }

    pub fn unfinished_count(&self) -> usize {
        Arc::strong_count(&self.unfinished) - 1
    }

    /// Returns a permit if one is free, and no other query waits for it.
    pub fn try_permit(&self, group: QueryGroup, work: LongWork) -> Option<QueryPermit> {
        let of_group = self.semaphore_of(group, work).try_acquire_owned().ok()?;
        let of_kind = Arc::clone(&self.kinds[work as usize]).try_acquire_owned().ok()?;
        Some(QueryPermit { _of_kind: of_kind, _of_group: of_group })
    }

    /// Waits for a permit. Fails if too many queries of the group wait.
    pub async fn permit(&self, group: QueryGroup, work: LongWork) -> Result<QueryPermit, ApiError> {
        let of_group = self.semaphore_of(group, work);
        if Arc::strong_count(&of_group) > GROUP_QUERIES_MAX + 1 {
            return Err(ApiError::busy());
        }
        let of_group = of_group.acquire_owned().await.map_err(|_| ApiError::busy())?;
        let of_kind = Arc::clone(&self.kinds[work as usize]);
        let of_kind = of_kind.acquire_owned().await.map_err(|_| ApiError::busy())?;
        Ok(QueryPermit { _of_kind: of_kind, _of_group: of_group })
    }

    fn semaphore_of(&self, group: QueryGroup, work: LongWork) -> Arc<Semaphore> {
        let mut groups = self.groups.lock();
        groups.retain(|(.., semaphore)| Arc::strong_count(semaphore) > 1);
        let known = groups.iter().find(|(known, kind, _)| *known == group && *kind == work);
        if let Some((.., semaphore)) = known {
            return Arc::clone(semaphore);
        }
        let semaphore = Arc::new(Semaphore::new(1));
        groups.push((group, work, Arc::clone(&semaphore)));
        semaphore
    }

    /// Makes all queries end with a timeout at their next step, because a stop waits no longer.
    pub fn time_out(&self) {
        self.is_timed_out.store(true, Ordering::Relaxed);
    }

    pub fn is_timed_out(&self) -> bool {
        self.is_timed_out.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(account: u32) -> QueryGroup {
        let requester = Requester::Account(AccountId(account));
        QueryGroup::Client {
            requester,
            is_socket: false,
            method: Method::Klines,
            interval: None,
            limit_bits: None,
        }
    }

    #[tokio::test]
    async fn a_groups_queries_run_in_their_order_and_the_groups_alternate() {
        let queries = LongQueries::new(1);
        let finished = Mutex::new(Vec::new());
        let run = async |account, number| {
            let _permit = queries.permit(group(account), LongWork::Generation).await.unwrap();
            tokio::task::yield_now().await;
            finished.lock().push((account, number));
        };
        let arrivals = [(1, 1), (1, 2), (1, 3), (1, 4), (2, 1), (2, 2), (3, 1)];
        futures_util::future::join_all(arrivals.map(|(account, number)| run(account, number)))
            .await;
        assert_eq!(*finished.lock(), [(1, 1), (2, 1), (3, 1), (1, 2), (2, 2), (1, 3), (1, 4)]);
    }

    #[test]
    fn a_list_does_not_wait_for_candles() {
        let queries = LongQueries::new(2);
        let running =
            [1, 2].map(|account| queries.try_permit(group(account), LongWork::Generation));
        assert!(running.iter().all(Option::is_some));
        assert!(queries.try_permit(group(3), LongWork::Generation).is_none());
        assert!(queries.try_permit(group(3), LongWork::List).is_some());
        assert!(queries.try_permit(group(1), LongWork::List).is_some());
        drop(running);
        assert!(queries.try_permit(group(1), LongWork::Generation).is_some());
    }
}
