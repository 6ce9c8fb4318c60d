//! Records of a feed log.

use gateway_core::testing::NOW;
use protocol::feed::*;
use protocol::{FeedEvent, FeedState, SCALE, Side, Text};

fn text<const N: usize>(text: &str) -> Text<N> {
    Text::new(text).expect("a short text")
}

pub fn defined(source: u32, venue: &str, market: &str, symbol: &str) -> FeedEvent {
    FeedSourceDefined {
        source,
        venue: text(venue),
        market: text(market),
        symbol: text(symbol),
        price_scale: 8,
        quantity_scale: 8,
        depth_max: 100,
    }
    .into()
}

pub fn status(source: u32, state: FeedState, reason: &str) -> FeedEvent {
    FeedStatusChanged {
        source,
        state,
        reason: text(reason),
        messages: 7,
        gaps: 1,
        resyncs: 2,
        dropped: 3,
        lag_ns: -1_500_000,
    }
    .into()
}

/// A complete message, with levels in integer units.
pub fn message(source: u32, update: u64, levels: &[(Side, u64, u64)]) -> Vec<FeedEvent> {
    let units = |count: u64| count * SCALE;
    let change = |(side, price, quantity): &(Side, u64, u64)| {
        let (price, quantity) = (units(*price), u128::from(units(*quantity)));
        FeedLevelChanged { source, side: *side, price, quantity }.into()
    };
    let mut events: Vec<FeedEvent> = levels.iter().map(change).collect();
    let (event_ns, receive_ns) = (NOW.0, NOW.0 + 2_000_000);
    events.push(FeedBookCommitted { source, update, event_ns, receive_ns }.into());
    events
}
