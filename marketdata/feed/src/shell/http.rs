//! A minimal HTTP client for GET requests, which reuses its connections.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use http_body_util::{BodyExt, Empty, Limited};
use hyper::Request;
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderMap, RANGE, RETRY_AFTER, USER_AGENT};
use hyper_util::rt::TokioIo;
use tokio::time::timeout;

use super::error::Error;
use super::net::{AGENT, Net, Target};

/// The size limit of a response body. 5,000 levels per side take about 300 KiB.
const BODY_BYTES_MAX: usize = 16 << 20;
/// A router may forget an idle connection without closing it, and a request on that would run into its timeout.
const IDLE_TIME_MAX: Duration = Duration::from_secs(15);

type Sender = http1::SendRequest<Empty<Bytes>>;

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
}

/// The idle connections of one client. There are at most as many as it has had requests at a time.
#[derive(Default)]
pub(super) struct Pool {
    idle: RefCell<Vec<IdleConnection>>,
}

struct IdleConnection {
    authority: String,
    sender: Sender,
    since: Instant,
}

/// Sends one request on a new connection. Errors: the connection fails, or the response is too slow or too long. Any
/// status is a response.
pub async fn get(net: &Net, url: &str, options: HttpOptions) -> Result<Response, Error> {
    Pool::default().get(net, url, options).await
}

impl Pool {
    /// Like [`get`], on an idle connection if there is one.
    pub(super) async fn get(
        &self,
        net: &Net,
        url: &str,
        options: HttpOptions,
    ) -> Result<Response, Error> {
        let responded = timeout(options.response_timeout, self.get_without_timeout(net, url)).await;
        responded.map_err(|_| Error::Timeout { what: "the response" })?
    }

    async fn get_without_timeout(&self, net: &Net, url: &str) -> Result<Response, Error> {
        let target = Target::parse(url)?;
        // The server may close an idle connection at any time, and a GET can be repeated.
        let (sender, response) = if let Some(mut sender) = self.take(&target)
            && let Ok(response) = request(&mut sender, &target, 0).await
        {
            (sender, response)
        } else {
            let mut sender = connect(net, &target).await?;
            let response = request(&mut sender, &target, 0).await?;
            (sender, response)
        };
        let response = read(response).await?;
        self.idle.borrow_mut().push(IdleConnection {
            authority: target.authority,
            sender,
            since: Instant::now(),
        });
        Ok(response)
    }

    fn take(&self, target: &Target) -> Option<Sender> {
        let mut all = self.idle.borrow_mut();
        all.retain(|idle| !idle.sender.is_closed() && idle.since.elapsed() < IDLE_TIME_MAX);
        let newest = all.iter().rposition(|idle| idle.authority == target.authority)?;
        Some(all.remove(newest).sender)
    }
}

async fn read(response: hyper::Response<Incoming>) -> Result<Response, Error> {
    let (head, body) = response.into_parts();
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
    })
}

/// Sends a GET for the bytes from `offset` on. The connection closes when the body is dropped.
pub(super) async fn send(
    net: &Net,
    url: &str,
    offset: u64,
) -> Result<hyper::Response<Incoming>, Error> {
    let target = Target::parse(url)?;
    request(&mut connect(net, &target).await?, &target, offset).await
}

async fn connect(net: &Net, target: &Target) -> Result<Sender, Error> {
    let (sender, connection) = http1::handshake(TokioIo::new(net.dial(target).await?)).await?;
    // The connection makes progress only while it is polled. Its errors reach the response or the body.
    tokio::spawn(connection);
    Ok(sender)
}

async fn request(
    sender: &mut Sender,
    target: &Target,
    offset: u64,
) -> Result<hyper::Response<Incoming>, Error> {
    let mut request =
        Request::get(&target.path).header(HOST, &target.authority).header(USER_AGENT, AGENT);
    if offset > 0 {
        request = request.header(RANGE, format!("bytes={offset}-"));
    }
    let request = request.body(Empty::<Bytes>::new());
    let request =
        request.map_err(|_| Error::Url { url: format!("{}{}", target.authority, target.path) })?;
    sender.ready().await?;
    Ok(sender.send_request(request).await?)
}

pub(super) fn number<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.trim().parse().ok()
}
