//! The audit trail of one order: its state, and each step that it went through. `tracking` updates it, and
//! `why` explains why the order was not filled.

use std::collections::BTreeMap;

use engine::{Engine, Level};
use protocol::command::{OrderRequest, OrderTerms};
use protocol::event::*;
use protocol::futures::{AlgoAccepted, AlgoStatus, ContractTerms, PositionChanged};
use protocol::*;

use super::checks::Checks;
use super::facts::VenueFacts;
use super::queue::{Causes, QueuePosition};
use super::timeline::{CommandPosition, Step};

/// A command after it was applied.
pub(super) struct AppliedCommand<'a> {
    pub(super) at: CommandPosition,
    pub(super) command: &'a Command,
    pub(super) events: &'a [Event],
    pub(super) engine: &'a Engine,
    pub(super) facts: &'a VenueFacts,
}

/// The command that placed the order, and its sender.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) at: CommandPosition,
    pub(super) command: &'static str,
    pub(super) words: String,
    pub(super) envelope: Envelope,
}

/// The current phase of the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OrderPhase {
    /// No order was created: the command was rejected, or was only a test.
    Rejected,
    Tested,
    /// Waits for its working order.
    Pending,
    /// Waits for its stop price, or follows the price.
    Waiting,
    /// Triggered or accepted, but not resting (yet). This includes a market order in an auction.
    Working,
    Resting,
    Filled,
    Closed(OrderStatus, CloseReason),
    /// The trail is that of an algo order.
    Algo(AlgoStatus),
}

/// The instrument's trades while the order was open, without the order's own.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct TradeStats {
    pub(super) trades: u64,
    pub(super) lowest: Price,
    pub(super) highest: Price,
    /// Quantity at the order's price, and at better prices for the other side.
    pub(super) at: Amount,
    pub(super) through: Amount,
}

/// The order list that the order belongs to.
#[derive(Debug, Clone)]
pub(super) struct List {
    pub(super) id: OrderListId,
    pub(super) kind: OrderListKind,
    pub(super) others: Vec<OrderId>,
}

/// The book when the order was closed, or now if it is open.
#[derive(Debug, Clone, Default)]
pub(super) struct BookContext {
    /// Best level of the other side.
    pub(super) opposite: Option<Level>,
    /// Quantity of the other side within its limit.
    pub(super) within: Amount,
    /// The better levels of its own side: their number and visible quantity.
    pub(super) better: (usize, Amount),
    pub(super) status: Option<InstrumentStatus>,
    pub(super) free: Amount,
}

/// **Invariants:** `steps` are in log order. There are at most `STEPS_MAX`, plus those that close the order.
#[derive(Debug, Clone)]
pub(super) struct AuditTrail {
    /// `NONE` if no order was created.
    pub(super) order: OrderId,
    pub(super) entry: Entry,
    pub(super) account: String,
    pub(super) symbol: String,
    pub(super) request: OrderRequest,
    pub(super) terms: OrderTerms,
    /// Present on a contract.
    pub(super) contract: Option<ContractTerms>,
    /// Present for an algo order. `request` is then the order that it would place.
    pub(super) algo: Option<AlgoAccepted>,
    pub(super) is_buy_in: bool,
    pub(super) headline: String,
    pub(super) checks: Checks,
    /// The amount and asset of its initial hold.
    pub(super) hold: Option<(Amount, String)>,
    pub(super) list: Option<List>,
    pub(super) phase: OrderPhase,
    /// Its limit price or pegged price; 0 for a market order.
    pub(super) price: Price,
    pub(super) quantity: Quantity,
    pub(super) executed: Quantity,
    pub(super) executed_quote: Amount,
    pub(super) prevented: Quantity,
    pub(super) fills: u64,
    pub(super) traded_at_once: Amount,
    /// By asset.
    pub(super) commissions: BTreeMap<String, Amount>,
    /// The extreme price that a trailing stop follows.
    pub(super) extreme: Option<Price>,
    /// The trade that triggered it.
    pub(super) triggered_by: Option<(TradeId, Price)>,
    pub(super) position: Option<QueuePosition>,
    /// Its last queue position, once it has left the queue.
    pub(super) last_position: Option<QueuePosition>,
    pub(super) traded: TradeStats,
    pub(super) book_context: BookContext,
    /// The reason if it was rejected when it was to start working.
    pub(super) rejection: Option<RejectReason>,
    /// Why it has expired, if more is known than its reason.
    pub(super) expiry_cause: Option<String>,
    pub(super) indication: Option<IndicativeChanged>,
    pub(super) steps: Vec<Step>,
    pub(super) steps_left_out: u64,
    pub(super) why: Vec<String>,
}

