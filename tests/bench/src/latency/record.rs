//! The latencies of one run, and their percentiles.

use std::fmt;

use super::flow::{Flow, Kind, WARM_UP_SECONDS, kind_of};
use crate::Result;
use crate::measurements::{median, number_after};

/// The times are nanoseconds since 1970, and 0 until they are known.
#[derive(Debug, Clone, Copy, Default)]
struct Request {
    sent_ns: u64,
    answered_ns: u64,
    /// The id of its trade.
    trade: Option<u64>,
}

pub(super) struct Record {
    flow: Flow,
    /// The echo server has neither trades nor user data.
    is_exchange: bool,
    pub(super) is_real_time: bool,
    /// By id.
    requests: Vec<Request>,
    /// The id and the arrival of each trade at the subscriber, in rising order.
    trades: Vec<(u64, u64)>,
    responses: u64,
    takes: usize,
    execution_reports: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Summary {
    pub(super) p50_us: u64,
    /// That of the median second, which a pause of the machine hardly moves.
    pub(super) usual_p99_us: u64,
    p99_us: u64,
    max_us: u64,
}

impl Record {
    pub(super) fn new(flow: Flow, is_exchange: bool) -> Record {
        let takes =
            (0..flow.requests()).filter(|id| is_exchange && kind_of(*id) == Kind::Take).count();
        Record {
            flow,
            is_exchange,
            is_real_time: false,
            requests: vec![Request::default(); flow.requests() as usize],
            trades: Vec::with_capacity(takes),
            responses: 0,
            takes,
            execution_reports: 0,
        }
    }

    pub(super) fn add_sent(&mut self, id: u64, sent_ns: u64) {
        self.requests[id as usize].sent_ns = sent_ns;
    }

