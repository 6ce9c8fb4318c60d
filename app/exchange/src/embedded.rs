//! A demo exchange with a recorded market on a thread of this process, for `outcry backtest`.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use bus::Readers;
use cli_support::Signals;
use config::Deposit;
use feed::update::Listing;
use gateway_core::Gateway;
use markets::contracts::MirroredContract;
use mirror::MirrorStatus;
use protocol::InstrumentDefinition;
use protocol::synthetic::BookShape;
use recordings::Recording;
use sdk::Credentials;

use super::demo::demo_tls::Ed25519Key;
use super::sources::clock_requests::ClockRequests;
use super::threads::{joined, spawn};

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Access to a running exchange. It must be dropped before the exchange stops.
pub struct Handles {
    pub gateway: Arc<Gateway>,
    pub address: SocketAddr,
    pub data: std::path::PathBuf,
    /// The keys of the demo's accounts A and B.
    pub keys: [Credentials; 2],
    /// `FIX_OE` and the like.
    pub fix_variables: Vec<(String, String)>,
    pub ed25519_key: Ed25519Key,
    pub readers: Readers,
    pub player: Arc<MirrorStatus>,
    pub clock_requests: Arc<ClockRequests>,
    pub recording: Arc<Recording>,
    pub listings: Vec<Listing>,
    pub instruments: Vec<InstrumentDefinition>,
    pub contracts: Vec<MirroredContract>,
    pub tick_warnings: Vec<String>,
    pub deposits: Vec<Deposit>,
    pub shape: BookShape,
}

/// What start-up needs to know about the program that embeds it.
pub(super) struct Embedding {
    /// The program moves the clock, so delays of requests must not.
    pub(super) moves_clock: bool,
    /// Gets the handles in place of the banner.
    pub(super) ready: SyncSender<Handles>,
}

/// The exchange's thread. Dropping it stops the exchange.
pub struct EmbeddedExchange {
    thread: Option<JoinHandle<Result<()>>>,
    stop: Arc<AtomicBool>,
}

impl EmbeddedExchange {
    /// Starts `serve` on a thread, and waits until it is ready. `interrupt` ends the start.
    pub(super) fn start(
        moves_clock: bool,
        interrupt: &AtomicBool,
        serve: impl FnOnce(Embedding, &Signals) -> Result<()> + Send + 'static,
    ) -> Result<(EmbeddedExchange, Handles)> {
        let (signals, (ready, handles)) = (Signals::default(), sync_channel(1));
        let stop = Arc::clone(&signals.stop);
        let thread = spawn("exchange", move || serve(Embedding { moves_clock, ready }, &signals))?;
        let mut exchange = EmbeddedExchange { thread: Some(thread), stop };
        while !interrupt.load(Ordering::Acquire) {
            match handles.recv_timeout(POLL_INTERVAL) {
                Ok(handles) => return Ok((exchange, handles)),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        drop(handles);
        exchange.stop().and(Err(anyhow!("stopped while the exchange was starting")))
    }

    /// Fails if the exchange has ended.
    pub fn check(&mut self) -> Result<()> {
        let has_ended = self.thread.as_ref().is_none_or(JoinHandle::is_finished);
        if has_ended {
            self.stop().context("the exchange has failed")?;
        }
        ensure!(!has_ended, "the exchange has stopped");
        Ok(())
    }

    pub fn stop(&mut self) -> Result<()> {
        self.stop.store(true, Ordering::Release);
        self.thread.take().map_or(Ok(()), joined)
    }
}

impl Drop for EmbeddedExchange {
    fn drop(&mut self) {
        // The error that caused the drop is the one that is reported.
        let _ = self.stop();
    }
}
