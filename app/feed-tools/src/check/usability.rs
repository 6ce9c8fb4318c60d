//! Whether the followed feed of one symbol could be used: its book, its trades and its mark prices.

use feed::adapter::{Mark, Trade};
use feed::decimal::Decimal;
use marketdata::FeedSource;
use protocol::feed::{FEED_SCALE_MAX, FeedChannel, FeedChannelChanged, FeedState};
use protocol::{MILLISECOND_NS, SECOND_NS, Side};

use super::trade_ids::{RECONNECT_NS, TradeIds};

/// One in this many messages or seconds may have a problem.
const TOLERATED_ONE_IN: u64 = 10;
/// The time that a channel has to become synced for the first time.
const START_NS: u64 = 5 * SECOND_NS;
/// A venue's stream and its REST API may differ by this much in the time of a trade.
const TRADE_TIME_MARGIN_NS: u64 = SECOND_NS;

#[derive(Default)]
pub(super) struct Usability {
    observed_ns: Option<u64>,
    /// `None` for a channel that the market lacks.
    channels: [Option<ChannelTimes>; FeedChannel::ALL.len()],
    /// The local time minus the venue's time, for a message that is on time.
    lag_ns: i64,
    trades: Prices,
    last_trade: Option<Trade>,
    trade_ids: TradeIds,
    marks: Prices,
    /// Messages of its connection that were unreadable, or errors that name no symbol.
    pub(super) bad_messages: u64,
    /// Set at the end of the check: the number of marks until then.
    marks_at_end: Option<u64>,
    /// The venue's time of the newest trade that its REST API had at the end.
    venue_trade_ns: Option<u64>,
    /// Why the REST API could not be asked for that. A later trade clears it, because that shows a working stream too.
    pub(super) trade_request_error: Option<String>,
}

#[derive(Default)]
struct ChannelTimes {
    /// `None` while it cannot be used.
    usable_since_ns: Option<u64>,
    usable_ns: u64,
    unusable_ns: u64,
    /// The time before it was usable for the first time.
    start_ns: u64,
    last_problem: String,
}

#[derive(Default)]
struct Prices {
    count: u64,
    implausible: u64,
}

impl Usability {
    /// Call it after each change of the source, and from time to time.
    pub(super) fn observe(&mut self, now: u64, source: &FeedSource) {
        let elapsed_ns = now.saturating_sub(self.observed_ns.replace(now).unwrap_or(now));
        for channel in source.channels() {
            let times = self.channels[channel.channel as usize].get_or_insert_default();
            times.observe(now, elapsed_ns, problem_of(&channel, source));
            if channel.channel == FeedChannel::Book {
                self.lag_ns = channel.lag_ns.saturating_sub_unsigned(channel.delay_ns);
            }
        }
    }

    pub(super) fn add_trade(
        &mut self,
        trade: &Trade,
        has_consecutive_ids: bool,
        source: &FeedSource,
    ) {
        let price = Decimal { digits: trade.price.into(), places: trade.scales.price };
        self.trades.add(trade.quantity > 0 && is_plausible(price, source));
        self.last_trade = Some(*trade);
        self.trade_request_error = None;
        self.trade_ids.add(trade, has_consecutive_ids);
    }

    pub(super) fn add_mark(&mut self, mark: &Mark, source: &FeedSource) {
        self.marks.add(is_plausible(mark.prices.mark, source));
    }

    pub(super) fn has_trades(&self) -> bool {
        self.last_trade.is_some()
    }

    /// From now on the feed must deliver another mark price, and the trade that the venue's REST API names.
    pub(super) fn expect_at_end(&mut self, venue_trade_ns: Result<Option<u64>, String>) {
        self.marks_at_end = Some(self.marks.count);
        match venue_trade_ns {
            Ok(trade_ns) => self.venue_trade_ns = trade_ns,
            Err(error) => self.trade_request_error = Some(error),
        }
    }

