//! Downloads of files of any size, which can continue at an offset.

use std::time::Duration;

use http_body_util::BodyExt;
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_LENGTH, CONTENT_RANGE};
use tokio::time::timeout;

use super::error::Error;
use super::http::{HttpClient, number};
use super::net::Net;

/// A download fails if the server sends nothing for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// A response whose body is still arriving.
#[derive(Debug)]
pub struct Download {
    pub status: u16,
    /// The position in the file at which the body begins. It is 0 if the server ignored the requested offset.
    pub offset: u64,
    /// The length of the body, if the server states it.
    pub length: Option<u64>,
    body: Incoming,
}

impl Download {
    /// Requests a file from `offset` on.
    pub async fn begin(net: &Net, url: &str, offset: u64) -> Result<Download, Error> {
        let client = HttpClient::new(net.clone());
        let response = timeout(IDLE_TIMEOUT, client.send(url, offset)).await;
        let response = response.map_err(|_| Error::Timeout { what: "the response" })??;
        let (head, body) = response.into_parts();
        let range = head.headers.get(CONTENT_RANGE).and_then(|it| it.to_str().ok());
        let first = range.and_then(|it| it.strip_prefix("bytes ")?.split_once('-')?.0.parse().ok());
        Ok(Download {
            status: head.status.as_u16(),
            offset: first.unwrap_or(0),
            length: number(&head.headers, CONTENT_LENGTH.as_str()),
            body,
        })
    }

    /// Returns the next part of the body, or `None` at its end.
    pub async fn next_chunk(&mut self) -> Result<Option<Bytes>, Error> {
        let frame = timeout(IDLE_TIMEOUT, self.body.frame()).await;
        let frame = frame.map_err(|_| Error::Timeout { what: "the download" })?.transpose()?;
        Ok(frame.map(|frame| frame.into_data().unwrap_or_default()))
    }
}
