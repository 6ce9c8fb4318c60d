//! GET requests to a venue, with limits on their time and size.

use std::sync::atomic::Ordering;
use std::time::Duration;

use http_body_util::{BodyExt, Empty, Limited};
use hyper::Request;
use hyper::body::{Bytes, Incoming};
use hyper::header::{HeaderMap, RANGE, RETRY_AFTER, USER_AGENT};
use hyper::http::Extensions;
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use tokio::time::timeout;

use super::clock::now_ns;
use super::error::Error;
use super::net::{AGENT, HasResponded, Net, Target};

/// The size limit of a response body. 5,000 levels per side take about 300 KiB.
const BODY_BYTES_MAX: usize = 16 << 20;
/// A router may forget an idle connection without closing it, and a request on that would run into its timeout.
const IDLE_TIME_MAX: Duration = Duration::from_secs(15);

/// Limits of an HTTP request.
#[derive(Debug, Clone, Copy)]
pub struct HttpOptions {
    /// From the start of the request to the last byte of the response.
    pub response_timeout: Duration,
}

impl Default for HttpOptions {
    fn default() -> HttpOptions {
        HttpOptions { response_timeout: Duration::from_secs(15) }
    }
}

/// An HTTP response from a venue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    pub status: u16,
    /// The `Retry-After` header, in seconds.
    pub retry_after_s: Option<u64>,
    /// The `X-MBX-USED-WEIGHT-1M` header: the weight that the venue has counted in its current minute.
    pub used_weight: Option<u32>,
    pub body: Bytes,
    /// When the request was sent.
    pub sent_ns: u64,
}

/// Sends one request on a new connection. Errors: the connection fails, or the response is too slow or too long. Any
/// status is a response.
pub async fn get(net: &Net, url: &str, options: HttpOptions) -> Result<Response, Error> {
    HttpClient::new(net.clone()).get(url, options).await
}

/// A client that reuses its connections.
pub(super) struct HttpClient(Client<Net, Empty<Bytes>>);

impl HttpClient {
    pub(super) fn new(net: Net) -> HttpClient {
        let mut builder = Client::builder(TokioExecutor::new());
        HttpClient(builder.pool_idle_timeout(IDLE_TIME_MAX).build(net))
    }

    /// Like [`get`], on an idle connection if there is one.
    pub(super) async fn get(&self, url: &str, options: HttpOptions) -> Result<Response, Error> {
        let responded = timeout(options.response_timeout, self.get_without_timeout(url)).await;
        responded.map_err(|_| Error::Timeout { what: "the response" })?
    }

    async fn get_without_timeout(&self, url: &str) -> Result<Response, Error> {
        let sent_ns = now_ns();
        let (head, body) = self.send(url, 0).await?.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await;
        let body = body.map_err(|error| match error.downcast::<hyper::Error>() {
            Ok(error) => Error::Http(error),
            Err(_) => Error::TooLong { bytes_max: BODY_BYTES_MAX },
        })?;
        Ok(Response {
            status: head.status.as_u16(),
            retry_after_s: number(&head.headers, RETRY_AFTER.as_str()),
            used_weight: number(&head.headers, "x-mbx-used-weight-1m"),
            body: body.to_bytes(),
            sent_ns,
        })
    }

    /// Sends a GET for the bytes from `offset` on, and returns before the body has arrived.
    pub(super) async fn send(
        &self,
        url: &str,
        offset: u64,
    ) -> Result<hyper::Response<Incoming>, Error> {
        Target::parse(url)?;
        let mut request = Request::get(url).header(USER_AGENT, AGENT);
        if offset > 0 {
            request = request.header(RANGE, format!("bytes={offset}-"));
        }
        let request = request.body(Empty::new()).map_err(|_| Error::Url { url: url.to_owned() })?;
        let response = self.0.request(request).await;
        let response = response.map_err(|error| Error::Request(Box::new(error)))?;
        if let Some(HasResponded(has_responded)) = response.extensions().get() {
            has_responded.store(true, Ordering::Relaxed);
        }
        Ok(response)
    }
}

/// Whether a request got no response on a connection that had been idle. A server may close those at any time.
pub(super) fn failed_on_reused_connection(error: &Error) -> bool {
    let Error::Request(error) = error else { return false };
    let Some(connection) = error.connect_info() else { return false };
    let mut extras = Extensions::new();
    connection.get_extras(&mut extras);
    extras.get().is_some_and(|HasResponded(has_responded)| has_responded.load(Ordering::Relaxed))
}

pub(super) fn number<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.trim().parse().ok()
}