impl AuditTrail {
    pub(super) fn new(
        order: OrderId,
        entry: Entry,
        request: &OrderRequest,
        terms: &OrderTerms,
        facts: &VenueFacts,
    ) -> AuditTrail {
        let waits =
            request.kind.is_contingent() || request.time_in_force == protocol::TimeInForce::AtClose;
        let phase = if waits { OrderPhase::Waiting } else { OrderPhase::Working };
        AuditTrail {
            order,
            entry,
            account: facts.account_name(request.account),
            symbol: facts.symbol(request.instrument),
            request: *request,
            terms: *terms,
            contract: None,
            algo: None,
            is_buy_in: false,
            headline: String::new(),
            checks: Checks::default(),
            hold: None,
            list: None,
            phase,
            price: request.price,
            quantity: request.quantity,
            executed: Quantity::ZERO,
            executed_quote: Amount::ZERO,
            prevented: Quantity::ZERO,
            fills: 0,
            traded_at_once: Amount::ZERO,
            commissions: BTreeMap::new(),
            extreme: None,
            triggered_by: None,
            position: None,
            last_position: None,
            traded: TradeStats::default(),
            book_context: BookContext::default(),
            rejection: None,
            expiry_cause: None,
            indication: None,
            steps: Vec::new(),
            steps_left_out: 0,
            why: Vec::new(),
        }
    }

    pub(super) fn is_open(&self) -> bool {
        matches!(
            self.phase,
            OrderPhase::Pending
                | OrderPhase::Waiting
                | OrderPhase::Working
                | OrderPhase::Resting
                | OrderPhase::Algo(AlgoStatus::New | AlgoStatus::Triggered)
        )
    }

    /// What may still be executed of the base quantity.
    pub(super) fn remaining(&self) -> Quantity {
        let consumed = self.executed.0.saturating_add(self.prevented.0);
        Quantity(self.quantity.0.saturating_sub(consumed))
    }

    /// The price that a trailing stop with this extreme fires at.
    pub(super) fn fires_at(&self, extreme: Price) -> Price {
        let (delta, scale) = (u128::from(self.terms.trailing_delta), 10_000_u128);
        let at = match self.request.side {
            Side::Sell => u128::from(extreme.0) * scale.saturating_sub(delta) / scale,
            Side::Buy => (u128::from(extreme.0) * (scale + delta)).div_ceil(scale),
        };
        Price(u64::try_from(at).unwrap_or(u64::MAX))
    }
}

/// The effects of one command's events on the order so far.
#[derive(Default)]
pub(super) struct CommandEffects {
    /// The order exists.
    pub(super) began: bool,
    pub(super) trade: Option<Trade>,
    /// The last change of its account's positions.
    pub(super) position: Option<PositionChanged>,
    pub(super) causes: Causes,
    /// The order or its level changed.
    pub(super) is_touched: bool,
    /// An uncross, and the order's fills before it.
    pub(super) uncross: Option<(AuctionUncrossed, u64)>,
}

impl TradeStats {
    pub(super) fn observe(&mut self, price: Price, quantity: Quantity, own: Price, side: Side) {
        self.lowest = if self.trades == 0 { price } else { self.lowest.min(price) };
        self.highest = self.highest.max(price);
        self.trades += 1;
        let is_through = match side {
            Side::Buy => price < own,
            Side::Sell => price > own,
        };
        if price == own {
            self.at += quantity.into();
        } else if is_through && !own.is_zero() {
            self.through += quantity.into();
        }
    }
}
