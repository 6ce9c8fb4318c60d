//! The next connection of those that may not live for long: opened while the old one goes on.

use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};

use super::desk::Desk;
use super::error::Error;
use super::socket::Socket;

/// How long both are open. What the old one still has to say is heard from it; what the new one says
/// meanwhile waits in the kernel's buffers, and is read when it has taken over.
const OVERLAP: Duration = Duration::from_secs(1);

/// What the next connection is made of.
pub(super) struct Next {
    pub(super) url: String,
    /// Sent once it is open, so far apart.
    pub(super) texts: Vec<String>,
    pub(super) apart: Duration,
    /// Before it is opened.
    pub(super) wait: Duration,
}

pub(super) struct Renewal(Step);

enum Step {
    Opening(Pin<Box<dyn Future<Output = Result<Socket, Error>>>>),
    Open(Option<Box<Socket>>, Instant),
}

impl Renewal {
    pub(super) fn begin(desk: Rc<Desk>, next: Next) -> Renewal {
        Renewal(Step::Opening(Box::pin(async move {
            let Next { url, texts, apart, wait } = next;
            let mut socket = desk.open(&url, wait).await?;
            for text in texts {
                socket.send(text).await?;
                sleep(apart).await;
            }
            Ok(socket)
        })))
    }

    /// Waits until the new connection can take over. Safe to drop while waiting; not to be asked again
    /// after it has answered.
    async fn ready(&mut self) -> Result<Box<Socket>, Error> {
        if let Step::Opening(opening) = &mut self.0 {
            let socket = opening.await?;
            self.0 = Step::Open(Some(Box::new(socket)), Instant::now() + OVERLAP);
        }
        if let Step::Open(socket, until) = &mut self.0 {
            sleep_until(*until).await;
            if let Some(socket) = socket.take() {
                return Ok(socket);
            }
        }
        std::future::pending().await
    }

    /// The new connection, if it is open: the old one has ended too soon.
    pub(super) fn take_open(self) -> Option<Box<Socket>> {
        match self.0 {
            Step::Opening(_) => None,
            Step::Open(socket, _) => socket,
        }
    }
}

/// As [`Renewal::ready`], and never where there is none.
pub(super) async fn ready(renewal: &mut Option<Renewal>) -> Result<Box<Socket>, Error> {
    match renewal {
        Some(renewal) => renewal.ready().await,
        None => std::future::pending().await,
    }
}
