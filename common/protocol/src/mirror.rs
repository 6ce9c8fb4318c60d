//! Commands and events for mirrors and for the clock of a recorded market. A mirror holds another market's
//! book as the orders of one account (docs/concepts/fills.md).

use crate::envelope::Envelope;
use crate::ids::{AccountId, InstrumentId, OrderId, Stamp};
use crate::instrument::Symbol;
use crate::number::{Price, Quantity};
use crate::text::Text;
use crate::words::{InstrumentStatus, Side, words};

/// The reason why a mirror was suspended.
pub type WithdrawalReason = Text<64>;

/// Changes that one [`UpdateMirror`] carries.
pub const CHANGES_PER_COMMAND: usize = 8;
/// Limit on the changes in one update, and on the levels or orders in a source's book.
pub const SOURCE_ENTRIES_MAX: usize = 1 << 21;
/// A day.
pub const IMPACT_MS_MAX: u32 = 86_400_000;

words! {
    /// Decides when mirrored quantity that a local order consumed is restored.
    pub enum ImpactPolicy {
        /// Once the source's level has changed by that quantity, adding up increases and decreases.
        Turnover = "turnover",
        /// With the source's next update of that level.
        Update = "update",
        /// After `impact_ms`.
        Delay = "delay",
        /// Evenly over `impact_ms`.
        Decay = "decay",
    }
}

words! {
    /// Decides which part of a queue shrinks when the source removes quantity without a trade.
    pub enum QueuePolicy {
        Back = "back",
        /// Splits the decrease in proportion to the cubes of the quantities ahead of and behind a local order.
        Cube = "cube",
        Square = "square",
        ProRata = "pro-rata",
        Front = "front",
    }
}

words! {
    /// How much of a local order is filled when the source moves through it.
    pub enum CrossingPolicy {
        /// Only the quantity that the source shows or trades at that price.
        Shown = "shown",
        Whole = "whole",
    }
}

part! {
    pub struct MirrorPolicy {
        pub impact: ImpactPolicy,
        pub impact_ms: u32,
        pub queue: QueuePolicy,
        pub crossing: CrossingPolicy,
        /// Levels per side that are sent from the source; 0 sends all.
        pub depth: u32,
        /// The instrument's status while the mirror is suspended.
        pub withdrawn_status: InstrumentStatus,
    }
}

impl MirrorPolicy {
    /// The most conservative policy: the least favourable to local orders.
    pub const CONSERVATIVE: MirrorPolicy = MirrorPolicy {
        impact: ImpactPolicy::Turnover,
        impact_ms: 5_000,
        queue: QueuePolicy::Back,
        crossing: CrossingPolicy::Shown,
        depth: 0,
        withdrawn_status: InstrumentStatus::CancelOnly,
    };

    pub const WITHDRAWN_STATUSES: &[InstrumentStatus] = {
        use InstrumentStatus::*;
        &[CancelOnly, Halt, Break, Trading]
    };

    pub fn is_valid(&self) -> bool {
        (1..=IMPACT_MS_MAX).contains(&self.impact_ms)
            && MirrorPolicy::WITHDRAWN_STATUSES.contains(&self.withdrawn_status)
    }
}

part! {
    /// The new quantity of a level or order in the source's book, or a quantity traded there.
    pub struct SourceChange {
        pub is_trade: bool,
        /// The side of the resting order, also for a trade.
        pub side: Side,
        pub price: Price,
        /// The source's order id; 0 means the entire level.
        pub order: u64,
        pub quantity: Quantity,
    }
}

impl SourceChange {
    /// Placeholder for the unused entries of a command.
    pub const NONE: SourceChange = SourceChange {
        is_trade: false,
        side: Side::Buy,
        price: Price::ZERO,
        order: 0,
        quantity: Quantity::ZERO,
    };
}

words! {
    /// The part of the source's book that an update covers.
    pub enum UpdateScope {
        /// Trades only, no book changes.
        Trades = "trades",
        /// Incremental: entries that it does not list are unchanged.
        Changes = "changes",
        /// A snapshot: entries that it does not list are removed. The source is trusted again after it.
        Whole = "whole",
    }
}

words! {
    pub enum ClockAction {
        Pause = "pause",
        /// Runs to the next update of a book, or the next trade.
        Step = "step",
        Run = "run",
        /// Skips everything before a given time.
        Jump = "jump",
    }
}

