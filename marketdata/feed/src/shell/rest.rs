//! The rate-limited client of one market of a venue, for HTTP requests and new WebSockets. All connections
//! and clients of the market share one limit. If a host blocks our IP address, all markets pause their
//! requests to it.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use protocol::SECOND_NS;
use tokio::sync::Semaphore;

use super::clock::{now_ns, sleep_until_ns};
use super::error::Error;
use super::http::{HttpClient, HttpOptions, Response, failed_on_reused_connection};
use super::net::{Net, Target};
use super::socket::Socket;
use crate::adapter::{Limits, Venue};
use crate::budget::{Budget, is_ip_block};

/// The maximum number of concurrent requests.
const REQUESTS_MAX: usize = 4;
/// New connections in five minutes. Binance allows 300 per IP address, which other clients may share.
const CONNECTS_MAX: u32 = 150;
const CONNECTS_WINDOW_NS: u64 = 300 * 1_000_000_000;
/// An urgent request may use the reserve, except for this part of it, with which a book can still resync.
const URGENT_RESERVE_DIVISOR: u32 = 10;
/// The timeout for opening a WebSocket, from the first packet to the upgrade response.
const OPEN_TIMEOUT: Duration = Duration::from_secs(15);

/// The hosts that have blocked our IP address, and until when. There is at most one entry per URL.
pub(crate) type BlockedHosts = Rc<RefCell<BTreeMap<String, u64>>>;

/// The request weight that is left in one market: of this process's share, and of the whole IP address.
struct Weights {
    own: Budget,
    address: Budget,
    /// The requests of the last second, for each route.
    second: BTreeMap<String, Budget>,
}

/// By host and market. A venue counts by IP address, so the threads for books, rules and candles share these.
static WEIGHTS: Mutex<BTreeMap<(String, &str), Weights>> = Mutex::new(BTreeMap::new());

pub(crate) struct RestClient {
    net: Net,
    http: HttpClient,
    blocked: BlockedHosts,
    options: HttpOptions,
    market: &'static str,
    limits: Limits,
    /// The weight that it leaves for more urgent clients.
    reserve: u32,
    /// When a request last had to wait for weight.
    waited_ns: Cell<u64>,
    connects: RefCell<Budget>,
    /// Limits concurrent requests; first come, first served.
    permits: Semaphore,
    /// The permits that successful responses may still add.
    further_permits: Cell<usize>,
}

impl RestClient {
    pub(crate) fn new(
        net: Net,
        blocked: BlockedHosts,
        options: HttpOptions,
        venue: &dyn Venue,
    ) -> RestClient {
        RestClient {
            http: HttpClient::new(net.clone()),
            net,
            blocked,
            options,
            market: venue.market(),
            limits: venue.limits(),
            reserve: 0,
            waited_ns: Cell::new(0),
            connects: RefCell::new(Budget::new(CONNECTS_MAX, CONNECTS_WINDOW_NS)),
            permits: Semaphore::new(REQUESTS_MAX),
            further_permits: Cell::new(0),
        }
    }

    /// Makes it leave half of the weight for the snapshots of books, unless those come in the stream.
    pub(crate) fn in_background(self) -> RestClient {
        let has_stream_snapshots = self.limits.subscriptions > 0;
        let reserve = if has_stream_snapshots { 0 } else { self.limits.own_weight() / 2 };
        RestClient { reserve, ..self }
    }

    /// Allows up to this many concurrent requests, once the venue has accepted the first ones.
    pub(crate) fn with_requests_max(self, count: usize) -> RestClient {
        RestClient { further_permits: Cell::new(count - REQUESTS_MAX), ..self }
    }

    pub(crate) fn is_rate_limited(&self, now: u64) -> bool {
        now.saturating_sub(self.waited_ns.get()) < SECOND_NS
    }

    /// Waits for a permit and for the budget, then sends the request. Cancel-safe.
    pub(crate) async fn get(&self, url: &str, weight: u32) -> Result<Response, Error> {
        let _permit = self.permits.acquire().await;
        let host = Target::parse(url)?.authority;
        self.wait_for(&host, |now| self.spend(&host, url, now, weight, self.reserve)).await;
        self.send(url, weight, self.reserve).await
    }

    /// Like [`RestClient::get`], but returns `None` if the request would have to wait.
    pub(crate) fn try_get(
        &self,
        url: String,
        weight: u32,
        is_urgent: bool,
    ) -> Option<impl Future<Output = Result<Response, Error>>> {
        let permit = self.permits.try_acquire().ok()?;
        let reserve = if is_urgent { self.reserve / URGENT_RESERVE_DIVISOR } else { self.reserve };
        // `send` reports an invalid URL.
        if let Ok(Target { authority: host, .. }) = Target::parse(&url) {
            let now = now_ns();
            if self.blocked_until(&host, now).is_some()
                || self.spend(&host, &url, now, weight, reserve).is_err()
            {
                return None;
            }
        }
        Some(async move {
            let _permit = permit;
            self.send(&url, weight, reserve).await
        })
    }

