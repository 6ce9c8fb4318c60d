//! The check of a mirror. Each node follows the same generated venue, with a delay of its own. The log must have the
//! venue's trades at most once and in their order, and its books must never go back in time.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use anyhow::{Context, Result};
use cli_support::text::count;
use mock_venue::{Api, Book, Market, MockVenue, STEP_NS, ServerOptions};
use protocol::mirror::UpdateMirror;
use protocol::{Event, InstrumentId, Price, Quantity, Record, Side};
use sdk::Rest;

use crate::cluster::{InterruptCheck, wait_until};
use crate::cluster_client::ClusterClient;
use crate::options::MirrorFlags;
use crate::verdict::{Check, NO_COMPLETE_LOG, Verdict};

const VENUE: &str = "generated-a";
const SYMBOL: &str = "SOLUSDT";
/// Each node's feed is this much later than that of the node before it.
const DELAY_STEP: Duration = Duration::from_millis(150);
/// The time within which the mirror must trade again.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The best levels of each side by which a book is recognized.
const COMPARED_LEVELS: usize = 20;
/// No feed is later than this many steps.
const DELAY_STEPS_MAX: u64 = 20;

#[derive(Default)]
pub(super) struct MirrorCheck {
    /// One for each node; none if the check is left out.
    venues: Vec<MockVenue>,
    left_out: Option<&'static str>,
    first_step: u64,
    failures: Vec<String>,
}

fn current_step() -> u64 {
    platform::now_ns() / STEP_NS
}

impl MirrorCheck {
    pub(super) fn left_out(reason: &'static str) -> MirrorCheck {
        MirrorCheck { left_out: Some(reason), ..MirrorCheck::default() }
    }

    pub(super) fn start(own_nodes: u8) -> Result<MirrorCheck> {
        let options = |node: u8| ServerOptions {
            delay: DELAY_STEP * node.into(),
            has_candles: false,
            followed: None,
            steering: None,
        };
        let venues = (0..own_nodes).map(|node| MockVenue::start(options(node)));
        let venues = venues.collect::<Result<_, _>>().context("cannot start a mock venue")?;
        let first_step = current_step() - DELAY_STEPS_MAX;
        Ok(MirrorCheck { venues, first_step, ..MirrorCheck::default() })
    }

    /// The flags of each node.
    pub(super) fn flags(&self) -> Vec<MirrorFlags> {
        let flags = |venue: &MockVenue| MirrorFlags {
            mirror: vec![format!("{VENUE}:{SYMBOL}")],
            futures: false,
            set: vec![
                format!("feed.ws_urls={VENUE}={}", venue.ws_url(Api::Binance)),
                format!("feed.rest_urls={VENUE}={}", venue.rest_url()),
            ],
        };
        self.venues.iter().map(flags).collect()
    }

    /// Waits until every node has the venue's book, and sees the mirror follow it.
    pub(super) fn wait_until_following(
        &mut self,
        client: &ClusterClient,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()> {
        let is_following = |http: &String| {
            let get = |path| {
                Rest::new(http)
                    .get(path)
                    .and_then(|response| response.success())
                    .unwrap_or_default()
            };
            get("/feed/v1/mirror")[0]["state"] == "following"
                && get("/feed/v1/status")["sources"][0]["state"] == "synced"
        };
        let is_needed = !self.venues.is_empty() && self.failures.is_empty();
        let all_follow = || Ok(client.http.iter().all(is_following));
        if is_needed && !wait_until(TIMEOUT, interrupt_check, all_follow)? {
            let seconds = TIMEOUT.as_secs();
            self.failures
                .push(format!("the mirror did not follow its venue again within {seconds} s"));
        }
        Ok(())
    }

    /// Compares a node's log with the venue. The logs of the others have the same events.
    pub(super) fn check(self, log: Option<&MirrorLog>) -> Check {
        let verdict = match log {
            _ if let Some(reason) = self.left_out => Verdict::LeftOut(reason.to_owned()),
            None => Verdict::LeftOut(NO_COMPLETE_LOG.to_owned()),
            Some(log) => log.verdict(self.first_step..current_step() + 1, self.failures),
        };
        Check { name: "mirror", verdict }
    }
}

/// The trades and books of the mirror in one log.
#[derive(Debug, Clone, Default)]
pub(super) struct MirrorLog {
    instrument: Option<InstrumentId>,
    /// For each command with trades: the taker's side and the whole quantity.
    trades: Vec<(Side, Quantity)>,
    /// The best levels after each update of the book.
    books: Vec<Book>,
    levels: [BTreeMap<Price, Quantity>; 2],
    is_update: bool,
    traded: Option<(Side, Quantity)>,
    has_changed: bool,
}

impl MirrorLog {
    pub(super) fn observe(&mut self, event: &Event) {
        match event {
            Event::InstrumentDefined(defined) if defined.definition.symbol.as_str() == SYMBOL => {
                self.instrument = Some(defined.instrument);
            }
            Event::CommandBegan(began) => {
                self.end_command();
                self.is_update = began.kind == UpdateMirror::KIND;
            }
            Event::Trade(trade) if Some(trade.instrument) == self.instrument => {
                self.traded.get_or_insert((trade.taker_side, Quantity::ZERO)).1.0 +=
                    trade.quantity.0;
            }
            Event::BookChanged(change) if Some(change.instrument) == self.instrument => {
                let levels = &mut self.levels[change.side as usize];
                match u64::try_from(protocol::Amount::from(change.quantity).0).unwrap_or(u64::MAX) {
                    0 => levels.remove(&change.price),
                    quantity => levels.insert(change.price, Quantity(quantity)),
                };
                self.has_changed = true;
            }
            _ => {}
        }
    }

