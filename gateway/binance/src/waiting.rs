//! Requests whose command is on its way: what they expect of it, and how they are answered when it was
//! executed.

use gateway_core::desk::limits::{ClientId, Used};
use gateway_core::desk::refusals::{Asked, Refusal};
use gateway_core::desk::{Executed, Failure, Question, Views};
use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use protocol::{AccountId, CommandPart, Event, InstrumentId, OrderKind, Stamp};

use super::answers::Facts;
use super::executions::ResponseKind;
use super::reply::{Answer, Reply};

/// What a request expects of its command.
#[derive(Debug, Clone)]
pub enum Expect {
    Place {
        kind: OrderKind,
        response: ResponseKind,
    },
    PlaceList {
        /// Of the order that the instrument does not allow, if there is one.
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
    /// Of an order or of a list; an order of a list takes its list along.
    Cancel,
    CancelAll,
    CancelReplace {
        kind: OrderKind,
        response: ResponseKind,
        cancels_anyway: bool,
    },
    /// The cancel of a cancel-replace whose new order is over the account's limit.
    CancelInstead {
        refused: Box<ApiError>,
        stops: bool,
    },
    Amend,
}

impl Expect {
    /// Orders that the command places, for the unfilled order count.
    pub const fn orders_placed(&self) -> u32 {
        match self {
            Expect::Place { .. } | Expect::CancelReplace { .. } => 1,
            Expect::PlaceList { orders, .. } => *orders,
            _ => 0,
        }
    }

    /// Was a new order left out because the cancel before it failed? It counts all the same (rest-api.md,
    /// "Cancel an Existing Order and Send a New Order").
    pub fn is_not_attempted(&self, events: &[Event]) -> bool {
        let refused = |parts: &[CommandPart]| {
            events
                .iter()
                .any(|it| matches!(it, Event::CommandRefused(it) if parts.contains(&it.part)))
        };
        let is_placed = |event: &Event| {
            matches!(event, Event::OrderAccepted(_) | Event::OrderAcceptedWithTerms(_))
        };
        matches!(self, Expect::CancelReplace { .. })
            && refused(&[CommandPart::Cancel])
            && !refused(&[CommandPart::New])
            && !events.iter().any(is_placed)
    }

    /// Weight that is given back when it is done: successful order requests weigh nothing (changelog
    /// 2026-03-27), an amend if it expired the order (2026-04-02).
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

/// What an amend costs.
pub(crate) const AMEND_WEIGHT: u32 = 4;

/// A request whose command is on its way.
#[derive(Debug)]
pub(crate) struct Waiting {
    pub reply: Reply,
    pub expect: Expect,
    /// For whoever looks for refusals.
    pub asked: Asked,
    pub unit: TimeUnit,
    pub account: AccountId,
    /// Who pays for it, and is paid back when it is free.
    pub client: Option<ClientId>,
    pub since: Stamp,
}

impl Question for Waiting {
    fn answer(self: Box<Self>, executed: Executed<'_>, views: &mut Views) {
        let Executed { events, command, measured } = executed;
        let Views { market, accounts, limits, refusals, .. } = views;
        let Waiting { reply, expect, asked, unit, account, client, since } = *self;
        let (now, sequence) = (command.stamp, command.sequence);
        let result = Facts { events, accounts, market, unit, sequence }.answer(&expect);
        if let Err(error) = &result {
            let symbol = market.instrument(asked.instrument()).map(|it| it.symbol());
            let check = events.iter().find_map(|event| match event {
                Event::CommandRefused(it) => Some(it.reason),
                _ => None,
            });
            refusals.note(Refusal {
                number: 0,
                stamp: now,
                account,
                method: asked.method,
                asked: asked.parameters(symbol),
                code: error.code,
                text: error.message.to_string(),
                check,
            });
        }
        if expect.is_not_attempted(events) {
            limits.orders.accepted(&limits.rules, account, now);
        }
        let refund = if result.is_ok() { expect.refund(events) } else { 0 };
        if let Some(client) = client.as_ref().filter(|_| refund > 0) {
            limits.usage.refund(&limits.rules, client, refund, since);
        }
        let mut used = Used::NOTHING;
        if reply.shows_limits() {
            if expect.orders_placed() > 0 {
                used.orders = limits.orders.counts(&limits.rules, account, now);
            }
            if let Some(client) = &client {
                used.weights = limits.usage.used(&limits.rules, client, now);
            }
        }
        reply.send_measured(Answer { result, used }, measured);
    }

    fn fail(self: Box<Self>, why: Failure) {
        self.reply.send(Answer { result: Err(why.into()), used: Used::NOTHING });
    }
}
