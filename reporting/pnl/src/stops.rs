//! Follows when an account has had stop orders.

use std::collections::{BTreeMap, BTreeSet};

use protocol::futures::AlgoStatus;
use protocol::{AccountId, Event, InstrumentId, Stamp};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StopId {
    Order(u64),
    Algo(u64),
}

/// For each symbol: the stops that wait for their trigger, and when the last one has stopped waiting.
#[derive(Debug, Clone, Default)]
pub(crate) struct StopOrders(BTreeMap<InstrumentId, (BTreeSet<StopId>, Stamp)>);

impl StopOrders {
    pub(crate) fn apply(&mut self, event: &Event, account: AccountId, time: Stamp) {
        let (order, request) = match event {
            Event::OrderAccepted(it) => (it.order, &it.request),
            Event::OrderAcceptedWithTerms(it) => (it.order, &it.request),
            Event::AlgoAccepted(it) if it.request.account == account => {
                return self.add(it.request.instrument, StopId::Algo(it.algo.0));
            }
            Event::AlgoChanged(it) if it.status != AlgoStatus::New => {
                return self.remove(it.instrument, StopId::Algo(it.algo.0), time);
            }
            Event::OrderTriggered(it) => {
                return self.remove(it.instrument, StopId::Order(it.order.0), time);
            }
            Event::OrderClosed(it) => {
                return self.remove(it.instrument, StopId::Order(it.order.0), time);
            }
            _ => return,
        };
        if request.account == account && request.kind.is_contingent() {
            self.add(request.instrument, StopId::Order(order.0));
        }
    }

    /// The last time at which a stop was open; 0 if there was none.
    pub(crate) fn last_open(&self, instrument: InstrumentId, now: Stamp) -> Stamp {
        self.0
            .get(&instrument)
            .map_or(Stamp(0), |(open, ended)| if open.is_empty() { *ended } else { now })
    }

    fn add(&mut self, instrument: InstrumentId, id: StopId) {
        self.0.entry(instrument).or_default().0.insert(id);
    }

    fn remove(&mut self, instrument: InstrumentId, id: StopId, time: Stamp) {
        if let Some((open, ended)) = self.0.get_mut(&instrument)
            && open.remove(&id)
        {
            *ended = time;
        }
    }
}
