//! An in-memory stand-in for the event log. The events of a full engine are hashed as the node does it. A
//! benchmark's checks get their trades and rejections.

use engine::EventBuffer;
use protocol::event::{CommandAnswered, CommandRefused, Trade};
use protocol::record::RecordView;
use protocol::{RejectReason, RollingHash};

/// Events are read in chunks of this size, as in the node's event log. They are then still in the L1 cache,
/// and the events of a single command are too short for the hash to reach its speed.
const CHUNK_BYTES: usize = 8 << 10;

pub struct MemoryLog {
    /// Where the engine writes. These events are not in `totals` yet.
    pub pending: EventBuffer,
    /// Commands that ended.
    pub commands: u64,
    totals: Totals,
}

/// What the events so far have shown.
#[derive(Default)]
pub struct Totals {
    /// `None` for a bare book, which has no log whose hash could be compared.
    pub hash: Option<RollingHash>,
    pub events: u64,
    pub bytes: u64,
    /// Maker's order id and quantity of each trade since they were last taken.
    pub trades: Vec<(u64, u64)>,
    /// The first command, counted from 0, that was rejected since this was last taken, and the reason.
    pub rejected: Option<(u64, RejectReason)>,
    commands: u64,
}

impl Default for MemoryLog {
    fn default() -> MemoryLog {
        let mut log = MemoryLog::without_hash();
        log.totals.hash = Some(RollingHash::default());
        log
    }
}

impl MemoryLog {
    pub fn without_hash() -> MemoryLog {
        let totals = Totals { trades: Vec::with_capacity(1 << 12), ..Totals::default() };
        MemoryLog { pending: EventBuffer::default(), commands: 0, totals }
    }

    /// The command's events are complete.
    #[inline]
    pub fn end_command(&mut self) {
        self.commands += 1;
        if self.pending.length() >= CHUNK_BYTES {
            self.totals();
        }
    }

    /// Reads the pending events. Call it only between commands.
    #[inline(never)]
    pub fn totals(&mut self) -> &mut Totals {
        let totals = &mut self.totals;
        if let Some(hash) = &mut totals.hash {
            hash.add(self.pending.bytes());
        }
        totals.events += u64::from(self.pending.count());
        totals.bytes += self.pending.length() as u64;
        for record in self.pending.outcomes() {
            if record.is::<Trade>() {
                let trade: Trade = record.decode().expect("an event of the engine");
                totals.trades.push((trade.maker_order.0, trade.quantity.0));
            } else if totals.rejected.is_none() {
                let refused: CommandRefused = record.decode().expect("an event of the engine");
                let before =
                    self.pending.records().take_while(|earlier| earlier.offset < record.offset);
                let ended = before.filter(RecordView::is::<CommandAnswered>).count() as u64;
                totals.rejected = Some((totals.commands + ended, refused.reason));
            }
        }
        totals.commands = self.commands;
        self.pending.clear();
        totals
    }
}
