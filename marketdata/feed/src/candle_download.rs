//! The order in which the candles of one market's symbols are requested. It does no I/O and reads no clock.

mod history;
mod series;
#[cfg(test)]
mod tests;

use marketdata::CandleState;
use protocol::{MILLISECOND_NS, Stamp};

use crate::candles::{Page, PageError, PageRequest};
use crate::venue::Venue;
use history::{CandleHistory, Demand, add_demand};
use series::Series;

/// Why a page is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Priority {
    /// A client waits for it.
    Awaited,
    /// Tickers and open candles need it.
    Recent,
    /// A client has asked for the same of another symbol. Most bots go through their symbols one by one.
    Expected,
    /// It joins the history to the mirrored trades.
    Refresh,
    Remaining,
}

const PRIORITIES: [Priority; 5] = [
    Priority::Awaited,
    Priority::Recent,
    Priority::Expected,
    Priority::Refresh,
    Priority::Remaining,
];

/// Symbols are named by their index.
#[derive(Debug)]
pub(crate) struct CandleDownload {
    histories: Vec<CandleHistory>,
    /// All that clients have waited for, of any symbol.
    expected: Demand,
}

impl CandleDownload {
    pub(crate) fn new(venue: &dyn Venue, symbols: &[String]) -> CandleDownload {
        let histories = symbols.iter().map(|symbol| CandleHistory::new(venue, symbol));
        CandleDownload { histories: histories.collect(), expected: Demand::new() }
    }

    /// Returns the most urgent request. It is returned again until [`CandleDownload::handle_sent`] is called.
    pub(crate) fn next_request(&self, now: Stamp) -> Option<PageRequest> {
        PRIORITIES.into_iter().find_map(|priority| {
            (0..self.histories.len()).find_map(|symbol| self.request(symbol, priority, now))
        })
    }

    fn request(&self, symbol: usize, priority: Priority, now: Stamp) -> Option<PageRequest> {
        let history = &self.histories[symbol];
        let is_due = |series: &&Series| series.may_request(now);
        let series = match priority {
            Priority::Awaited if history.demand.is_empty() => None,
            Priority::Awaited => {
                history.lacking_recent(now).chain(history.lacking(&history.demand)).find(is_due)
            }
            Priority::Recent => history.lacking_recent(now).find(is_due),
            Priority::Expected => history.lacking(&self.expected).find(is_due),
            Priority::Refresh => history.outdated(now).find(is_due),
            Priority::Remaining => history.incomplete().find(is_due),
        }?;
        // Pages overlap by one candle, so none is lost whether or not the venue includes `endTime`.
        let end = series.oldest().filter(|_| priority != Priority::Refresh);
        let end_time = end.map(|end| format!("&endTime={}", end.0 / MILLISECOND_NS));
        Some(PageRequest {
            symbol,
            interval: series.interval,
            url: format!("{}{}", series.request.url, end_time.unwrap_or_default()),
            weight: series.request.weight,
            is_older: end.is_some(),
            is_awaited: priority == Priority::Awaited,
            time: now,
        })
    }

    pub(crate) fn handle_sent(&mut self, request: &PageRequest) {
        self.histories[request.symbol].handle_sent(request.interval);
    }

    /// Returns a warning.
    pub(crate) fn handle_response(
        &mut self,
        request: &PageRequest,
        response: Result<Page, PageError>,
        now: Stamp,
    ) -> Option<String> {
        self.histories[request.symbol].handle_response(request, response, now)
    }

    /// Reads what the symbol's clients wait for. Returns its state if the views need a new one.
    pub(crate) fn poll_state(
        &mut self,
        symbol: usize,
        is_following: bool,
        now: Stamp,
    ) -> Option<CandleState> {
        let history = &mut self.histories[symbol];
        history.poll(is_following, now);
        for (interval, from) in &history.demand {
            add_demand(&mut self.expected, *interval, *from);
        }
        history.poll_state(now)
    }

    pub(crate) fn is_complete(&self, symbol: usize) -> bool {
        self.histories[symbol].is_complete()
    }
}
