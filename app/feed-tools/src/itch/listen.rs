//! `outcry itch listen`: a receiver built on [`Listener`], which does the recovery and keeps the book.

use std::io::Write;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use itch::receiver::{Addresses, Delivery, Listener};
use tracing::{info, warn};

use super::print::{self, Output};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Heartbeats come every second, so this much silence gets a warning.
const SILENCE: Duration = Duration::from_secs(5);
/// How long the end waits for a gap to be filled.
const GAP_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns whether the book is complete at the end.
pub fn listen(
    addresses: Addresses,
    duration: Duration,
    drop_percent: u8,
    output: &Output,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let groups: Vec<_> = addresses.groups.iter().map(ToString::to_string).collect();
    let lines = format!("{} on {}", groups.join(" and "), addresses.interface);
    let listener = Listener::open(addresses);
    let mut listener = listener.with_context(|| {
        format!("cannot join {lines}; --interface must be an address of this machine")
    })?;
    listener.simulate_loss(drop_percent, 1);
    let mut receiver = Receiver { output, listener, out, last_failure: String::new() };
    let began = Instant::now();
    // The packets so far, and when the last one came; no time after the warning.
    let mut heard = (0, Some(began));
    while !signals.stop.load(Ordering::Acquire) && began.elapsed() < duration {
        receiver.poll()?;
        let packets = receiver.listener.counts().packets;
        if packets != heard.0 {
            heard = (packets, Some(Instant::now()));
        } else if heard.1.take_if(|it| it.elapsed() >= SILENCE).is_some() {
            warn!(
                "no packets from {lines} for 5 s: does the exchange run, and with these itch.groups?"
            );
        }
    }
    let ended = Instant::now();
    while receiver.listener.position().is_some()
        && receiver.listener.is_behind()
        && ended.elapsed() < GAP_TIMEOUT
    {
        receiver.poll()?;
    }
    let Receiver { listener, out, .. } = receiver;
    ensure!(
        listener.counts().packets > 0,
        "no packet came from {lines}: does the exchange run, and with these itch.groups?"
    );
    print::result(&listener, output, out)
}

struct Receiver<'a> {
    output: &'a Output,
    listener: Listener,
    out: &'a mut dyn Write,
    /// The same failure is logged once.
    last_failure: String,
}

impl Receiver<'_> {
    fn poll(&mut self) -> Result<()> {
        let Receiver { output, listener, out, last_failure } = self;
        let (mut written, mut failures, mut has_snapshot) = (Ok(()), Vec::new(), false);
        let polled = listener.poll(POLL_INTERVAL, &mut |delivery| match delivery {
            Delivery::Message { number, message, book, .. } => {
                let is_wanted =
                    output.symbol.as_ref().is_none_or(|it| book.locate(it) == Some(message.locate));
                if is_wanted && !output.quiet && !output.json && written.is_ok() {
                    written = print::message(number, &message, book, out);
                }
            }
            Delivery::Snapshot { session, next } => {
                info!("session {session}: loaded a snapshot; the next message is {next}");
                has_snapshot = true;
            }
            Delivery::SnapshotFailed { server, error } => {
                failures.push(format!("{server}: {error}"))
            }
        });
        polled.context("the feed cannot be followed")?;
        if has_snapshot {
            output
                .symbol
                .iter()
                .try_for_each(|symbol| print::locate(listener.book(), symbol).map(drop))?;
        } else if !failures.is_empty() && failures.join("; ") != *last_failure {
            *last_failure = failures.join("; ");
            warn!("no snapshot yet, trying again: {last_failure}");
        }
        Ok(written.and_then(|()| out.flush())?)
    }
}
