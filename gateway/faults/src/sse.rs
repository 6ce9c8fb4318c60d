//! Fault injection on a stream over HTTP (Server-Sent Events).

use std::io;
use std::sync::Arc;

use axum::body::{Body, BodyDataStream, Bytes};
use binance_api::server_shutdown;
use futures_util::{StreamExt, stream};
use gateway_core::json::{Json, TimeUnit};
use gateway_core::wire::fairness::Fairness;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use crate::connection::Connection;
use crate::rule::types::Cut;

struct Relay {
    connection: Arc<Connection>,
    fairness: Arc<Fairness>,
    /// `None` once it has ended.
    source: Option<BodyDataStream>,
    woken: Arc<Notify>,
    next_due: Option<Instant>,
    /// The connection fails after the last chunk.
    is_broken: bool,
}

/// Returns a body that passes the events of `body` through the rules.
pub(crate) fn intercept(
    body: Body,
    connection: Arc<Connection>,
    path: &str,
    fairness: Arc<Fairness>,
) -> Body {
    let woken = Arc::new(Notify::new());
    let waker = Arc::clone(&woken);
    connection.wake_with(Box::new(move || waker.notify_one()));
    connection.send_notices_with(Box::new(|connection, notice| {
        let payload = Json::of(TimeUnit::Millisecond, |json| server_shutdown(json, notice));
        let data = format!(r#"{{"stream":"!serverShutdown","data":{payload}}}"#);
        connection.send(format!("event: serverShutdown\ndata: {data}\n\n").into(), None, None);
    }));
    connection.record_open(path);
    let source = Some(body.into_data_stream());
    let relay = Relay { connection, fairness, source, woken, next_due: None, is_broken: false };
    Body::from_stream(stream::unfold(relay, |mut relay| async move {
        Some((relay.next().await?, relay))
    }))
}

impl Relay {
    async fn next(&mut self) -> Option<io::Result<Bytes>> {
        while let Some(source) = &mut self.source {
            let due = self.next_due;
            tokio::select! {
                chunk = source.next() => match chunk {
                    Some(Ok(chunk)) if !self.connection.is_engaged() => return Some(Ok(chunk)),
                    Some(Ok(chunk)) => self.take_over(&String::from_utf8_lossy(&chunk)),
                    ended => (self.source, self.is_broken) = (None, ended.is_some()),
                },
                () = self.woken.notified() => {}
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
            }
            let chunk = self.take_due();
            if !chunk.is_empty() {
                return Some(Ok(chunk.into()));
            }
        }
        // The last chunk is written before the connection fails.
        tokio::task::yield_now().await;
        std::mem::take(&mut self.is_broken).then(|| Err(io::ErrorKind::ConnectionAborted.into()))
    }

    /// A chunk consists of whole events, each of which ends with an empty line.
    fn take_over(&self, chunk: &str) {
        for block in chunk.split_inclusive("\n\n") {
            let data = block.lines().find_map(|line| line.strip_prefix("data: "));
            match data.filter(|json| json.starts_with("{\"stream\":")) {
                Some(json) => self.connection.send_json_event(block, json, |it| it.into()),
                None if self.connection.is_mute() => {}
                None => self.connection.send(block.into(), None, None),
            }
        }
    }

    fn take_due(&mut self) -> Vec<u8> {
        let due = self.connection.take_due(self.source.is_none());
        let mut chunk = due.messages.concat();
        self.next_due = due.next;
        match &due.cut {
            None if !due.is_overfull => return chunk,
            Some((Cut::Half, bytes)) => chunk.extend(&bytes[..bytes.len() / 2]),
            Some((Cut::Reset, _)) => self.fairness.reset_on_close(),
            _ => {}
        }
        self.source = None;
        self.is_broken = !matches!(due.cut, Some((Cut::Close(_), _)));
        chunk
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.connection.closed(self.source.is_none());
    }
}
