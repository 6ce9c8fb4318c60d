//! The traders of a drill, each on its own thread, and the orders that they have recorded so far.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::audited::{AuditedTraderError, AuditedTraderOptions, trade};
use anyhow::{Context, Result, anyhow, ensure};
use load::LoadSymbol;
use sdk::Credentials;

use crate::requests::{FileTail, Requests};

/// Two, so that orders from the same node also match each other.
const TRADERS_PER_NODE: usize = 2;

/// A node with a wrong clock rejects a logon with this code.
const WRONG_TIMESTAMP: i64 = -1021;
/// A trader that was rejected for its timestamp starts again after this time.
const RESTART_PAUSE: Duration = Duration::from_millis(250);

/// The file of each trader, by its number.
type FileTails = Arc<Mutex<Vec<FileTail>>>;

pub(super) struct Traders {
    threads: Vec<JoinHandle<Result<(), AuditedTraderError>>>,
    stop: Arc<AtomicBool>,
    hurry_until_us: Arc<AtomicU64>,
    tails: FileTails,
    pub(super) requests: Requests,
}

pub const fn count(nodes: usize) -> usize {
    nodes * TRADERS_PER_NODE
}

/// The accounts, symbol and order rate of the traders.
pub(super) struct TraderOptions {
    /// The first part of all client order ids.
    pub(super) drill: String,
    /// One key for each trader.
    pub(super) credentials: Vec<Credentials>,
    pub(super) symbol: LoadSymbol,
    /// Orders per second of all traders together.
    pub(super) rate: u32,
}

impl Traders {
    pub(super) fn start(
        ws: &[String],
        folder: &Path,
        trader_options: &TraderOptions,
        epoch: Instant,
    ) -> Result<Traders> {
        let count = trader_options.credentials.len();
        let (stop, mut threads) = (Arc::new(AtomicBool::new(false)), Vec::new());
        let (hurry_until_us, tails) = (Arc::new(AtomicU64::new(0)), FileTails::default());
        for (trader, credentials) in trader_options.credentials.iter().enumerate() {
            let options = AuditedTraderOptions {
                nodes: ws.to_vec(),
                home: trader % ws.len(),
                credentials: credentials.clone(),
                symbol: trader_options.symbol.clone(),
                name: trader_options.drill.clone(),
                file: PathBuf::new(),
                interval: Duration::from_secs(1) * u32::try_from(count)?
                    / trader_options.rate.max(1),
                epoch,
                // One trader on each node is enough to see when the node responds.
                fast_until_us: match trader < ws.len() {
                    true => Arc::clone(&hurry_until_us),
                    false => Arc::default(),
                },
            };
            let stopped = Arc::clone(&stop);
            let (folder, tails) = (folder.to_owned(), Arc::clone(&tails));
            let run = move || keep_trading(&options, &folder, &tails, &stopped);
            threads.push(thread::Builder::new().name(format!("trader-{trader}")).spawn(run)?);
        }
        let requests = Requests::default();
        Ok(Traders { threads, stop, hurry_until_us, tails, requests })
    }

    /// Makes one trader on each node send more often until `until_us`.
    pub(super) fn hurry(&self, until_us: u64) {
        self.hurry_until_us.store(until_us, Ordering::Release);
    }

    /// Adds the orders that they have recorded since the last call.
    pub(super) fn read(&mut self) -> Result<&Requests> {
        let failed = self.threads.iter().any(JoinHandle::is_finished);
        ensure!(!failed || self.stop.load(Ordering::Acquire), "a trader gave up");
        for follower in self.tails.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            follower.read(&mut self.requests)?;
        }
        Ok(&self.requests)
    }

    /// Waits until they know the outcome of each order.
    pub(super) fn finish(mut self) -> Result<Requests> {
        self.stop.store(true, Ordering::Release);
        for thread in self.threads.drain(..) {
            let ended = thread.join().map_err(|_| anyhow!("a trader panicked"))?;
            ended.context("a trader gave up")?;
        }
        self.read()?;
        Ok(std::mem::take(&mut self.requests))
    }
}

/// Trades until `stop`. A trader gives up when a node rejects its logon, which one with a wrong clock
/// does. It then starts again under a new number, because it never uses a client order id twice.
fn keep_trading(
    template: &AuditedTraderOptions,
    folder: &Path,
    tails: &FileTails,
    stop: &AtomicBool,
) -> Result<(), AuditedTraderError> {
    let enlist = || -> std::io::Result<AuditedTraderOptions> {
        let mut all = tails.lock().unwrap_or_else(PoisonError::into_inner);
        let (trader, name) = (all.len(), format!("{}-{}", template.name, all.len()));
        let file = folder.join(format!("{name}.txt"));
        std::fs::File::create(&file)?;
        all.push(FileTail::new(trader, file.clone()));
        Ok(AuditedTraderOptions { name, file, ..template.clone() })
    };
    let mut options = enlist().map_err(AuditedTraderError::File)?;
    loop {
        match trade(options.clone(), stop) {
            Err(AuditedTraderError::Rejected(sdk::SocketError::Rejected(rejection)))
                if rejection.code == Some(WRONG_TIMESTAMP) => {}
            ended => return ended,
        }
        if options.file.metadata().map_err(AuditedTraderError::File)?.len() > 0 {
            options = enlist().map_err(AuditedTraderError::File)?;
        }
        thread::sleep(RESTART_PAUSE);
    }
}

impl Drop for Traders {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
    }
}