part! {
    /// An instruction to the clock of a recorded market.
    pub struct ClockMove {
        pub action: ClockAction,
        /// Playback speed as a multiple of real time, in units of 10^-8; 0 is as fast as possible.
        pub speed: u64,
        pub until: Stamp,
    }
}

record! { 0x0130, length 108,
    /// Turns an instrument into a mirror, or changes its policy. A new mirror is suspended until its first
    /// complete book arrives.
    pub struct SetMirror {
        pub envelope: Envelope,
        pub symbol: Symbol,
        /// The account that owns the mirrored orders. Empty ends the mirroring.
        pub account: Text<32>,
        pub policy: MirrorPolicy,
    }
}

record! { 0x0131, length 245,
    /// One part of an update from the source. The update is applied atomically with its last part.
    pub struct UpdateMirror {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        pub is_first: bool,
        pub is_last: bool,
        pub scope: UpdateScope,
        pub changes: [SourceChange; CHANGES_PER_COMMAND],
    }
}

impl UpdateMirror {
    /// The commands that carry one update.
    pub fn parts(
        instrument: InstrumentId,
        scope: UpdateScope,
        all: &[SourceChange],
    ) -> impl Iterator<Item = UpdateMirror> {
        let count = all.len().div_ceil(CHANGES_PER_COMMAND).max(1);
        (0..count).map(move |part| UpdateMirror {
            envelope: Envelope::INTERNAL,
            instrument,
            is_first: part == 0,
            is_last: part + 1 == count,
            scope,
            changes: core::array::from_fn(|at| {
                all.get(part * CHANGES_PER_COMMAND + at).copied().unwrap_or(SourceChange::NONE)
            }),
        })
    }

    /// The changes, without the unused entries.
    pub fn used(&self) -> impl Iterator<Item = &SourceChange> {
        self.changes.iter().filter(|change| **change != SourceChange::NONE)
    }
}

record! { 0x0132, length 129,
    /// Suspends a mirror: the source is not trusted until its next complete book arrives.
    pub struct WithdrawMirror {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub reason: WithdrawalReason,
        /// Keeps the mirrored orders, so that the last book of a recording stays visible.
        pub keeps_orders: bool,
    }
}

record! { 0x0133, length 47,
    /// Records a clock instruction in the log. It changes no state.
    pub struct MoveClock {
        pub envelope: Envelope,
        pub movement: ClockMove,
    }
}

record! { 0x0250, length 20,
    pub struct MirrorSet {
        pub instrument: InstrumentId,
        /// `NONE` if the instrument is no longer a mirror.
        pub account: AccountId,
        pub policy: MirrorPolicy,
    }
}

record! { 0x0251, length 69,
    pub struct MirrorWithdrawn {
        pub instrument: InstrumentId,
        pub reason: WithdrawalReason,
    }
}

record! { 0x0252, length 37,
    /// The market impact of local orders changed: this quantity of a source level or order is hidden,
    /// because local orders consumed it.
    pub struct ImpactChanged {
        pub instrument: InstrumentId,
        pub side: Side,
        pub price: Price,
        /// As in [`SourceChange`].
        pub order: u64,
        pub taken: Quantity,
        pub taken_before: Quantity,
    }
}

record! { 0x0253, length 16,
    /// A local order moved behind the mirrored orders that were restored after a suspension.
    pub struct OrderRequeued {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}

record! { 0x0254, length 17,
    pub struct ClockMoved {
        pub movement: ClockMove,
    }
}

part! {
    /// The venue's own id and time of a book update or a trade. Each is 0 if the venue sends none.
    #[derive(Default)]
    pub struct SourceMessage {
        pub id: u64,
        pub time: Stamp,
    }
}

part! {
    /// The newest messages of a live source that a leader has passed to the engine.
    #[derive(Default)]
    pub struct SourcePosition {
        pub book: SourceMessage,
        pub trade: SourceMessage,
    }
}

record! { 0x0145, length 66,
    /// Records how far a mirror's source was read, so that the next leader repeats nothing. It precedes the update
    /// that it names.
    pub struct SetSourcePosition {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        pub position: SourcePosition,
    }
}

record! { 0x0267, length 36,
    pub struct SourcePositionSet {
        pub instrument: InstrumentId,
        pub position: SourcePosition,
    }
}
