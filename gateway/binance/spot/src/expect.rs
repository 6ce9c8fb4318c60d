//! The outcome that a request expects of its command, and its effect on the rate limits.

use gateway_core::error::ApiError;
use protocol::{AccountId, Command, CommandPart, Event, InstrumentId, OrderKind};

use crate::executions::ResponseKind;

/// A command, and what the request expects of it.
pub type CommandResult = Result<(Command, Expect), ApiError>;

/// The outcome that a request expects of its command.
#[derive(Debug, Clone)]
pub enum Expect {
    Place {
        kind: OrderKind,
        response: ResponseKind,
    },
    PlaceList {
        /// The type of the order that the instrument does not allow, if there is one.
        kind: OrderKind,
        response: ResponseKind,
        orders: u32,
    },
    Test {
        kind: OrderKind,
        instrument: InstrumentId,
        account: AccountId,
        with_rates: bool,
    },
    /// A cancel of an order or a list. Canceling an order of a list cancels the whole list.
    Cancel,
    CancelAll,
    CancelReplace {
        kind: OrderKind,
        response: ResponseKind,
        cancels_anyway: bool,
    },
    /// The cancel of a cancel-replace whose new order is over the account's limit.
    CancelInstead {
        rejected: Box<ApiError>,
        stops: bool,
    },
    Amend,
    BnbBurn {
        is_enabled: bool,
    },
}

impl Expect {
    /// A reduction of an order is an amend. Any other change counts toward the order limits, as a cancel-replace does.
    pub const fn of_modification(is_reduction: bool) -> Expect {
        if is_reduction {
            return Expect::Amend;
        }
        let kind = OrderKind::Limit;
        Expect::CancelReplace { kind, response: ResponseKind::Ack, cancels_anyway: false }
    }

    /// Orders that the command places, for the unfilled order count.
    pub const fn orders_placed(&self) -> u32 {
        match self {
            Expect::Place { .. } | Expect::CancelReplace { .. } => 1,
            Expect::PlaceList { orders, .. } => *orders,
            _ => 0,
        }
    }

    /// Whether a new order was not attempted because the cancel before it failed. It still counts
    /// (rest-api.md, "Cancel an Existing Order and Send a New Order").
    pub fn is_not_attempted(&self, events: &[Event]) -> bool {
        let rejected = |parts: &[CommandPart]| {
            events
                .iter()
                .any(|it| matches!(it, Event::CommandRefused(it) if parts.contains(&it.part)))
        };
        let is_placed = |event: &Event| event.opened_order().is_some();
        matches!(self, Expect::CancelReplace { .. })
            && rejected(&[CommandPart::Cancel])
            && !rejected(&[CommandPart::New])
            && !events.iter().any(is_placed)
    }

    /// Returns the weight to refund. Successful order requests weigh nothing (changelog 2026-03-27); an amend
    /// weighs nothing only if it expired the order (2026-04-02).
    pub fn refund(&self, events: &[Event]) -> u32 {
        match self {
            Expect::Place { .. }
            | Expect::PlaceList { .. }
            | Expect::CancelReplace { .. }
            | Expect::Cancel
            | Expect::CancelAll => 1,
            Expect::Amend if events.iter().any(|it| matches!(it, Event::OrderClosed(_))) => {
                AMEND_WEIGHT
            }
            _ => 0,
        }
    }
}

/// The request weight of an amend.
pub(crate) const AMEND_WEIGHT: u32 = 4;