    /// Takes a response or user data. Errors: a request had another outcome than the flow intends.
    pub(super) fn add_message(&mut self, text: &str, arrived_ns: u64) -> Result<()> {
        if !text.starts_with(r#"{"id":"#) {
            self.execution_reports += u64::from(text.contains(r#""executionReport""#));
            return Ok(());
        }
        let unexpected = || format!("an unexpected response: {text}");
        let id = number_after(text, ":").ok_or_else(unexpected)?;
        let request = self.requests.get_mut(id as usize).ok_or_else(unexpected)?;
        let status = match kind_of(id) {
            _ if !self.is_exchange => r#""status":200"#,
            Kind::Ask | Kind::Bid => r#""status":"NEW""#,
            Kind::Cancel => r#""status":"CANCELED""#,
            Kind::Take => r#""status":"FILLED""#,
        };
        if !text.contains(status) || request.sent_ns == 0 || request.answered_ns != 0 {
            return Err(unexpected().into());
        }
        request.answered_ns = arrived_ns;
        if self.is_exchange && kind_of(id) == Kind::Take {
            request.trade = Some(number_after(text, r#""tradeId":"#).ok_or_else(unexpected)?);
        }
        self.responses += 1;
        Ok(())
    }

    /// Takes a message of the trade stream.
    pub(super) fn add_trade(&mut self, text: &str, arrived_ns: u64) -> Result<()> {
        let id = number_after(text, r#""t":"#).ok_or_else(|| format!("no trade: {text}"))?;
        self.trades.push((id, arrived_ns));
        Ok(())
    }

    pub(super) fn is_complete(&self) -> bool {
        let requests = self.flow.requests();
        let has_user_data = !self.is_exchange || self.execution_reports >= requests;
        self.responses == requests && self.trades.len() >= self.takes && has_user_data
    }

    /// Errors: a response, a trade or user data is missing, or the subscriber got other trades than the bot's.
    pub(super) fn check(&self) -> Result<()> {
        let traded = self.requests.iter().filter_map(|request| request.trade);
        if self.is_complete() && traded.eq(self.trades.iter().map(|(id, _)| *id)) {
            return Ok(());
        }
        Err(format!(
            "{} requests with {} trades got {} responses, {} execution reports and {} published trades",
            self.flow.requests(),
            self.takes,
            self.responses,
            self.execution_reports,
            self.trades.len()
        )
        .into())
    }

    /// Those of the responses and of the trades. The record must have passed its check.
    pub(super) fn summaries(&self) -> [Option<Summary>; 2] {
        let published_ns = |request: &Request| {
            let index = self.trades.binary_search_by_key(&request.trade?, |(id, _)| *id).ok()?;
            Some(self.trades[index].1)
        };
        [self.summary(|request| Some(request.answered_ns)), self.summary(published_ns)]
    }

    fn summary(&self, arrival_ns: impl Fn(&Request) -> Option<u64>) -> Option<Summary> {
        let time_us = |request: &Request| {
            Some(arrival_ns(request)?.saturating_sub(request.sent_ns).div_ceil(1_000))
        };
        let mut all = Vec::new();
        let mut p99_of_seconds = Vec::new();
        for second in self.requests.chunks(self.flow.rate as usize).skip(WARM_UP_SECONDS as usize) {
            let mut times = Vec::from_iter(second.iter().filter_map(time_us));
            times.sort_unstable();
            p99_of_seconds.push(*times.get(times.len() * 99 / 100)?);
            all.extend(times);
        }
        all.sort_unstable();
        Some(Summary {
            max_us: *all.last()?,
            p50_us: all[all.len() / 2],
            usual_p99_us: median(&p99_of_seconds),
            p99_us: all[all.len() * 99 / 100],
        })
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Summary { p50_us, usual_p99_us, p99_us, max_us } = self;
        write!(
            f,
            "p50 {p50_us}, p99 {usual_p99_us}; in the whole run p99 {p99_us}, max {max_us} µs"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLOW: Flow = Flow { rate: 100, seconds: 3 };

    /// Responses take 10 µs and trades 30. Those of the warm-up and of the last second take 100 times as long.
    fn played(change: impl Fn(u64, String) -> Option<String>) -> Result<Record> {
        let mut record = Record::new(FLOW, true);
        for id in 0..FLOW.requests() {
            let unit_ns = if (200..400).contains(&id) { 10_000 } else { 1_000_000 };
            let status = match kind_of(id) {
                Kind::Ask | Kind::Bid => "NEW",
                Kind::Cancel => "CANCELED",
                Kind::Take => "FILLED",
            };
            record.add_sent(id, 1);
            let response =
                format!(r#"{{"id":{id},"result":{{"status":"{status}","tradeId":{id}}}}}"#);
            for text in [response, r#"{"e":"executionReport"}"#.to_owned()] {
                change(id, text).map(|text| record.add_message(&text, 1 + unit_ns)).transpose()?;
            }
            let trade = change(id, format!(r#"{{"t":{id}}}"#)).filter(|_| status == "FILLED");
            trade.map(|text| record.add_trade(&text, 1 + 3 * unit_ns)).transpose()?;
        }
        record.check()?;
        Ok(record)
    }

    #[test]
    fn the_percentiles_leave_out_the_warm_up() {
        let summary =
            |us| Some(Summary { p50_us: us, usual_p99_us: us, p99_us: 100 * us, max_us: 100 * us });
        assert_eq!(played(|_, text| Some(text)).unwrap().summaries(), [summary(10), summary(30)]);
    }

    #[test]
    fn a_run_with_a_missing_or_wrong_message_fails() {
        for lost in [r#"{"id""#, r#"{"e""#, r#"{"t""#] {
            assert!(
                played(|id, text| Some(text).filter(|text| id != 9 || !text.starts_with(lost)))
                    .is_err()
            );
        }
        for (right, wrong) in [("FILLED", "EXPIRED"), (r#""t":9}"#, r#""t":10}"#)] {
            assert!(played(|_, text| Some(text.replace(right, wrong))).is_err());
        }
    }
}
