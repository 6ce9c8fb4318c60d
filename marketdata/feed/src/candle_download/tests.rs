//! Downloads from a simulated venue, one request at a time.

use marketdata::{Bar, Interval, MissingCandles};
use protocol::{MINUTE_NS, SECOND_NS};

use super::*;
use crate::binance::Binance;
use crate::bitget::{Bitget, Channel, Product, Version};

const DAY_NS: u64 = 24 * 60 * MINUTE_NS;
type Response = Result<Page, PageError>;

struct Harness {
    download: CandleDownload,
    missing: Vec<MissingCandles>,
    now: Stamp,
    is_following: bool,
    /// Changes the venue's response.
    fault: fn(Interval, Page) -> Response,
    warnings: Vec<String>,
}

impl Harness {
    fn new(venue: &dyn Venue, symbols: usize) -> Harness {
        let mut harness = Harness {
            download: CandleDownload::new(venue, &vec!["X".to_owned(); symbols]),
            missing: vec![MissingCandles::default(); symbols],
            now: Stamp(20_000 * DAY_NS + 10 * SECOND_NS),
            is_following: false,
            fault: |_, page| Ok(page),
            warnings: Vec::new(),
        };
        harness.poll();
        harness
    }

    fn poll(&mut self) {
        for (symbol, missing) in self.missing.iter_mut().enumerate() {
            if let Some(state) = self.download.poll_state(symbol, self.is_following, self.now) {
                *missing = state.missing;
            }
        }
    }

    fn step(&mut self) -> Option<PageRequest> {
        self.poll();
        let request = self.download.next_request(self.now)?;
        self.download.handle_sent(&request);
        let response = (self.fault)(request.interval, page(&request));
        self.warnings.extend(self.download.handle_response(&request, response, self.now));
        self.poll();
        Some(request)
    }

    /// Responds to all requests that are due, and returns their intervals.
    fn run(&mut self) -> Vec<Interval> {
        std::iter::from_fn(|| self.step()).map(|request| request.interval).collect()
    }

    fn lacks(&self, symbol: usize, interval: Interval, from: Stamp) -> bool {
        self.missing[symbol].before.get(&interval).is_some_and(|before| from < *before)
    }
}

fn page(request: &PageRequest) -> Page {
    let number =
        |name| request.url.split('&').find_map(|pair| pair.strip_prefix(name)?.parse::<u64>().ok());
    let end = number("endTime=").map_or(request.time, |ms| Stamp(ms * MILLISECOND_NS));
    let open = |ns| request.interval.open_time(Stamp(ns), 0);
    let opens = std::iter::successors(Some(open(end.0)), |later| later.0.checked_sub(1).map(open));
    let bar =
        crate::candles::parse(br#"{"data":[["0","1","1","1","1","1","1"]]}"#, 1).unwrap().bars[0];
    let opens = opens.take(number("limit=").unwrap() as usize);
    let bars = Vec::from_iter(opens.map(|open_stamp| Bar { open_stamp, ..bar }));
    Page { rows: bars.len(), bars }
}

#[test]
fn awaited_candles_come_first_and_then_the_same_of_other_symbols() {
    let bitget = |version| Bitget::new(version, Product::Spot, Channel::Books);
    let venues: [(&dyn Venue, usize); 4] = [
        (&Binance::spot(), 5),
        (&Binance::usdm(), 4),
        (&bitget(Version::V2), 4),
        (&bitget(Version::V3), 6),
    ];
    for (venue, pages) in venues {
        let mut harness = Harness::new(venue, 3);
        let from = Stamp(harness.now.0 - 200 * DAY_NS);
        harness.missing[2].wanted.add(Interval::Days1, from);
        for _ in 0..pages {
            assert!(harness.lacks(2, Interval::Days1, from));
            assert!(
                harness.step().is_some_and(|request| request.symbol == 2 && request.is_awaited)
            );
        }
        assert!(!harness.lacks(2, Interval::Days1, from), "{venue:?}");
        for _ in 0..2 * pages {
            assert!(!harness.step().unwrap().is_awaited);
        }
        harness.missing[1].wanted.add(Interval::Days1, from);
        harness.poll();
        assert!(!harness.lacks(1, Interval::Days1, from), "{venue:?}");
    }
}

#[test]
fn a_fault_costs_only_its_own_interval() {
    let mut harness = Harness::new(&Binance::usdm(), 1);
    harness.fault = |interval, mut page| {
        match interval {
            Interval::Minutes1 | Interval::Hours1 => return Err(PageError::Lasting(String::new())),
            Interval::Hours8 => return Err(PageError::Rejected(String::new())),
            Interval::Hours6 => page.bars[7].open_stamp.0 += 1,
            Interval::Days3 => {
                page.bars[400..].iter_mut().for_each(|bar| bar.open_stamp.0 += DAY_NS)
            }
            _ => {}
        }
        Ok(page)
    };
    let requested = harness.run();
    let missing = &harness.missing[0];
    assert_eq!(missing.failing, [Interval::Minutes1, Interval::Hours1]);
    assert!(missing.before.keys().eq(&missing.failing) && !missing.is_starting);
    let pages = |interval| requested.iter().filter(|other| **other == interval).count();
    assert_eq!([Interval::Hours2, Interval::Hours4, Interval::Days1].map(pages), [1, 3, 4]);

    harness.fault = |_, page| Ok(page);
    harness.now.0 += MINUTE_NS;
    harness.run();
    assert!(harness.missing[0].before.is_empty());
    assert!(harness.warnings.iter().any(|warning| warning.contains("invalid candles of 6h")));
}

#[test]
fn what_has_become_outdated_is_requested_again_once_the_mirror_follows() {
    for (delay_ns, starts_over) in [(SECOND_NS, false), (30 * MINUTE_NS, false), (DAY_NS, true)] {
        let mut harness = Harness::new(&Binance::spot(), 1);
        harness.run();
        harness.now.0 += delay_ns;
        harness.is_following = true;
        assert!(harness.run().is_empty() && !harness.download.is_complete(0));
        harness.now.0 += 3 * SECOND_NS;
        let requested = harness.run();
        assert!(requested.contains(&Interval::Seconds1));
        assert_eq!(requested.contains(&Interval::Days1), starts_over);
        harness.now.0 += 3 * SECOND_NS;
        harness.run();
        assert!(harness.download.is_complete(0));
    }
}

#[test]
fn the_rejection_of_an_older_page_ends_a_history_only_if_it_repeats() {
    for is_repeated in [false, true] {
        let mut harness = Harness::new(&Binance::spot(), 1);
        harness.fault = |interval, page| {
            if interval == Interval::Minutes1 && page.bars[0].open_stamp.0 < 20_000 * DAY_NS {
                return Err(PageError::Rejected("HTTP 400".to_owned()));
            }
            Ok(page)
        };
        harness.run();
        if !is_repeated {
            harness.fault = |_, page| Ok(page);
        }
        harness.now.0 += SECOND_NS;
        assert!(harness.run().contains(&Interval::Minutes1));
        assert!(harness.missing[0].before.is_empty());
        assert_eq!(harness.warnings.concat().contains("candles of 1m: HTTP 400"), is_repeated);
    }
}
