//! The mirrors of a running exchange, on a thread of their own.

use std::sync::Arc;
use std::thread::JoinHandle;

use anyhow::{Result, ensure};
use bus::{EXTERNAL_SLOTS, EventReader, Slot, Waker};
use engine::Engine;
use live_feed::mirroring::MirrorFeed;
use live_feed::serving::open_log;
use marketdata::mirror::Speed;
use mirror::{LiveMirrors, MirrorStatus, Mirrors, Player, RecordedFeed, has_recorded_book};
use node::{Node, NodeHandle, RunningNode};
use platform::thread_names;
use protocol::Event;
use protocol::rules::LEADER_SLOT;
use tracing::warn;

use crate::snapshot_state::add_levels;
use crate::sources::Sources;
use crate::start::Startup;
use crate::threads::{joined, spawn};

const SLOT: u8 = *EXTERNAL_SLOTS.end() + 1;
const _: () = assert!(SLOT < LEADER_SLOT);

/// The mirrors' slot, attached to a node that does not run yet.
pub(crate) struct MirrorSlot {
    slot: Slot,
    /// Continues after the events in `before`.
    reader: EventReader,
    before: Vec<Event>,
    feed: Option<RecordedFeed>,
}

/// Mirrors that have joined.
pub(crate) enum JoinedMirrors {
    Live(LiveMirrors, NodeHandle),
    Recorded(Box<Player>),
}

pub(crate) struct MirrorRunner {
    thread: JoinHandle<Result<()>>,
    status: Arc<MirrorStatus>,
}

impl MirrorSlot {
    pub(crate) fn to(
        node: &mut Node,
        start: &Startup<'_>,
        sources: &Sources,
        ring_bytes: usize,
    ) -> Result<MirrorSlot> {
        let readers = node.readers().named("mirror");
        let number = if start.is_single_node() { SLOT } else { LEADER_SLOT };
        let (mut slot, consumer) = Slot::new(number, ring_bytes, &readers, Waker::default())?;
        slot.join_once();
        node.ingest.attach(consumer);
        let before = current_state(node.apply.engine(), sources);
        Ok(MirrorSlot {
            slot,
            reader: EventReader::from_now(&readers)?,
            before,
            feed: recorded_feed(start, sources)?,
        })
    }

    /// Joins the node. Call it once the venue is set up.
    pub(crate) fn join(
        self,
        sources: &Sources,
        running: &RunningNode,
        poll_node: impl FnMut() -> Result<()>,
    ) -> Result<JoinedMirrors> {
        let MirrorSlot { mut slot, reader, before, feed } = self;
        slot.set_waker(running.waker());
        // No other producer uses this slot, so any nonce identifies the response. A leader joins when it is elected.
        if slot.origin().slot == SLOT {
            slot.join(1, poll_node)?;
        }
        slot.read_with(reader);
        let node = running.handle();
        let may_wait = Box::new(move || {
            ensure!(node.is_running(), "the node failed");
            Ok(())
        });
        let mut mirrors =
            Mirrors::new(slot, Arc::clone(&sources.mirror_status), &before, may_wait)?;
        mirrors.set_shape(sources.shape);
        mirrors.follow_ticks_of(&sources.listings);
        for (listing, &count) in sources.past_trades.iter().enumerate().filter(|it| *it.1 > 0) {
            mirrors.skip_trade_ids(listing, count)?;
        }
        let speed = sources.requested.speed.unwrap_or(Speed::REAL);
        Ok(match sources.rounds.take() {
            Some(rounds) => {
                JoinedMirrors::Recorded(Box::new(Player::new(mirrors, rounds, feed, speed)?))
            }
            None => JoinedMirrors::Live(LiveMirrors::new(mirrors), running.handle()),
        })
    }
}

/// The feed of a recording that has order books.
fn recorded_feed(start: &Startup<'_>, sources: &Sources) -> Result<Option<RecordedFeed>> {
    let has_books = sources.listings.iter().any(has_recorded_book);
    let Some(from) = sources.recorded_from.filter(|_| has_books) else { return Ok(None) };
    let settings = &start.config.local.feed;
    if !settings.sources.is_empty() {
        warn!(
            "the feed shows the live books of feed.sources: leave that empty to read the recorded ones"
        );
        return Ok(None);
    }
    Ok(Some(RecordedFeed::new(open_log(start.data(), settings)?, &sources.listings, from)))
}

/// The current venue, and the books that are to be mirrors, as events.
fn current_state(engine: &Engine, sources: &Sources) -> Vec<Event> {
    let mut events = Vec::new();
    engine.describe(&mut events);
    for instrument in &sources.instruments {
        add_levels(engine, &instrument.symbol, &mut events);
    }
    events
}

impl JoinedMirrors {
    /// The receiver for a live feed's events. `None` for a recorded market.
    pub(crate) fn mirror_feed(&self, sources: &Sources) -> Option<MirrorFeed> {
        match self {
            JoinedMirrors::Live(live, _) => {
                Some(MirrorFeed::new(sources.listings.clone(), live.clone()))
            }
            JoinedMirrors::Recorded(_) => None,
        }
    }

    pub(crate) fn start(self, sources: &Sources) -> Result<MirrorRunner> {
        let (status, is_held) = (Arc::clone(&sources.mirror_status), sources.requested.lockstep);
        let thread = spawn(thread_names::MIRROR, move || {
            let outcome = match self {
                JoinedMirrors::Live(live, node) => {
                    let leads = || node.cluster_view().map(|view| view.status.is_leader);
                    live.run(leads, |count| node.set_missing_sources(count))
                }
                JoinedMirrors::Recorded(player) => player.run(is_held),
            };
            outcome.or_else(|error| if status.is_stopped() { Ok(()) } else { Err(error) })
        })?;
        Ok(MirrorRunner { thread, status: Arc::clone(&sources.mirror_status) })
    }
}

impl MirrorRunner {
    /// Fails if the thread has ended; [`MirrorRunner::stop`] returns the reason.
    pub(crate) fn supervise(&self, running: &RunningNode) -> Result<()> {
        self.status.set_disk_full(running.handle().is_low_on_space());
        self.status.set_fenced(running.handle().site_role() == status::SiteRole::Fenced);
        ensure!(!self.thread.is_finished(), "the mirror failed");
        Ok(())
    }

    pub(crate) fn stop(self) -> Result<()> {
        self.status.stop();
        joined(self.thread)
    }
}
