//! Polling of an exchange's status over HTTP.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use sdk::{Response, Rest, is_timeout};
use serde_json::Value;

/// The timeout for one response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The tickers of all symbols are expensive (weight 80), so they are requested only once in this many polls.
const TICKERS_EVERY: u64 = 5;

/// The address and admin token of an exchange.
#[derive(Clone)]
pub struct ExchangeAddress {
    /// `http://HOST:PORT` or `https://HOST:PORT`.
    pub base: String,
    /// The token of the admin API. Without it, some data is not available.
    pub token: Option<String>,
}

/// The raw responses of one poll. A value that is not available is null.
#[derive(Debug, Clone, Default)]
pub(super) struct Sample {
    pub(super) readiness: Value,
    pub(super) state: Value,
    pub(super) latency: Value,
    pub(super) cluster: Value,
    pub(super) tickers: Value,
    pub(super) books: Value,
    pub(super) feeds: Value,
    /// The values of `/metrics`, by name and labels, without their fractions.
    pub(super) metrics: BTreeMap<String, u64>,
    /// The token is missing or wrong.
    pub(super) is_rejected: bool,
}

/// The error is the reason why there was no response.
pub(super) type PollResult = Result<Sample, String>;

/// Polls one exchange repeatedly.
pub(super) struct Poller {
    address: ExchangeAddress,
    polls: u64,
    tickers: Value,
}

impl Poller {
    pub(super) fn new(address: ExchangeAddress) -> Poller {
        Poller { address, polls: 0, tickers: Value::Null }
    }

    pub(super) fn poll(&mut self) -> PollResult {
        self.request_all().map_err(|error| match is_timeout(&error) {
            true => "it takes too long".to_owned(),
            false => error.to_string(),
        })
    }

    fn request_all(&mut self) -> io::Result<Sample> {
        let (_, readiness) = self.get("/readyz")?;
        let (status, state) = self.get("/admin/v1/state")?;
        let is_rejected = matches!(status, 401 | 403);
        let admin = |path: &str| match is_rejected {
            true => Ok(Value::Null),
            // An endpoint that does not apply has another status. For example, a single node has no cluster.
            false => {
                self.get(path).map(|(status, it)| if status == 200 { it } else { Value::Null })
            }
        };
        let (latency, cluster) = (admin("/admin/v1/latency")?, admin("/admin/v1/cluster")?);
        let books = self.get("/api/v3/ticker/bookTicker")?.1;
        let feeds = self.get("/feed/v1/status")?.1;
        if self.polls.is_multiple_of(TICKERS_EVERY) {
            self.tickers = self.get("/api/v3/ticker/24hr")?.1;
        }
        self.polls += 1;
        let metrics = metrics(&self.request("/metrics")?.text());
        let tickers = self.tickers.clone();
        Ok(Sample {
            readiness,
            state,
            latency,
            cluster,
            tickers,
            books,
            feeds,
            metrics,
            is_rejected,
        })
    }

    /// A response that is not JSON counts as null.
    fn get(&self, path: &str) -> io::Result<(u16, Value)> {
        self.request(path).map(|it| (it.status, it.json().unwrap_or_default()))
    }

    fn request(&self, path: &str) -> io::Result<Response> {
        let rest = Rest::new(&self.address.base).with_timeout(TIMEOUT);
        match &self.address.token {
            // The token is sent only to the admin API.
            Some(token) if path.starts_with("/admin/") => rest.with_token(token).get(path),
            _ => rest.get(path),
        }
    }
}

/// Parses the integer parts of all values on a Prometheus page, except histogram buckets.
fn metrics(page: &str) -> BTreeMap<String, u64> {
    let lines = page.lines().filter(|line| !line.starts_with('#') && !line.contains("_bucket{"));
    let metric = |line: &str| {
        let (name, value) = line.rsplit_once(' ')?;
        let integer = value.split('.').next()?.parse().ok()?;
        Some((name.strip_prefix("outcry_").unwrap_or(name).to_owned(), integer))
    };
    lines.filter_map(metric).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_read_by_name_and_labels() {
        let page = "# HELP outcry_up U\noutcry_up 1.0\noutcry_trades_total{symbol=\"A B\"} 12.0\n\
                    outcry_request_seconds_bucket{le=\"1.0\"} 3\noutcry_x NaN\n";
        let metrics = metrics(page);
        assert_eq!(metrics.len(), 2);
        assert_eq!(metrics["trades_total{symbol=\"A B\"}"], 12);
    }
}
