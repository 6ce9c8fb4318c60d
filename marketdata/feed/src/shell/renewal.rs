//! Connection renewal: a replacement WebSocket is opened while the old one is still in use.

use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};
use tokio_tungstenite::tungstenite::Message;

use super::error::Error;
use super::rest::RestClient;
use super::socket::Socket;

/// The time during which both are open. The old one is still read. Messages of the new one wait in the
/// kernel's buffers until it has taken over.
const OVERLAP: Duration = Duration::from_secs(1);

pub(super) enum Renewal {
    Opening(Pin<Box<dyn Future<Output = Result<Socket, Error>>>>),
    Open(Option<Box<Socket>>, Instant),
}

impl Renewal {
    /// Opens the connection after `wait`, and sends the texts with `send_interval` between them.
    pub(super) fn begin(
        rest: Rc<RestClient>,
        url: String,
        wait: Duration,
        texts: Vec<String>,
        send_interval: Duration,
    ) -> Renewal {
        Renewal::Opening(Box::pin(async move {
            let mut socket = rest.open(&url, wait).await?;
            for text in texts {
                socket.send(Message::text(text)).await?;
                sleep(send_interval).await;
            }
            Ok(socket)
        }))
    }

    /// Waits until the new connection can take over. Cancel-safe, but must not be called again after it has
    /// returned.
    async fn ready(&mut self) -> Result<Box<Socket>, Error> {
        if let Renewal::Opening(opening) = self {
            let socket = opening.await?;
            *self = Renewal::Open(Some(Box::new(socket)), Instant::now() + OVERLAP);
        }
        if let Renewal::Open(socket, until) = self {
            sleep_until(*until).await;
            if let Some(socket) = socket.take() {
                return Ok(socket);
            }
        }
        std::future::pending().await
    }

    /// Returns the new connection if it is open. Used when the old one closes early.
    pub(super) fn take_open(self) -> Option<Box<Socket>> {
        match self {
            Renewal::Opening(_) => None,
            Renewal::Open(socket, _) => socket,
        }
    }
}

/// Like [`Renewal::ready`], but never completes if there is no renewal.
pub(super) async fn ready(renewal: &mut Option<Renewal>) -> Result<Box<Socket>, Error> {
    match renewal {
        Some(renewal) => renewal.ready().await,
        None => std::future::pending().await,
    }
}