    /// Sends a request whose weight is spent. If a reused connection fails, it spends the weight again and repeats it.
    async fn send(&self, url: &str, weight: u32, reserve: u32) -> Result<Response, Error> {
        let host = Target::parse(url)?.authority;
        let response = match self.http.get(url, self.options).await {
            Err(error) if failed_on_reused_connection(&error) => {
                // The venue may have counted the first one.
                self.wait_for(&host, |now| self.spend(&host, url, now, weight, reserve)).await;
                self.http.get(url, self.options).await?
            }
            response => response?,
        };
        let Response { status, retry_after_s, used_weight, .. } = response;
        self.with_weights(&host, |weights| {
            weights.address.handle_response(now_ns(), status, retry_after_s, used_weight);
            self.record_block(&host, status, &weights.address);
        });
        if status == 200 && self.further_permits.get() > 0 {
            self.further_permits.update(|count| count - 1);
            self.permits.add_permits(1);
        }
        Ok(response)
    }

    /// Waits, then opens a WebSocket.
    pub(crate) async fn open(&self, url: &str, wait: Duration) -> Result<Socket, Error> {
        tokio::time::sleep(wait).await;
        let host = Target::parse(url)?.authority;
        self.wait_for(&host, |now| self.connects.borrow_mut().spend(now, 1)).await;
        let opened = Socket::open(&self.net, url, OPEN_TIMEOUT).await;
        if let Err(Error::Rejected { status, retry_after_s }) = opened {
            self.connects.borrow_mut().handle_response(now_ns(), status, retry_after_s, None);
            self.record_block(&host, status, &self.connects.borrow());
        }
        opened
    }

    fn with_weights<T>(&self, host: &str, work: impl FnOnce(&mut Weights) -> T) -> T {
        let budget = |weight| Budget::new(weight, self.limits.weight_window_ns);
        let unused = || Weights {
            own: budget(self.limits.own_weight()),
            address: budget(self.limits.weight),
            second: BTreeMap::new(),
        };
        let mut all = WEIGHTS.lock().unwrap_or_else(PoisonError::into_inner);
        work(all.entry((host.to_owned(), self.market)).or_insert_with(unused))
    }

    /// The error is the time at which to retry.
    fn spend(&self, host: &str, url: &str, now: u64, weight: u32, reserve: u32) -> Result<(), u64> {
        // A short pause for the limit per second is not worth a change of status.
        if let Some(rate) = self.limits.requests_per_second {
            let route = url.split_once('?').map_or(url, |(route, _)| route);
            self.with_weights(host, |weights| {
                let budget = weights.second.entry(route.to_owned());
                budget.or_insert_with(|| Budget::new(rate, SECOND_NS)).spend(now, 1)
            })?;
        }
        let spent = self.with_weights(host, |Weights { own, address, .. }| {
            if own.remaining(now) < (weight + reserve).min(self.limits.own_weight()) {
                return Err(now + SECOND_NS / 4);
            }
            address.spend(now, weight).and_then(|()| own.spend(now, weight))
        });
        spent.inspect_err(|_| self.waited_ns.set(now))
    }

    async fn wait_for(&self, host: &str, spend: impl Fn(u64) -> Result<(), u64>) {
        loop {
            let now = now_ns();
            match self.blocked_until(host, now).map_or_else(|| spend(now), Err) {
                Ok(()) => return,
                Err(again_ns) => sleep_until_ns(again_ns).await,
            }
        }
    }

    fn blocked_until(&self, host: &str, now: u64) -> Option<u64> {
        self.blocked.borrow().get(host).copied().filter(|&until| until > now)
    }

    /// Records a block of our IP address, which applies to all requests to the host.
    fn record_block(&self, host: &str, status: u16, budget: &Budget) {
        if is_ip_block(status) {
            let mut blocked = self.blocked.borrow_mut();
            let known = blocked.entry(host.to_owned()).or_default();
            *known = budget.blocked_until_ns().max(*known);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    use super::*;
    use crate::binance::Binance;
    use crate::shell::net::NetOptions;

    const WEIGHT: u32 = 10;

    /// Each connection responds to its number of requests, and closes when it has read another.
    fn serve(listener: &TcpListener, responses: &[usize]) {
        for &count in responses {
            let (mut stream, _) = listener.accept().unwrap();
            let lines = BufReader::new(stream.try_clone().unwrap()).lines();
            let mut ends_of_requests = lines.map_while(Result::ok).filter(String::is_empty);
            for _ in ends_of_requests.by_ref().take(count) {
                stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").unwrap();
            }
            ends_of_requests.next();
        }
    }

    /// Sends two requests. Returns whether each got a response, and the weight that they have spent.
    fn send_twice(responses: &'static [usize]) -> ([bool; 2], u32) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let host = listener.local_addr().unwrap().to_string();
        std::thread::spawn(move || serve(&listener, responses));
        let net = Net::new(&NetOptions::default()).unwrap();
        let mut client =
            RestClient::new(net, BlockedHosts::default(), HttpOptions::default(), &Binance::spot());
        // No new window may begin during the test.
        client.limits.weight_window_ns = u64::MAX / 2;
        let remaining = || client.with_weights(&host, |weights| weights.own.remaining(now_ns()));
        let before = remaining();
        let url = format!("http://{host}/");
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let succeeded = [(); 2].map(|()| runtime.block_on(client.get(&url, WEIGHT)).is_ok());
        (succeeded, before - remaining())
    }

    #[test]
    fn a_request_is_repeated_and_counted_again_if_a_reused_connection_fails() {
        assert_eq!(send_twice(&[1, 1]), ([true, true], 3 * WEIGHT));
    }

    #[test]
    fn a_request_is_not_repeated_if_a_new_connection_fails() {
        assert_eq!(send_twice(&[0, 1]), ([false, true], 2 * WEIGHT));
    }
}
