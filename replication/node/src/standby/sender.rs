//! The end of a link that a node has accepted: it sends committed frames, or a snapshot. It reads the log like any
//! other reader, and the stages never wait for it.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::{Result, bail};
use store::reader::ReadFrom;
use store::segment::{self, LogKind};
use store::{CursorKind, Error, Reader};
use tracing::info;

use super::messages::{Comparison, LogPoint, Message};
use super::sent_points::{SentPoints, was_sent};
use super::session::Session;
use super::site::Site;
use crate::cluster::outgoing_snapshot::{OutgoingSnapshot, Preparation};

/// Frames are collected for this long, which bounds the primary's work for each of them.
const BATCH_INTERVAL: Duration = Duration::from_millis(20);
const BATCH_BYTES: usize = 256 << 10;

enum Sending {
    Nothing,
    Frames(Box<Reader>, SentPoints),
    Preparing { preparation: Box<Preparation>, standby: u64 },
    Snapshot { snapshot: Box<OutgoingSnapshot>, sent: u64 },
}

/// Serves one connection until it breaks, or until it has everything of a node that is stopping.
pub(super) fn serve(mut session: Session<'_>) -> Result<()> {
    let site = session.site;
    let mut sending = Sending::Nothing;
    let mut has_backlog = false;
    let mut received_position = 0;
    let mut standby = 0;
    loop {
        if has_backlog || session.until_status(BATCH_INTERVAL).is_zero() {
            has_backlog = send_batch(&mut session, &mut sending)?;
        }
        if site.is_finishing() && !has_backlog {
            let Sending::Frames(reader, _) = &sending else { return Ok(()) };
            if received_position >= reader.position() && reader.position() >= sendable_end(site) {
                return Ok(());
            }
        }
        let timeout =
            if has_backlog { Duration::ZERO } else { session.until_status(BATCH_INTERVAL) };
        match session.receive(timeout)? {
            None => {}
            Some(Message::Status(status)) => {
                received_position = status.position;
                standby = status.standby_id;
                site.flags().retention_holds.lock().update(&status);
            }
            Some(Message::Compare(point)) => {
                session.queue(&Message::Compared(find(site, point)?.0))?;
            }
            Some(Message::Follow(point)) => {
                let (comparison, reader) = find(site, point)?;
                session.queue(&Message::Compared(comparison))?;
                if let Some(reader) = reader {
                    info!(
                        "the standby at {} follows from command {}",
                        session.address, point.sequence
                    );
                    let mut sent = SentPoints::open(&site.readers.log, standby);
                    sent.record(point);
                    sending = Sending::Frames(Box::new(reader), sent);
                }
            }
            Some(Message::Fence { successor }) => session.fence_for(successor),
            Some(Message::FetchSnapshot) => {
                info!("the standby at {} fetches a snapshot", session.address);
                let preparation = Box::new(prepare_snapshot(site, standby)?);
                sending = Sending::Preparing { preparation, standby };
            }
            Some(_) => bail!("it has sent a message that only a primary sends"),
        }
    }
}

/// Queues the status and the next batch. Returns true if more is waiting.
fn send_batch(session: &mut Session<'_>, sending: &mut Sending) -> Result<bool> {
    // The status is read after this, so that it announces the rules and the fence of all frames up to there.
    let end = sendable_end(session.site);
    let fence = session.site.flags().epochs().fence;
    session.queue_status()?;
    match sending {
        Sending::Nothing => Ok(false),
        Sending::Frames(reader, sent) => {
            // The successor continues from the fence, so no standby may get the ticks after it.
            let last_sequence = fence.map_or(u64::MAX, |fence| fence.sequence.0);
            let has_more =
                |reader: &Reader| reader.position() < end && reader.tail().sequence < last_sequence;
            let mut frames = Vec::new();
            while frames.len() < BATCH_BYTES && has_more(reader) {
                let Some(frame) = reader.next(end)? else { break };
                frames.extend_from_slice(&frame.header.to_bytes());
                frames.extend_from_slice(frame.payload);
            }
            if !frames.is_empty() {
                sent.record(LogPoint::of(reader.tail()));
                session.queue(&Message::Frames(frames))?;
            }
            Ok(has_more(reader))
        }
        Sending::Preparing { preparation, standby } => {
            let site = session.site;
            let Some(snapshot) = preparation.advance(&site.snapshots, BATCH_INTERVAL)? else {
                return Ok(false);
            };
            site.flags().retention_holds.lock().hold(*standby, snapshot.facts.commands_position);
            *sending = Sending::Snapshot { snapshot: Box::new(snapshot), sent: 0 };
            Ok(true)
        }
        Sending::Snapshot { snapshot, sent } => {
            let total_bytes = snapshot.length();
            let bytes = snapshot.read(*sent, BATCH_BYTES)?;
            *sent += bytes.len() as u64;
            session.queue(&Message::SnapshotPart { total_bytes, bytes })?;
            let has_more = *sent < total_bytes;
            if !has_more {
                *sending = Sending::Nothing;
            }
            Ok(has_more)
        }
    }
}

/// A frame that is not durable may vanish in a power failure, and the standby would then have more than its primary.
fn sendable_end(site: &Site) -> u64 {
    if site.is_finishing() { site.cursor(CursorKind::Applied).position } else { site.durable_end() }
}

/// Compares a point with the log. If the log has it, this also returns a reader that continues from there.
fn find(site: &Site, point: LogPoint) -> Result<(Comparison, Option<Reader>)> {
    let stamp = site.flags().stamp.load(Ordering::Acquire);
    let end = site.cursor(CursorKind::Applied).position;
    if point.position > end {
        // Within one log, a later position never has an earlier stamp.
        let comparison = if stamp > point.stamp { Comparison::Other } else { Comparison::Ahead };
        return Ok((comparison, None));
    }
    let cache = Some(site.command_cache.clone());
    let storage = Arc::clone(&site.readers.storage);
    let from = ReadFrom::Position(point.position);
    match Reader::open_cached(cache, storage, &site.readers.log, LogKind::Commands, from, end, true)
    {
        Ok(reader) if LogPoint::of(reader.tail()) == point => Ok((Comparison::Same, Some(reader))),
        Ok(_) | Err(Error::NotABoundary { .. }) => Ok((Comparison::Other, None)),
        Err(Error::Vanished { .. }) if was_sent(&site.readers.log, point) => {
            Ok((Comparison::Removed, None))
        }
        Err(Error::Vanished { .. }) => Ok((Comparison::Missing, None)),
        Err(error) => Err(error.into()),
    }
}

/// Begins to prepare a snapshot from which the retained log continues.
fn prepare_snapshot(site: &Site, standby: u64) -> Result<Preparation> {
    let readers = &site.readers;
    let first = segment::first_tail(readers.storage.as_ref(), &readers.log, LogKind::Commands)?;
    site.flags().retention_holds.lock().hold(standby, first.position);
    Ok(Preparation::new(first.index + 1))
}
