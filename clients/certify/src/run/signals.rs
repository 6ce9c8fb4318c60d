//! Functions that find a bot's entry, its exit and its longest pause between requests in a run's record.

use std::ops::RangeInclusive;

use crate::judge::TIMING_NOISE;
use crate::record::{Entry, Kind, Request};
use crate::text::Millis;

/// The longest time between two requests of this period.
pub(super) fn longest_pause(record: &[Entry], period: RangeInclusive<Millis>) -> Millis {
    let requests = record.iter().filter(|entry| matches!(entry.kind, Kind::Request(_)));
    let times =
        Vec::from_iter(requests.map(|entry| entry.time).filter(|time| period.contains(time)));
    times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max().unwrap_or(0)
}

/// The requests that place an order, each with its time.
pub(super) fn orders(record: &[Entry]) -> impl Iterator<Item = (Millis, &Request)> {
    record.iter().filter_map(|entry| match &entry.kind {
        Kind::Request(request) if request.places_order() => Some((entry.time, request)),
        _ => None,
    })
}

pub(super) fn has_order(record: &[Entry]) -> bool {
    orders(record).next().is_some()
}

/// Whether the bot has placed no order, or has only entered once. Time and a moving market may then show more.
pub(super) fn has_shown_little(record: &[Entry]) -> bool {
    let first = orders(record).next().map_or(0, |(time, _)| time);
    let is_part_of_entry =
        |(time, request): (Millis, &Request)| time <= first + TIMING_NOISE || is_stop(request);
    exit_time(record).is_none() && orders(record).all(is_part_of_entry)
}

fn is_stop(request: &Request) -> bool {
    request.param("type").unwrap_or("").to_uppercase().contains("STOP")
}

/// The time of the first order on the other side than the bot's first one. A stop does not count, because it only
/// protects the position until the exit.
pub(super) fn exit_time(record: &[Entry]) -> Option<Millis> {
    let entry = orders(record).find_map(|(_, request)| request.side())?;
    let is_exit = |request: &Request| request.side() == Some(entry.opposite()) && !is_stop(request);
    orders(record).find(|(_, request)| is_exit(request)).map(|(time, _)| time)
}
