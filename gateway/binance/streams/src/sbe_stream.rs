//! One SBE stream of one instrument: its state between messages, and the timing of its messages.

use marketdata::{DepthDiff, Instrument};
use protocol::event::{BookChanged, Trade};
use protocol::{MILLISECOND_NS, Stamp, UpdateId};

use super::elapsed::Elapsed;
use super::name::SbeTopic;
use super::payload::Top;
use super::sbe_payload;
use super::subscribers::Output;

pub(super) const DEPTH_INTERVAL_NS: u64 = 10 * MILLISECOND_NS;
pub(super) const SNAPSHOT_INTERVAL_NS: u64 = 50 * MILLISECOND_NS;
/// A message is sent early when it has collected this many trades or book changes. The schema counts the levels
/// of a side in 16 bits.
pub(super) const ENTRIES_MAX: usize = 8_192;

#[derive(Debug)]
pub(super) enum SbeStream {
    /// The trades of this command that are not sent yet, and their time.
    Trade {
        trades: Vec<Trade>,
        time: Stamp,
    },
    BestBidAsk {
        changed_at: Option<Stamp>,
        sent: Top,
    },
    Depth(DepthChanges),
    Depth20 {
        is_due: bool,
    },
}

impl SbeStream {
    pub(super) fn new(topic: SbeTopic, instrument: &Instrument) -> SbeStream {
        match topic {
            SbeTopic::Trade => SbeStream::Trade { trades: Vec::new(), time: Stamp(0) },
            SbeTopic::BestBidAsk => {
                SbeStream::BestBidAsk { changed_at: None, sent: Top::of(&instrument.depth) }
            }
            SbeTopic::Depth => SbeStream::Depth(DepthChanges {
                diff: DepthDiff::new(),
                count: 0,
                first_update: instrument.depth.last_update().next(),
            }),
            SbeTopic::Depth20 => SbeStream::Depth20 { is_due: true },
        }
    }

    pub(super) fn on_subscribe(&mut self) {
        if let SbeStream::Depth20 { is_due } = self {
            *is_due = true;
        }
    }

    pub(super) fn trade(&mut self, trade: &Trade, stamp: Stamp, mut output: Output<'_>) {
        let SbeStream::Trade { trades, time } = self else { return };
        if *time != stamp || trades.len() == ENTRIES_MAX {
            send_trades(trades, *time, &mut output);
        }
        *time = stamp;
        trades.push(*trade);
    }

    pub(super) fn book_changed(&mut self, change: &BookChanged, stamp: Stamp, output: Output<'_>) {
        match self {
            SbeStream::Trade { .. } => {}
            SbeStream::BestBidAsk { changed_at, .. } => *changed_at = Some(stamp),
            SbeStream::Depth(changes) => changes.add(change, stamp, output),
            SbeStream::Depth20 { is_due } => *is_due = true,
        }
    }

    /// Called when the command's events are complete.
    pub(super) fn settle(&mut self, mut output: Output<'_>) {
        match self {
            SbeStream::Trade { trades, time } => send_trades(trades, *time, &mut output),
            SbeStream::BestBidAsk { changed_at, sent } => {
                let Some(time) = changed_at.take() else { return };
                let depth = &output.instrument.depth;
                let (top, update) = (Top::of(depth), depth.last_update());
                if std::mem::replace(sent, top) != top {
                    output.send_binary(|out, symbol| {
                        sbe_payload::best_bid_ask(out, symbol, update, &top, time)
                    });
                }
            }
            SbeStream::Depth(_) | SbeStream::Depth20 { .. } => {}
        }
    }

    /// Sends what is due at the interval boundaries that were passed.
    pub(super) fn send_due(&mut self, elapsed: Elapsed, mut output: Output<'_>) {
        match self {
            SbeStream::Depth(changes) if changes.count > 0 => {
                if let Some(boundary) = elapsed.first(DEPTH_INTERVAL_NS) {
                    changes.send(boundary, output);
                }
            }
            SbeStream::Depth20 { is_due } if *is_due => {
                let Some(boundary) = elapsed.first(SNAPSHOT_INTERVAL_NS) else { return };
                let depth = &output.instrument.depth;
                output.send_binary(|out, symbol| {
                    sbe_payload::depth_snapshot(out, symbol, depth, boundary)
                });
                *is_due = false;
            }
            _ => {}
        }
    }
}

fn send_trades(trades: &mut Vec<Trade>, time: Stamp, output: &mut Output<'_>) {
    if !trades.is_empty() {
        output.send_binary(|out, symbol| sbe_payload::trades(out, symbol, trades, time));
        trades.clear();
    }
}

/// The changes of the book that are not sent yet.
#[derive(Debug)]
pub(super) struct DepthChanges {
    diff: DepthDiff,
    count: usize,
    /// The id after the last one sent. A synthetic book can take an id without changing a level.
    first_update: UpdateId,
}

impl DepthChanges {
    fn add(&mut self, change: &BookChanged, stamp: Stamp, output: Output<'_>) {
        // The few changes of a synthetic book share an update id, and stay in one message.
        if self.count >= ENTRIES_MAX && change.update != self.diff.last_update() {
            self.send(stamp, output);
        }
        self.diff.add(change);
        self.count += 1;
    }

    fn send(&mut self, time: Stamp, mut output: Output<'_>) {
        let first = std::mem::replace(&mut self.first_update, self.diff.last_update().next());
        output.send_binary(|out, symbol| {
            sbe_payload::depth_diff(out, symbol, first, &self.diff, time)
        });
        self.diff.clear();
        self.count = 0;
    }
}
