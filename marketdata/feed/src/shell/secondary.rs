//! A session's secondary connection, for messages that no book depends on. It is reopened when it is lost,
//! silent or late, and replaced before the venue closes it.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::sync::mpsc::{self, error::SendError};
use tokio::time::Instant;
use tokio_tungstenite::tungstenite::Utf8Bytes;

use super::backoff::Backoff;
use super::renewal::{Renewal, ready};
use super::rest::RestClient;
use super::socket::{Incoming, Socket};
use crate::message::{Item, ParsedMessage};
use crate::venue::Venue;

/// The capacity of the channel to the session. When it is full, reading from the venue pauses.
pub(super) const SECONDARY_QUEUE_MAX: usize = 1_024;

/// An event of the secondary connection.
pub(super) enum SecondaryEvent {
    Text(Utf8Bytes),
    Note(String),
}

pub(super) struct SecondaryConnection {
    pub(super) venue: Arc<dyn Venue>,
    pub(super) url: String,
    pub(super) rest: Rc<RestClient>,
    pub(super) backoff: Backoff,
    /// Notified when its mark prices have stopped or are late. They come each second, so pongs would prove nothing.
    pub(super) reconnect: Rc<Notify>,
    pub(super) events: mpsc::Sender<SecondaryEvent>,
}

/// The error when the receiver has been dropped.
type ReceiverDropped = SendError<SecondaryEvent>;

impl SecondaryConnection {
    /// Runs until the receiver is dropped.
    pub(super) async fn run(mut self) {
        let mut wait_ms = 0;
        loop {
            let opened = self.rest.open(&self.url, Duration::from_millis(wait_ms)).await;
            let began = Instant::now();
            let reason = match opened {
                Ok(socket) => self.listen(Box::new(socket)).await,
                Err(error) => Ok(error.to_string()),
            };
            let Ok(reason) = reason else { return };
            if self.events.send(SecondaryEvent::Note(reason)).await.is_err() {
                return;
            }
            wait_ms = self.backoff.lost(lasted_ms(began));
        }
    }

    /// Forwards messages until the connection is lost, and returns the reason.
    async fn listen(&mut self, mut socket: Box<Socket>) -> Result<String, ReceiverDropped> {
        let age = Duration::from_nanos(self.venue.limits().connection_age_ns);
        let (mut began, reconnect) = (Instant::now(), Rc::clone(&self.reconnect));
        let mut is_stale = std::pin::pin!(reconnect.notified());
        let (mut renewal, mut parsed) = (None, ParsedMessage::default());
        loop {
            if renewal.is_none() && began.elapsed() >= age {
                renewal = Some(self.renew(began));
            }
            let incoming = tokio::select! {
                biased;
                next = ready(&mut renewal) => {
                    renewal = match next {
                        Ok(next) => {
                            std::mem::replace(&mut socket, next).close().await;
                            began = Instant::now();
                            None
                        }
                        Err(_) => Some(self.renew(Instant::now())),
                    };
                    continue;
                }
                () = &mut is_stale => return Ok("no mark prices arrive on time, so it reconnects".to_owned()),
                incoming = socket.next() => incoming,
            };
            match incoming {
                Incoming::Text(text) => {
                    let is_read = self.venue.parse(text.as_bytes(), &mut parsed).is_ok();
                    if is_read && renewal.is_none() && parsed.items.contains(&Item::ServerShutdown)
                    {
                        renewal = Some(self.renew(began));
                    }
                    self.events.send(SecondaryEvent::Text(text)).await?;
                }
                Incoming::Closed(reason) => match renewal.take().and_then(Renewal::take_open) {
                    Some(next) => (socket, began) = (next, Instant::now()),
                    None => return Ok(reason),
                },
                Incoming::Binary(_) | Incoming::Heartbeat => {}
            }
        }
    }

    /// `began` is when the last connection was opened or attempted.
    fn renew(&mut self, began: Instant) -> Renewal {
        let wait = Duration::from_millis(self.backoff.replaced(lasted_ms(began)));
        Renewal::begin(Rc::clone(&self.rest), self.url.clone(), wait, Vec::new(), Duration::ZERO)
    }
}

fn lasted_ms(began: Instant) -> u64 {
    u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX)
}