    /// What was wrong during the check.
    pub(super) fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        for (channel, times) in self.channels() {
            let unusable_ns = times.unusable_ns + times.start_ns.saturating_sub(START_NS);
            let total_ns = unusable_ns + times.usable_ns;
            if is_many(unusable_ns.saturating_sub(RECONNECT_NS), total_ns) {
                let usable = seconds(times.usable_ns);
                let all = seconds(times.start_ns + times.usable_ns + times.unusable_ns);
                faults.push(format!(
                    "{channel}: usable for {usable} of {all} s ({})",
                    times.last_problem
                ));
            }
        }
        for (channel, prices) in
            [(FeedChannel::Trades, &self.trades), (FeedChannel::Mark, &self.marks)]
        {
            let Prices { count, implausible } = *prices;
            if is_many(implausible, count) {
                faults.push(format!(
                    "{channel}: {implausible} of {count} are zero or far from the book"
                ));
            }
        }
        let TradeIds { distinct, missing, reused, excused, .. } = self.trade_ids;
        let lost = missing.saturating_add(reused);
        let all = distinct.saturating_add(lost);
        // One lost trade among a few says little about a feed.
        if is_many(lost.saturating_sub(excused.max(1)), all) {
            faults.push(format!(
                "trades: of {all}, {missing} are missing and {reused} have the id of an earlier one"
            ));
        }
        // The other channels show such a loss in their states, but trades may be rare.
        if is_many(self.bad_messages, self.trades.count) {
            faults.push(format!("messages that were unreadable or errors: {}", self.bad_messages));
        }
        faults
    }

    /// What the end of the check still waits for. A feed that has stopped just before would pass without this.
    pub(super) fn awaited(&self) -> Option<String> {
        let marks_at_end = self.marks_at_end?;
        for (channel, times) in self.channels() {
            let Some(usable_since_ns) = times.usable_since_ns else {
                return Some(format!("{channel}: not usable at the end ({})", times.last_problem));
            };
            if channel == FeedChannel::Mark && self.marks.count == marks_at_end {
                return Some("mark: the prices have stopped".to_owned());
            }
            if channel == FeedChannel::Trades && self.lacks_trade(usable_since_ns) {
                return Some(
                    "trades: the venue's REST API has a trade that its stream has not sent"
                        .to_owned(),
                );
            }
        }
        None
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.trade_request_error.is_some() || self.awaited().is_some()
    }

    fn lacks_trade(&self, usable_since_ns: u64) -> bool {
        let subscribed_ns = usable_since_ns.saturating_sub_signed(self.lag_ns);
        let streamed_ns = self.last_trade.map_or(0, |trade| trade.event_ns);
        let covered_ns = subscribed_ns.max(streamed_ns).saturating_add(TRADE_TIME_MARGIN_NS);
        self.venue_trade_ns.is_some_and(|trade_ns| trade_ns > covered_ns)
    }

    fn channels(&self) -> impl Iterator<Item = (FeedChannel, &ChannelTimes)> {
        let all = FeedChannel::ALL.iter().zip(&self.channels);
        all.filter_map(|(channel, times)| Some((*channel, times.as_ref()?)))
    }
}

impl ChannelTimes {
    /// `elapsed_ns` have passed in the previous state.
    fn observe(&mut self, now: u64, elapsed_ns: u64, problem: Option<String>) {
        if self.usable_since_ns.is_some() {
            self.usable_ns += elapsed_ns;
        } else if self.usable_ns == 0 {
            self.start_ns += elapsed_ns;
        } else {
            self.unusable_ns += elapsed_ns;
        }
        if let Some(problem) = problem {
            self.usable_since_ns = None;
            self.last_problem = problem;
        } else {
            self.usable_since_ns.get_or_insert(now);
        }
    }
}

impl Prices {
    fn add(&mut self, is_plausible: bool) {
        self.count += 1;
        self.implausible += u64::from(!is_plausible);
    }
}

fn problem_of(channel: &FeedChannelChanged, source: &FeedSource) -> Option<String> {
    match (channel.state, channel.reason.as_str(), best_prices(source)) {
        // The feed keeps a snapshot that is crossed, but no order can trade against it.
        (FeedState::Synced, _, [Some(bid), Some(ask)])
            if channel.channel == FeedChannel::Book && bid >= ask =>
        {
            Some("it is crossed".to_owned())
        }
        (FeedState::Synced, ..) => None,
        (state, "", _) => Some(state.to_string()),
        (state, reason, _) => Some(format!("{state}: {reason}")),
    }
}

/// Whether a price is above zero, and between half the best bid and twice the best ask.
fn is_plausible(price: Decimal, source: &FeedSource) -> bool {
    let Ok(price @ 1..) = price.at_scale(FEED_SCALE_MAX) else { return false };
    let [bid, ask] = best_prices(source);
    bid.is_none_or(|bid| price >= bid / 2) && ask.is_none_or(|ask| price / 2 <= ask)
}

/// The best bid and ask of a synced book, at the finest scale.
fn best_prices(source: &FeedSource) -> [Option<u128>; 2] {
    let (places, _) = source.scales();
    [Side::Buy, Side::Sell].map(|side| {
        let (price, _) = source.synced_book()?.best(side)?;
        Decimal { digits: price.into(), places }.at_scale(FEED_SCALE_MAX).ok()
    })
}

fn is_many(problems: u64, total: u64) -> bool {
    problems.saturating_mul(TOLERATED_ONE_IN) > total
}

fn seconds(time_ns: u64) -> String {
    let tenths = time_ns / (100 * MILLISECOND_NS);
    format!("{}.{}", tenths / 10, tenths % 10)
}