    fn end_command(&mut self) {
        let has_changed = std::mem::take(&mut self.has_changed);
        match self.traded.take() {
            Some(trade) => self.trades.push(trade),
            None if has_changed && self.is_update => {
                let levels = |side: Side| {
                    self.levels[side as usize].iter().map(|(price, quantity)| (*price, *quantity))
                };
                self.books.push(Book {
                    bids: levels(Side::Buy).rev().take(COMPARED_LEVELS).collect(),
                    asks: levels(Side::Sell).take(COMPARED_LEVELS).collect(),
                });
            }
            None => {}
        }
    }

    fn verdict(&self, steps: Range<u64>, mut failures: Vec<String>) -> Verdict {
        let market = market();
        let mut of_venue = steps.clone().filter_map(|step| market.trade(step));
        let mut is_later = |logged: &(Side, Quantity)| {
            of_venue.any(|trade| (trade.taker, trade.quantity) == *logged)
        };
        if let Some(index) = self.trades.iter().position(|logged| !is_later(logged)) {
            failures.push(format!(
                "the log has a trade of the venue twice, out of order, or changed: number {} of {SYMBOL}, for {}",
                index + 1,
                self.trades[index].1
            ));
        }
        let mut of_venue = steps.map(|step| best_levels(market.book(step))).peekable();
        let is_not_older = |logged: &Book| {
            while of_venue.next_if(|book| book != logged).is_some() {}
            of_venue.peek().is_some()
        };
        if !self.books.iter().all(is_not_older) {
            failures.push("the mirror's book went back in time, or was not the venue's".to_owned());
        }
        if self.books.is_empty() || self.trades.is_empty() {
            failures.push("the mirror has no trade or no book in the log".to_owned());
        }
        if !failures.is_empty() {
            return Verdict::Failed(failures);
        }
        Verdict::Passed(format!(
            "{} of a mock venue, each once, and {} in their order, from feeds of unequal delay",
            count(self.trades.len(), "trade"),
            count(self.books.len(), "book")
        ))
    }
}

fn market() -> Market {
    Market::new(Api::Binance, SYMBOL).expect("the symbol has a usual quote asset")
}

fn best_levels(mut book: Book) -> Book {
    book.bids.truncate(COMPARED_LEVELS);
    book.asks.truncate(COMPARED_LEVELS);
    book
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: u64 = mock_venue::ORIGIN.0 / STEP_NS;

    fn failures(trade_steps: &[u64], book_steps: &[u64]) -> Vec<String> {
        let trades = trade_steps.iter().filter_map(|step| market().trade(FIRST + step));
        let log = MirrorLog {
            trades: trades.map(|trade| (trade.taker, trade.quantity)).collect(),
            books: book_steps.iter().map(|step| best_levels(market().book(FIRST + step))).collect(),
            ..MirrorLog::default()
        };
        log.verdict(FIRST..FIRST + 100, Vec::new()).failures().to_vec()
    }

    #[test]
    fn a_gap_passes_but_a_repeated_trade_or_an_older_book_fails() {
        assert_eq!(failures(&[2, 4, 10], &[1, 2, 2, 9]), [""; 0]);
        assert!(failures(&[2, 4, 4, 10], &[1])[0].contains("twice"));
        assert!(failures(&[2], &[1, 9, 7])[0].contains("back in time"));
        assert!(failures(&[], &[1])[0].contains("no trade"));
    }
}
