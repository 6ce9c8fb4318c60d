//! Functions that find a bot's entry, its exit and its longest pause between requests in a run's record.

use std::ops::RangeInclusive;

use crate::judge::TIMING_NOISE;
use crate::record::{Entry, Kind, Request};
use crate::text::Millis;

/// The longest time between two requests of this period.
pub(super) fn longest_pause(record: &[Entry], period: RangeInclusive<Millis>) -> Millis {
    let times = requests(record).map(|(time, _)| time);
    let times = Vec::from_iter(times.filter(|time| period.contains(time)));
    times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max().unwrap_or(0)
}

/// The longest of the candles that the bot reads, if it gets any from a stream.
pub(super) fn streamed_candle_length(record: &[Entry]) -> Option<Millis> {
    let mut streamed = None;
    let mut requested = 0;
    for entry in record {
        match &entry.kind {
            Kind::Event(event) => {
                streamed = streamed.max(
                    event.stream.split_once("@kline_").map(|(_, interval)| length_of(interval)),
                );
            }
            Kind::Request(request) => {
                requested = requested.max(request.param("interval").map_or(0, length_of))
            }
            _ => {}
        }
    }
    Some(streamed?.max(requested))
}

/// An interval of a day or more counts as endless.
fn length_of(interval: &str) -> Millis {
    let length = |(unit, millis): (char, Millis)| {
        interval.strip_suffix(unit)?.parse::<Millis>().ok()?.checked_mul(millis)
    };
    [('s', 1_000), ('m', 60_000), ('h', 3_600_000)]
        .into_iter()
        .find_map(length)
        .unwrap_or(Millis::MAX)
}

/// The bot's requests, each with its time.
pub(super) fn requests(record: &[Entry]) -> impl Iterator<Item = (Millis, &Request)> {
    record.iter().filter_map(|entry| match &entry.kind {
        Kind::Request(request) => Some((entry.time, request)),
        _ => None,
    })
}

/// The requests that place an order, each with its time.
pub(super) fn orders(record: &[Entry]) -> impl Iterator<Item = (Millis, &Request)> {
    requests(record).filter(|(_, request)| request.places_order())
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_stream_of_candles_limits_a_pause() {
        let record: Vec<Entry> = serde_json::from_value(json!([
            { "number": 1, "time": 0, "kind": "event", "stream": "x@kline_5m", "delivered": true },
            { "number": 2, "time": 0, "kind": "request", "method": "klines", "params": { "interval": "1h" } },
        ]))
        .unwrap();
        let lengths = [&record[..1], &record[..], &record[1..]].map(streamed_candle_length);
        assert_eq!(lengths, [Some(300_000), Some(3_600_000), None]);
    }
}
